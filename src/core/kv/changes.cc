#include "core/kv/changes.h"

#include <utility>
#include <variant>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/common/check.h"

namespace cairn::kv {
namespace {

constexpr std::uint8_t kNothing = 0;
constexpr std::uint8_t kThen = 1;
constexpr std::uint8_t kOtherwise = 2;
constexpr std::uint8_t kEnded = 3;
/// Added to the chunk count of a delete, to distinguish it from a key count.
constexpr std::uint64_t kInPieces = std::uint64_t{1} << 32;
/// A chunk ends with the key that brings it to this size.
constexpr std::size_t kFullPieceBytes = std::size_t{256} << 10;
/// A delete of at most chunk_keys_ / kSmallDeleteDivisor keys stays inline, even in a full row.
constexpr std::size_t kShortDeletePart = 256;

void PutNumber(std::uint64_t number, std::string* to) {
  char bytes[kMaxVarintBytes];
  to->append(bytes, PutVarint(number, bytes));
}

void PutText(std::string_view text, std::string* to) {
  PutNumber(text.size(), to);
  *to += text;
}

}  // namespace

void Effects::Begin(Slot slot, Revision before) {
  slot_ = slot;
  pieces_ = 0;
  bytes_.clear();
  PutNumber(before, &bytes_);
}

bool Effects::AreNone(Revision revision) const {
  Reader r(bytes_);
  return r.Varint() == revision && r.AtEnd();
}

std::vector<Age> Effects::End() {
  table_->Put(RowKey(slot_), bytes_);
  return std::exchange(ages_, {});
}

void Effects::BeginRequest(std::size_t place, std::uint8_t kind, bool is_first_version) {
  PutNumber(place, &bytes_);
  kind_at_ = bytes_.size();
  bytes_ += static_cast<char>(kind);
  may_cut_ = !is_first_version;
}

void Effects::Nothing(std::size_t place) { BeginRequest(place, kNothing, false); }

void Effects::BeginTransaction(std::size_t place, bool succeeded, bool is_first_version) {
  BeginRequest(place, succeeded ? kThen : kOtherwise, is_first_version);
}

void Effects::BeginEndOfLease(std::size_t place, bool is_first_version) {
  BeginRequest(place, kEnded, is_first_version);
}

void Effects::Withdraw() {
  bytes_.resize(kind_at_);
  bytes_ += static_cast<char>(kNothing);
}

void Effects::Deleted(std::string_view key, const Age& age) {
  if (may_cut_ && (open_.rest_keys == piece_keys_ || open_.rest.size() >= kFullPieceBytes)) {
    WritePiece();
  }
  Piece::Append(key, age, &open_.rest);
  open_.last = key;
  ++open_.rest_keys;
  ++open_.keys;
}

void Effects::WritePiece() {
  Reader first(open_.rest);
  PutNumber(open_.rest_keys, &open_.spans);
  PutText(first.Raw(first.Varint()), &open_.spans);
  PutText(open_.last, &open_.spans);
  table_->Put(Piece::RowKey(slot_, pieces_++), open_.rest);
  ++open_.pieces;
  open_.rest.clear();
  open_.rest_keys = 0;
}

std::uint64_t Effects::EndDelete() {
  const bool is_listed = open_.pieces == 0 && (open_.keys <= piece_keys_ / kShortDeletePart ||
                                               ages_.size() + open_.keys <= piece_keys_);
  if (may_cut_ && !is_listed) {
    WritePiece();
    PutNumber(kInPieces + open_.pieces, &bytes_);
    bytes_ += open_.spans;
  } else {
    PutNumber(open_.keys, &bytes_);
    const Piece listed(std::move(open_.rest));
    for (const Piece::Deleted& deleted : listed.all()) {
      PutText(deleted.key, &bytes_);
      ages_.push_back(deleted.age);
    }
  }
  return std::exchange(open_, {}).keys;
}

void Effects::KeptValue(std::string_view value) { PutText(value, &bytes_); }
void Effects::KeptLease(std::uint64_t lease) { PutNumber(lease, &bytes_); }
void Effects::Chose(bool held) { bytes_ += static_cast<char>(held ? 1 : 0); }

Changes::Changes(const Block& block, std::string_view effects) {
  Reader r(effects);
  before_ = revision_ = r.Varint();
  changes_.reserve(block.requests.size());
  std::size_t next = r.AtEnd() ? block.requests.size() : r.Varint();
  for (std::size_t place = 0; place < block.requests.size(); ++place) {
    const Request& request = block.requests[place];
    const api::OperationRow* const row = api::FindOperation(request.op);
    if (row == nullptr || !row->of_clients) {
      continue;
    }
    if (place != next) {
      changes_.push_back({request.key, request.value, !row->has_value, ++revision_, 0,
                          request.author, static_cast<std::uint32_t>(place)});
      continue;
    }
    if (const std::uint8_t kind = r.U8(); kind != kNothing) {
      ++revision_;
      const std::size_t before = changes_.size();
      const std::size_t pieces_before = pieces_.size();
      kind == kEnded ? AddDeleted(r) : AddTransaction(request, kind == kThen, r);
      for (std::size_t i = before; i < changes_.size(); ++i) {
        changes_[i].author = request.author;
        changes_[i].place = static_cast<std::uint32_t>(place);
      }
      for (std::size_t i = pieces_before; i < pieces_.size(); ++i) {
        pieces_[i].author = request.author;
        pieces_[i].place = static_cast<std::uint32_t>(place);
      }
    }
    next = r.AtEnd() ? block.requests.size() : r.Varint();
  }
  CAIRN_CHECK(r.AtEnd(), "the recorded effects are those of the block");
}

void Changes::AddTransaction(const Request& request, bool succeeded, Reader& effects) {
  Result<api::Transaction> decoded = api::DecodeUncheckedTransaction(request.value);
  CAIRN_CHECK(decoded.ok(), "a block holds checked requests only");
  transactions_.push_back(std::make_unique<const api::Transaction>(std::move(decoded).value()));
  const api::Transaction& transaction = *transactions_.back();
  AddOperations(succeeded ? transaction.then : transaction.otherwise, effects);
}

void Changes::AddOperations(const std::vector<api::TxnOperation>& operations, Reader& effects) {
  for (const api::TxnOperation& operation : operations) {
    if (const auto* const put = std::get_if<api::TxnPut>(&operation)) {
      AddPut(*put, effects);
    } else if (std::holds_alternative<api::TxnDelete>(operation)) {
      AddDeleted(effects);
    } else if (const auto* const within = std::get_if<api::Transaction>(&operation)) {
      AddOperations(effects.U8() != 0 ? within->then : within->otherwise, effects);
    }
  }
}

void Changes::AddPut(const api::TxnPut& put, Reader& effects) {
  Change change{put.key, put.value, false, revision_, put.lease};
  if (put.keep_value) {
    change.value = texts_.emplace_back(effects.Raw(effects.Varint()));
  }
  if (put.keep_lease) {
    change.lease = effects.Varint();
  }
  changes_.push_back(change);
}

void Changes::AddDeleted(Reader& effects) {
  const auto key = [&]() -> std::string_view {
    return texts_.emplace_back(effects.Raw(effects.Varint()));
  };
  const std::uint64_t number = effects.Varint();
  ++deletions_;
  for (std::uint64_t left = number % kInPieces; left > 0 && effects.ok(); --left) {
    if (number < kInPieces) {
      changes_.push_back({key(), {}, true, revision_, 0, {}, 0, deletions_});
    } else {
      pieces_.push_back({changes_.size(),
                         static_cast<std::uint32_t>(effects.Varint()),
                         key(),
                         key(),
                         revision_,
                         {},
                         0,
                         deletions_});
    }
  }
}

}  // namespace cairn::kv
