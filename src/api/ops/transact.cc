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
      } else if (auto* const within = std::get_if<api::Transaction>(&operation)) {
        CollectGets(within, gets);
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

bool Overlap(const api::KeySpan& one, const api::KeySpan& other) {
  const auto begins_before_end = [](const api::KeySpan& a, const api::KeySpan& b) {
    const std::string end = EndOf(b);
    return end.empty() || a.from < end;
  };
  return begins_before_end(one, other) && begins_before_end(other, one);
}

/// Returns true if a node may omit entries from the result. It always returns a lone current entry.
bool MayBeCut(const api::Transaction& transaction) {
  int entries = 0;
  return api::AnyOperation(transaction, [&entries](const api::TxnOperation& operation) {
    const auto* const get = std::get_if<api::TxnGet>(&operation);
    return api::ReturnsEntries(operation) &&
           (++entries > 1 || KeysOf(operation).to || (get != nullptr && get->revision != 0));
  });
}

/// Filters, sorts and limits all entries of a range. Returns true if the limit cut some off.
bool Reshape(const Shape& shape, std::vector<api::Entry>* entries) {
  std::erase_if(*entries, [&](const api::Entry& entry) {
    return !shape.filter.Admits(entry.revision, entry.created);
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

Transact::Transact(Session* session, api::Transaction transaction, std::vector<Shape> shapes,
                   const Terms& terms)
    : Compound(terms),
      session_(session),
      transaction_(std::move(transaction)),
      shapes_(std::move(shapes)) {}

void Transact::Restart() {
  CAIRN_CHECK(applied_, "only the answer of a transaction is repeated");
  if (is_lost_) {
    return;
  }
  Reset();
  scan_.reset();
  next_ = 0;
}

bool Transact::Survives(const Status& /*failure*/) const { return write_ || read_; }

void Transact::Advance() {
  if (write_ || read_) {
    TakeAnswer();
  } else if (!applied_) {
    Send();
  } else if (scan_) {
    TakeRead(ran_[next_]);
  } else if (next_ < ran_.size()) {
    Begin(ran_[next_]);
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
    const Shape& shape = shapes_[i];
    const bool needs_all = shape.counts || shape.count_only || shape.descending ||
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
    answer_ = api::AnswerOf(valid);
    return End(valid);
  }
  if (stale_read_.has_value()) {
    return Await(&read_.emplace(
        api::RangeCall{
            .stale = *stale_read_, .goes_on = true, .transaction = std::move(request.value)},
        terms()));
  }
  Write& write = write_.emplace(session_, std::move(request), terms());
  if (defers_values_ || MayBeCut(transaction_)) {
    write.ExpectToReadResult();
  }
  Await(&write);
}

void Transact::TakeAnswer() {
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
  forgotten_ = !result.ok();
  std::vector<api::TxnPart> parts;
  if (result.ok()) {
    parts = std::move(result).value().parts;
  }
  const bool listed = List(succeeded() ? transaction_.then : transaction_.otherwise, 0, &parts);
  // Without the result, only a put proves that the transaction created the answer's revision.
  const auto puts = [](const Ran& ran) {
    return std::holds_alternative<api::TxnPut>(*ran.operation);
  };
  is_lost_ = !listed || (forgotten_ && std::ranges::any_of(ran_, &Ran::changes) &&
                         std::ranges::none_of(ran_, puts));
  if (is_lost_) {
    End(Status::Unknown("the transaction was applied, but the cluster no longer has its result"));
  }
}

bool Transact::List(const std::vector<api::TxnOperation>& branch, std::size_t depth,
                    std::vector<api::TxnPart>* parts) {
  for (const api::TxnOperation& operation : branch) {
    const auto* within = std::get_if<api::Transaction>(&operation);
    if (forgotten_ ? within != nullptr : ran_.size() == parts->size()) {
      return false;
    }
    api::TxnPart part = forgotten_ ? api::TxnPart{.more = true} : std::move((*parts)[ran_.size()]);
    const bool any = part.count > 0;
    const bool changes = std::holds_alternative<api::TxnPut>(operation) ||
                         (std::holds_alternative<api::TxnDelete>(operation) && (any || forgotten_));
    ran_.push_back({&operation, depth, std::move(part), changes});
    if (within != nullptr && !List(any ? within->then : within->otherwise, depth + 1, parts)) {
      return false;
    }
  }
  return true;
}

void Transact::Begin(const Ran& ran) {
  piece_ = {
      .index = next_, .operation = ran.operation, .depth = ran.depth, .count = ran.part.count};
  const auto* get = std::get_if<api::TxnGet>(ran.operation);
  const auto* put = std::get_if<api::TxnPut>(ran.operation);
  const bool is_cut_as_asked =
      get != nullptr && get->limit != 0 &&
      (get->count_only ? ran.part.count : ran.part.entries.size()) == get->limit;
  const bool lacks_values = defers_values_ && get != nullptr && !ran.part.entries.empty();
  if (lacks_values || (ran.part.more && !is_cut_as_asked && (put == nullptr || put->previous))) {
    scan_ = std::make_unique<Scan>(QueryOf(ran), terms());
    return Await(scan_.get());
  }
  std::vector<api::Entry> entries = ran.part.entries;
  if (get != nullptr) {
    const Shape shape = ShapeOf(*get);
    piece_.more = Reshape(shape, &entries) || ran.part.more;
    piece_.count = shape.counts || shape.count_only ? ran.part.count : entries.size();
  }
  Put(std::move(entries), true);
}

void Transact::TakeRead(Ran& ran) {
  const bool deletes = std::holds_alternative<api::TxnDelete>(*ran.operation);
  if (!scan_->entries().empty()) {
    return Put(std::exchange(scan_->entries(), {}), false);
  }
  const Summary& found = scan_->summary();
  if (const auto* get = std::get_if<api::TxnGet>(ran.operation)) {
    const Shape shape = ShapeOf(*get);
    const bool limits_count = get->count_only && get->limit != 0 && found.count > get->limit;
    piece_.count = limits_count                       ? get->limit
                   : shape.counts || shape.count_only ? found.count
                                                      : found.returned;
    piece_.more = found.more || limits_count;
  } else if (deletes) {
    piece_.count = found.count;
    ran.changes = found.count > 0;
  }
  scan_.reset();
  Put({}, true);
}

void Transact::Put(std::vector<api::Entry> entries, bool last) {
  const auto first_change = std::ranges::find_if(ran_, &Ran::changes);
  const bool is_ahead = first_change != ran_.end() && &*first_change > &ran_[next_];
  piece_.revision = answer_.revision - (is_ahead ? 1 : 0);
  piece_.last = last;
  next_ += last ? 1 : 0;
  Emit(std::move(entries));
}

Shape Transact::ShapeOf(const api::TxnGet& get) const {
  const auto place = std::ranges::find(gets_, &get);
  Shape shape =
      place != gets_.end()
          ? shapes_[static_cast<std::size_t>(place - gets_.begin())]
          : Shape{.limit = get.limit, .keys_only = get.keys_only, .count_only = get.count_only};
  shape.finds_next = !shape.counts;  // Either flag computes `more`.
  return shape;
}

Query Transact::QueryOf(const Ran& ran) const {
  const api::KeySpan keys = KeysOf(*ran.operation);
  const auto* get = std::get_if<api::TxnGet>(ran.operation);
  const auto* del = std::get_if<api::TxnDelete>(ran.operation);
  Query query{.from = keys.from,
              .to = EndOf(keys),
              .shape = get != nullptr
                           ? ShapeOf(*get)
                           : Shape{.count_only = del != nullptr && !del->previous, .counts = true},
              .revision = get != nullptr && get->revision != 0 ? get->revision : answer_.revision,
              .goes_on = true};
  const auto touches = [&keys](const Ran& other) {
    return other.changes && Overlap(keys, KeysOf(*other.operation));
  };
  const auto self = ran_.begin() + (&ran - ran_.data());
  if ((get != nullptr && get->revision != 0) || std::none_of(self, ran_.end(), touches)) {
    return query;
  }
  --query.revision;
  if (std::any_of(ran_.begin(), self, touches)) {
    auto overlay = std::make_shared<Overlay>(answer_.slot, answer_.revision);
    for (auto earlier = ran_.begin(); earlier != self; ++earlier) {
      if (const auto* put = std::get_if<api::TxnPut>(earlier->operation)) {
        overlay->Add(*put);
      } else if (earlier->changes) {
        overlay->Add(std::get<api::TxnDelete>(*earlier->operation));
      }
    }
    query.overlay = std::move(overlay);
  }
  return query;
}

}  // namespace cairn::ops
