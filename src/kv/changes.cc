#include "kv/changes.h"

#include <utility>
#include <variant>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "common/check.h"

namespace cairn::kv {
namespace {

constexpr std::uint8_t kNothing = 0;
constexpr std::uint8_t kThen = 1;
constexpr std::uint8_t kOtherwise = 2;
constexpr std::uint8_t kEnded = 3;

void PutNumber(std::uint64_t number, std::string* to) {
  char bytes[kMaxVarintBytes];
  to->append(bytes, PutVarint(number, bytes));
}

void PutText(std::string_view text, std::string* to) {
  PutNumber(text.size(), to);
  *to += text;
}

void PutKeys(const std::vector<std::string>& keys, std::string* to) {
  PutNumber(keys.size(), to);
  for (const std::string& key : keys) {
    PutText(key, to);
  }
}

}  // namespace

void TxnEffects::Deleted(const std::vector<std::string>& keys) { PutKeys(keys, &bytes_); }
void TxnEffects::KeptValue(std::string_view value) { PutText(value, &bytes_); }
void TxnEffects::KeptLease(std::uint64_t lease) { PutNumber(lease, &bytes_); }
void TxnEffects::Chose(bool held) { bytes_ += static_cast<char>(held ? 1 : 0); }

void Effects::Begin(Revision before) {
  bytes_.clear();
  PutNumber(before, &bytes_);
}

void Effects::Nothing(std::size_t place) {
  PutNumber(place, &bytes_);
  bytes_ += static_cast<char>(kNothing);
}

void Effects::Transaction(std::size_t place, bool succeeded, const TxnEffects& effects) {
  PutNumber(place, &bytes_);
  bytes_ += static_cast<char>(succeeded ? kThen : kOtherwise);
  bytes_ += effects.bytes();
}

void Effects::Ended(std::size_t place, const std::vector<std::string>& deleted) {
  PutNumber(place, &bytes_);
  bytes_ += static_cast<char>(kEnded);
  PutKeys(deleted, &bytes_);
}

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
      kind == kEnded ? AddDeleted(r) : AddTransaction(request, kind == kThen, r);
      for (std::size_t i = before; i < changes_.size(); ++i) {
        changes_[i].author = request.author;
        changes_[i].place = static_cast<std::uint32_t>(place);
      }
    }
    next = r.AtEnd() ? block.requests.size() : r.Varint();
  }
  CAIRN_CHECK(r.AtEnd(), "the recorded effects are those of the block");
}

void Changes::AddTransaction(const Request& request, bool succeeded, Reader& effects) {
  Result<api::Transaction> decoded = api::DecodeTransaction(request.value);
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
  for (std::uint64_t left = effects.Varint(); left > 0 && effects.ok(); --left) {
    texts_.emplace_back(effects.Raw(effects.Varint()));
    changes_.push_back({texts_.back(), {}, true, revision_, 0});
  }
}

}  // namespace cairn::kv
