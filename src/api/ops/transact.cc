#include "api/ops/transact.h"

#include <algorithm>

#include "api/operation.h"
#include "api/ops/overlay.h"
#include "api/transaction_format.h"
#include "base/common/limits.h"

namespace cairn::ops {
namespace {

void CollectGets(api::Transaction* transaction, std::vector<api::TxnGet*>* gets) {
  for (auto* const branch : {&transaction->then, &transaction->otherwise}) {
    for (api::TxnOperation& operation : *branch) {
      if (auto* const get = std::get_if<api::TxnGet>(&operation)) {
        gets->push_back(get);
      } else if (auto* const nested = std::get_if<api::Transaction>(&operation)) {
        CollectGets(nested, gets);
      }
    }
  }
}

/// Requires: the operation is not a nested transaction.
api::KeySpan KeysOf(const api::TxnOperation& operation) {
  if (const auto* put = std::get_if<api::TxnPut>(&operation)) {
    return {put->key};
  }
  const auto* get = std::get_if<api::TxnGet>(&operation);
  return get != nullptr ? get->keys : std::get<api::TxnDelete>(operation).keys;
}

bool Overlap(const api::KeySpan& lhs, const api::KeySpan& rhs) {
  const auto begins_before_end = [](const api::KeySpan& a, const api::KeySpan& b) {
    const std::string end = EndOf(b);
    return end.empty() || a.from < end;
  };
  return begins_before_end(lhs, rhs) && begins_before_end(rhs, lhs);
}

/// Returns true if a node may omit entries from the result. It always returns a lone current entry.
bool MayBeTruncated(const api::Transaction& transaction) {
  int entries = 0;
  return api::AnyOperation(transaction, [&entries](const api::TxnOperation& operation) {
    const auto* const get = std::get_if<api::TxnGet>(&operation);
    return api::ReturnsEntries(operation) &&
           (++entries > 1 || KeysOf(operation).to || (get != nullptr && get->revision != 0));
  });
}

/// Filters, sorts and limits all entries of a range. Returns true if the limit cut some off.
bool ApplyShape(const ScanShape& shape, std::vector<api::Entry>* entries) {
  std::erase_if(*entries, [&](const api::Entry& entry) {
    return !shape.filter.Matches(entry.revision, entry.created);
  });
  std::ranges::sort(*entries, [&](const auto& a, const auto& b) { return Precedes(shape, a, b); });
  const bool more = shape.limit != 0 && entries->size() > shape.limit;
  entries->resize(more ? shape.limit : entries->size());
  for (api::Entry& entry : *entries) {
    entry.value.resize(shape.keys_only ? 0 : entry.value.size());
  }
  return more;
}

}  // namespace

Transact::Transact(Session* session, api::Transaction transaction, std::vector<ScanShape> shapes,
                   const Timeouts& timeouts)
    : CompositeOp(timeouts),
      session_(session),
      transaction_(std::move(transaction)),
      shapes_(std::move(shapes)) {}

void Transact::Restart() {
  CAIRN_CHECK(applied_, "only the answer of a transaction is repeated");
  if (result_lost_) {
    return;
  }
  Reset();
  scan_.reset();
  next_ = 0;
}

bool Transact::HandlesFailure(const Status& /*failure*/) const { return write_ || read_; }

void Transact::Advance() {
  if (write_ || read_) {
    OnAnswer();
  } else if (!applied_) {
    Send();
  } else if (scan_) {
    OnScanOutput(executed_[next_]);
  } else if (next_ < executed_.size()) {
    BeginOperation(executed_[next_]);
  } else {
    End({});
  }
}

void Transact::Send() {
  if (!shapes_.empty()) {
    CollectGets(&transaction_, &gets_);
    CAIRN_CHECK(gets_.size() == shapes_.size(), "each get of a transaction has a shape");
  }
  for (std::size_t i = 0; i < gets_.size(); ++i) {
    const ScanShape& shape = shapes_[i];
    const bool needs_all = shape.wants_count || shape.count_only || shape.descending ||
                           shape.sort != SortBy::kKey || shape.filter != api::RevisionFilter{};
    gets_[i]->limit = needs_all ? 0 : shape.limit;
    gets_[i]->keys_only = defers_values_ || (shape.keys_only && shape.sort != SortBy::kValue);
    gets_[i]->count_only = shape.count_only;
  }
  Status valid = api::CheckTransaction(transaction_);
  Request request{.op = cairn::Op::kTxn,
                  .value = valid.ok() ? api::EncodeTransaction(transaction_) : ""};
  if (request.value.size() > kMaxValueBytes) {
    valid = api::CheckOperation(request.op, {}, request.value);
  }
  if (!valid.ok()) {
    answer_ = api::AnswerFromStatus(valid);
    return End(valid);
  }
  if (stale_read_.has_value()) {
    return Await(&read_.emplace(api::RangeCall{.stale = *stale_read_,
                                               .is_continuation = true,
                                               .transaction = std::move(request.value),
                                               .allows_large_result = allows_large_result_},
                                timeouts()));
  }
  Write& write = write_.emplace(session_, std::move(request), timeouts());
  if (defers_values_ || MayBeTruncated(transaction_)) {
    write.ExpectToReadResult();
  }
  Await(&write);
}

void Transact::OnAnswer() {
  if (write_) {
    answer_ = std::move(write_->answer());
  } else if (read_) {
    answer_ = std::get<api::Answer>(std::move(read_->reply()));
  }
  write_.reset();
  read_.reset();
  if (answer_.code != Code::kOk && answer_.code != Code::kConditionFailed) {
    return End(answer_.status());
  }
  applied_ = true;
  Result<api::TxnResult> result = api::DecodeResult(std::exchange(answer_.value, {}));
  result_evicted_ = !result.ok();
  std::vector<api::TxnPart> parts;
  if (result.ok()) {
    parts = std::move(result).value().parts;
  }
  const bool collected =
      CollectExecuted(succeeded() ? transaction_.then : transaction_.otherwise, 0, &parts);
  // Without the result, only a put proves that the transaction created the answer's revision.
  const auto is_put = [](const ExecutedOperation& executed) {
    return std::holds_alternative<api::TxnPut>(*executed.operation);
  };
  result_lost_ = !collected || (result_evicted_ &&
                                std::ranges::any_of(executed_, &ExecutedOperation::changes_store) &&
                                std::ranges::none_of(executed_, is_put));
  if (result_lost_) {
    End(Status::Unknown("the transaction was applied, but the cluster no longer has its result"));
  }
}

bool Transact::CollectExecuted(const std::vector<api::TxnOperation>& branch, std::size_t depth,
                               std::vector<api::TxnPart>* parts) {
  for (const api::TxnOperation& operation : branch) {
    const auto* nested = std::get_if<api::Transaction>(&operation);
    if (result_evicted_ ? nested != nullptr : executed_.size() == parts->size()) {
      return false;
    }
    api::TxnPart part =
        result_evicted_ ? api::TxnPart{.more = true} : std::move((*parts)[executed_.size()]);
    const bool has_count = part.count > 0;
    const bool changes_store =
        std::holds_alternative<api::TxnPut>(operation) ||
        (std::holds_alternative<api::TxnDelete>(operation) && (has_count || result_evicted_));
    executed_.push_back({&operation, depth, std::move(part), changes_store});
    if (nested != nullptr &&
        !CollectExecuted(has_count ? nested->then : nested->otherwise, depth + 1, parts)) {
      return false;
    }
  }
  return true;
}

void Transact::BeginOperation(const ExecutedOperation& executed) {
  output_info_ = {.index = next_,
                  .operation = executed.operation,
                  .depth = executed.depth,
                  .count = executed.part.count};
  const auto* get = std::get_if<api::TxnGet>(executed.operation);
  const auto* put = std::get_if<api::TxnPut>(executed.operation);
  const bool is_at_limit =
      get != nullptr && get->limit != 0 &&
      (get->count_only ? executed.part.count : executed.part.entries.size()) == get->limit;
  const bool lacks_values = defers_values_ && get != nullptr && !executed.part.entries.empty();
  if (lacks_values || (executed.part.more && !is_at_limit && (put == nullptr || put->previous))) {
    scan_ = std::make_unique<Scan>(QueryOf(executed), timeouts());
    return Await(scan_.get());
  }
  std::vector<api::Entry> entries = executed.part.entries;
  if (get != nullptr) {
    const ScanShape shape = ShapeOf(*get);
    output_info_.more = ApplyShape(shape, &entries) || executed.part.more;
    output_info_.count =
        shape.wants_count || shape.count_only ? executed.part.count : entries.size();
  }
  EmitOutput(std::move(entries), true);
}

void Transact::OnScanOutput(ExecutedOperation& executed) {
  const bool deletes = std::holds_alternative<api::TxnDelete>(*executed.operation);
  if (!scan_->entries().empty()) {
    return EmitOutput(std::exchange(scan_->entries(), {}), false);
  }
  const ScanSummary& summary = scan_->summary();
  if (const auto* get = std::get_if<api::TxnGet>(executed.operation)) {
    const ScanShape shape = ShapeOf(*get);
    const bool limits_count = get->count_only && get->limit != 0 && summary.count > get->limit;
    output_info_.count = limits_count                            ? get->limit
                         : shape.wants_count || shape.count_only ? summary.count
                                                                 : summary.returned;
    output_info_.more = summary.more || limits_count;
  } else if (deletes) {
    output_info_.count = summary.count;
    executed.changes_store = summary.count > 0;
  }
  scan_.reset();
  EmitOutput({}, true);
}

void Transact::EmitOutput(std::vector<api::Entry> entries, bool last) {
  const auto first_change = std::ranges::find_if(executed_, &ExecutedOperation::changes_store);
  const bool precedes_first_change =
      first_change != executed_.end() && &*first_change > &executed_[next_];
  output_info_.revision = answer_.revision - (precedes_first_change ? 1 : 0);
  output_info_.last = last;
  next_ += last ? 1 : 0;
  Emit(std::move(entries));
}

ScanShape Transact::ShapeOf(const api::TxnGet& get) const {
  const auto it = std::ranges::find(gets_, &get);
  ScanShape shape =
      it != gets_.end()
          ? shapes_[static_cast<std::size_t>(it - gets_.begin())]
          : ScanShape{.limit = get.limit, .keys_only = get.keys_only, .count_only = get.count_only};
  shape.wants_next = !shape.wants_count;  // Either flag computes `more`.
  return shape;
}

ScanQuery Transact::QueryOf(const ExecutedOperation& executed) const {
  const api::KeySpan keys = KeysOf(*executed.operation);
  const auto* get = std::get_if<api::TxnGet>(executed.operation);
  const auto* del = std::get_if<api::TxnDelete>(executed.operation);
  ScanQuery query{
      .from = keys.from,
      .to = EndOf(keys),
      .shape = get != nullptr
                   ? ShapeOf(*get)
                   : ScanShape{.count_only = del != nullptr && !del->previous, .wants_count = true},
      .revision = get != nullptr && get->revision != 0 ? get->revision : answer_.revision,
      .is_continuation = true};
  const auto touches = [&keys](const ExecutedOperation& other) {
    return other.changes_store && Overlap(keys, KeysOf(*other.operation));
  };
  const auto self = executed_.begin() + (&executed - executed_.data());
  if ((get != nullptr && get->revision != 0) || std::none_of(self, executed_.end(), touches)) {
    return query;
  }
  --query.revision;
  if (std::any_of(executed_.begin(), self, touches)) {
    auto overlay = std::make_shared<Overlay>(answer_.slot, answer_.revision);
    for (auto earlier = executed_.begin(); earlier != self; ++earlier) {
      if (const auto* put = std::get_if<api::TxnPut>(earlier->operation)) {
        overlay->Add(*put);
      } else if (earlier->changes_store) {
        overlay->Add(std::get<api::TxnDelete>(*earlier->operation));
      }
    }
    query.overlay = std::move(overlay);
  }
  return query;
}

}  // namespace cairn::ops
