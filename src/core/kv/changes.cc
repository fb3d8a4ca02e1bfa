#include "core/kv/changes.h"

#include <utility>
#include <variant>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/common/check.h"

namespace cairn::kv {
namespace {

constexpr std::uint8_t kEffectNone = 0;
constexpr std::uint8_t kEffectThen = 1;
constexpr std::uint8_t kEffectOtherwise = 2;
constexpr std::uint8_t kEffectRevoke = 3;
/// Added to the chunk count of a delete, to distinguish it from a key count.
constexpr std::uint64_t kChunkedDeleteFlag = std::uint64_t{1} << 32;
/// A chunk ends with the key that brings it to this size.
constexpr std::size_t kFullChunkBytes = std::size_t{256} << 10;
/// A delete of at most chunk_keys_ / kSmallDeleteDivisor keys stays inline, even in a full row.
constexpr std::size_t kSmallDeleteDivisor = 256;

void AppendVarint(std::uint64_t number, std::string* to) {
  char bytes[kMaxVarintBytes];
  to->append(bytes, PutVarint(number, bytes));
}

void AppendLengthPrefixed(std::string_view text, std::string* to) {
  AppendVarint(text.size(), to);
  *to += text;
}

}  // namespace

void EffectsRecorder::Begin(Slot slot, Revision before) {
  slot_ = slot;
  chunks_ = 0;
  bytes_.clear();
  AppendVarint(before, &bytes_);
}

bool EffectsRecorder::IsEmpty(Revision revision) const {
  Reader r(bytes_);
  return r.Varint() == revision && r.AtEnd();
}

std::vector<KeyAge> EffectsRecorder::End() {
  table_->Put(RowKey(slot_), bytes_);
  return std::exchange(ages_, {});
}

void EffectsRecorder::BeginRequest(std::size_t request_index, std::uint8_t kind,
                                   bool is_first_version) {
  AppendVarint(request_index, &bytes_);
  kind_offset_ = bytes_.size();
  bytes_ += static_cast<char>(kind);
  allow_chunks_ = !is_first_version;
}

void EffectsRecorder::RecordNoChange(std::size_t request_index) {
  BeginRequest(request_index, kEffectNone, false);
}

void EffectsRecorder::BeginTransaction(std::size_t request_index, bool succeeded,
                                       bool is_first_version) {
  BeginRequest(request_index, succeeded ? kEffectThen : kEffectOtherwise, is_first_version);
}

void EffectsRecorder::BeginRevoke(std::size_t request_index, bool is_first_version) {
  BeginRequest(request_index, kEffectRevoke, is_first_version);
}

void EffectsRecorder::MarkUnchanged() {
  bytes_.resize(kind_offset_);
  bytes_ += static_cast<char>(kEffectNone);
}

void EffectsRecorder::AddDeletedKey(std::string_view key, const KeyAge& age) {
  if (allow_chunks_ &&
      (pending_.buffered_keys == chunk_keys_ || pending_.buffer.size() >= kFullChunkBytes)) {
    FlushChunk();
  }
  EffectsChunk::Append(key, age, &pending_.buffer);
  pending_.last_key = key;
  ++pending_.buffered_keys;
  ++pending_.keys;
}

void EffectsRecorder::FlushChunk() {
  Reader first(pending_.buffer);
  AppendVarint(pending_.buffered_keys, &pending_.spans);
  AppendLengthPrefixed(first.Raw(first.Varint()), &pending_.spans);
  AppendLengthPrefixed(pending_.last_key, &pending_.spans);
  table_->Put(EffectsChunk::RowKey(slot_, chunks_++), pending_.buffer);
  ++pending_.chunks;
  pending_.buffer.clear();
  pending_.buffered_keys = 0;
}

std::uint64_t EffectsRecorder::EndDelete() {
  const bool is_inline =
      pending_.chunks == 0 && (pending_.keys <= chunk_keys_ / kSmallDeleteDivisor ||
                               ages_.size() + pending_.keys <= chunk_keys_);
  if (allow_chunks_ && !is_inline) {
    FlushChunk();
    AppendVarint(kChunkedDeleteFlag + pending_.chunks, &bytes_);
    bytes_ += pending_.spans;
  } else {
    AppendVarint(pending_.keys, &bytes_);
    const EffectsChunk listed(std::move(pending_.buffer));
    for (const EffectsChunk::DeletedKey& deleted : listed.deleted_keys()) {
      AppendLengthPrefixed(deleted.key, &bytes_);
      ages_.push_back(deleted.age);
    }
  }
  return std::exchange(pending_, {}).keys;
}

void EffectsRecorder::RecordKeptValue(std::string_view value) {
  AppendLengthPrefixed(value, &bytes_);
}
void EffectsRecorder::RecordKeptLease(std::uint64_t lease) { AppendVarint(lease, &bytes_); }
void EffectsRecorder::RecordBranch(bool held) { bytes_ += static_cast<char>(held ? 1 : 0); }

Changes::Changes(const Block& block, std::string_view effects) {
  Reader r(effects);
  before_ = revision_ = r.Varint();
  changes_.reserve(block.requests.size());
  std::size_t next = r.AtEnd() ? block.requests.size() : r.Varint();
  for (std::size_t request_index = 0; request_index < block.requests.size(); ++request_index) {
    const Request& request = block.requests[request_index];
    const api::OperationInfo* const row = api::FindOperation(request.op);
    if (row == nullptr || !row->is_client_op) {
      continue;
    }
    if (request_index != next) {
      changes_.push_back({request.key, request.value, !row->has_value, ++revision_, 0,
                          request.author, static_cast<std::uint32_t>(request_index)});
      continue;
    }
    if (const std::uint8_t kind = r.U8(); kind != kEffectNone) {
      ++revision_;
      const std::size_t before = changes_.size();
      const std::size_t chunks_before = chunks_.size();
      kind == kEffectRevoke ? AddDeleted(r) : AddTransaction(request, kind == kEffectThen, r);
      for (std::size_t i = before; i < changes_.size(); ++i) {
        changes_[i].author = request.author;
        changes_[i].request_index = static_cast<std::uint32_t>(request_index);
      }
      for (std::size_t i = chunks_before; i < chunks_.size(); ++i) {
        chunks_[i].author = request.author;
        chunks_[i].request_index = static_cast<std::uint32_t>(request_index);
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
    } else if (const auto* const nested = std::get_if<api::Transaction>(&operation)) {
      AddOperations(effects.U8() != 0 ? nested->then : nested->otherwise, effects);
    }
  }
}

void Changes::AddPut(const api::TxnPut& put, Reader& effects) {
  Change change{put.key, put.value, false, revision_, put.lease};
  if (put.keep_value) {
    change.value = strings_.emplace_back(effects.Raw(effects.Varint()));
  }
  if (put.keep_lease) {
    change.lease = effects.Varint();
  }
  changes_.push_back(change);
}

void Changes::AddDeleted(Reader& effects) {
  const auto key = [&]() -> std::string_view {
    return strings_.emplace_back(effects.Raw(effects.Varint()));
  };
  const std::uint64_t number = effects.Varint();
  ++last_delete_id_;
  for (std::uint64_t left = number % kChunkedDeleteFlag; left > 0 && effects.ok(); --left) {
    if (number < kChunkedDeleteFlag) {
      changes_.push_back({key(), {}, true, revision_, 0, {}, 0, last_delete_id_});
    } else {
      chunks_.push_back({changes_.size(),
                         static_cast<std::uint32_t>(effects.Varint()),
                         key(),
                         key(),
                         revision_,
                         {},
                         0,
                         last_delete_id_});
    }
  }
}

}  // namespace cairn::kv
