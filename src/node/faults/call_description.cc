#include "node/faults/call_description.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/operation.h"
#include "api/ops/scan_query.h"
#include "api/transaction_format.h"
#include "base/text/text.h"

namespace cairn::node {
namespace {

using crashtest::CallKind;
using crashtest::CallRecord;

/// Names must distinguish calls, so they include more of a key than messages do.
std::string QuoteKeyForName(const std::string& key) { return text::Quote(key, 256); }
std::string QuoteShortValue(const std::string& value) { return text::Quote(value, 24); }

CallRecord NewRecord(CallKind kind, const std::string& name, const std::string& detail = "") {
  CallRecord record;
  record.set_kind(kind);
  record.set_name(name);
  record.set_detail(detail);
  return record;
}

bool OverlapsPrefix(const api::KeySpan& keys, const std::string& prefix) {
  const std::string end = ops::EndOf(keys);
  const std::string prefix_end = api::EndOfPrefix(prefix);
  return (end.empty() || prefix < end) && (prefix_end.empty() || keys.from < prefix_end);
}

/// Names the first put or delete of the transaction, or its first get if `kind` is READ.
CallRecord DescribeTransaction(const std::string& encoded, CallKind kind,
                               const std::string& prefix) {
  const Result<api::Transaction> transaction = api::DecodeTransaction(encoded);
  if (!transaction.ok()) {
    return {};
  }
  CallRecord record = NewRecord(kind, "");
  bool touches_prefix = std::ranges::any_of(transaction->compares, [&](const api::Compare& each) {
    return OverlapsPrefix(each.keys, prefix);
  });
  // A put with a lease, for example, is stored as a transaction of one operation.
  const std::string name_prefix =
      !transaction->compares.empty() || transaction->then.size() != 1 ? "txn with " : "";
  const auto add_operation = [&](const char* action, const api::KeySpan& keys,
                                 const std::string& detail) {
    touches_prefix = touches_prefix || OverlapsPrefix(keys, prefix);
    if (record.name().empty() && action != nullptr) {
      record.set_name(name_prefix + action + QuoteKeyForName(keys.from));
      record.set_detail(detail);
    }
  };
  (void)api::AnyOperation(transaction.value(), [&](const api::TxnOperation& operation) {
    if (const auto* put = std::get_if<api::TxnPut>(&operation)) {
      add_operation("put ", {put->key},
                    " = " + QuoteShortValue(put->value) +
                        (put->lease == 0 ? "" : fmt::format(", lease {:x}", put->lease)));
      if (put->lease != 0 && put->key.starts_with(prefix)) {
        record.set_attached_lease(put->lease);
      }
    } else if (const auto* del = std::get_if<api::TxnDelete>(&operation)) {
      add_operation("del ", del->keys, del->keys.to ? ", a range" : "");
    } else if (const auto* get = std::get_if<api::TxnGet>(&operation)) {
      add_operation(kind == crashtest::READ ? "get " : nullptr, get->keys, "");
    }
    return false;
  });
  record.set_is_outside_prefix(!touches_prefix);
  return record;
}

/// Returns true if the call asks only for the store's revision.
bool IsRevisionCall(const api::RangeCall& range) {
  return range.count_only && !range.to.empty() && range.from == range.to;
}

CallRecord DescribeRange(const api::RangeCall& range, bool is_native, const std::string& prefix) {
  const char* const consistency = range.stale ? ", serializable" : "";
  if (!range.transaction.empty()) {
    CallRecord read = DescribeTransaction(range.transaction, crashtest::READ, prefix);
    read.set_detail(consistency);
    return read;
  }
  const auto record = [&](CallKind kind, const char* action, const std::string& detail) {
    CallRecord described = NewRecord(kind, action + QuoteKeyForName(range.from), detail);
    described.set_is_outside_prefix(!OverlapsPrefix(
        {range.from, IsRevisionCall(range) ? std::nullopt : std::optional(range.to)}, prefix));
    return described;
  };
  const auto watch = [&](Revision first) {
    return record(crashtest::WATCH, "watch ",
                  first == 0 ? " from now" : fmt::format(" from revision {}", first));
  };
  if (range.view == api::View::kChanges) {
    return range.count_only && !is_native        ? watch(range.revision)
           : is_native && !range.is_continuation ? watch(range.revision + 1)
                                                 : record(crashtest::NOTE, "watch ", "");
  }
  // cairn's own client starts a watch from now by asking for the revision.
  if (IsRevisionCall(range)) {
    return is_native ? watch(0) : CallRecord();
  }
  if (range.view == api::View::kAt && range.is_continuation) {
    return {};
  }
  if (range.view == api::View::kVersions) {
    return record(crashtest::READ, "history ", "");
  }
  return record(
      crashtest::READ, range.to == api::KeyAfter(range.from) ? "get " : "list ",
      range.view == api::View::kAt ? fmt::format(" at revision {}", range.revision) : consistency);
}

/// Shows a single entry, with its key unless the call's name has it, or else the number of keys.
std::string DescribeEntries(const CallRecord& call, const std::vector<api::Entry>& entries,
                            std::uint64_t count) {
  if (count == 1 && entries.size() == 1 && !entries[0].value.empty()) {
    const std::string key = QuoteKeyForName(entries[0].key);
    return (call.name().ends_with(key) ? "" : key + " = ") + QuoteShortValue(entries[0].value);
  }
  return count == 0 ? "no key" : fmt::format("{} key{} in the range", count, count == 1 ? "" : "s");
}

std::string DescribeEvents(const std::vector<api::Entry>& events) {
  if (events.empty()) {
    return "";
  }
  const api::Entry& first = events.front();
  return fmt::format("event: {} {} at revision {}{}", first.deleted() ? "del" : "put",
                     text::Quote(first.key), first.revision,
                     events.size() > 1 ? fmt::format(", and {} more", events.size() - 1) : "");
}

std::string DescribeCallOutcome(const CallRecord& call, const api::ReplyBody& reply) {
  const CallKind kind = call.kind();
  if (const auto* part = std::get_if<api::RangePart>(&reply)) {
    if (kind == crashtest::READ) {
      const auto count = std::max<std::uint64_t>(part->count, part->entries.size());
      return fmt::format("{} at revision {}", DescribeEntries(call, part->entries, count),
                         part->revision);
    }
    return kind == crashtest::WATCH && part->entries.empty()
               ? fmt::format("created at revision {}", part->revision)
               : DescribeEvents(part->entries);
  }
  const auto& answer = std::get<api::Answer>(reply);
  if (kind == crashtest::WRITE && answer.code == Code::kUnknownOutcome) {
    // With a single node, a write has no other way to an unknown outcome.
    return "dropped, because its client had given up";
  }
  if (answer.code != Code::kOk) {
    std::string name(CodeName(answer.code));
    std::ranges::replace(name, '_', ' ');
    return name;
  }
  if (kind == crashtest::KEEP_ALIVE) {
    return answer.value.empty() ? "no lease" : "renewed";
  }
  if (kind == crashtest::WRITE) {
    return fmt::format("applied at revision {}", answer.revision);
  }
  const Result<api::TxnResult> result = api::DecodeResult(answer.value);
  return result.ok() && !result->parts.empty()
             ? DescribeEntries(call, result->parts[0].entries, result->parts[0].count)
             : QuoteShortValue(answer.value);
}

}  // namespace

CallRecord DescribeWrite(const Request& request, const std::string& prefix) {
  const api::OperationInfo* row = api::FindOperation(request.op);
  if (row == nullptr || !row->is_client_op || request.client == 0) {
    return {};
  }
  CallRecord record = NewRecord(crashtest::WRITE, api::NameOf(request.op));
  if (api::IsTransaction(request.op)) {
    record = DescribeTransaction(request.value, crashtest::WRITE, prefix);
  } else if (row->has_key) {
    record.set_name(record.name() + " " + QuoteKeyForName(request.key));
    record.set_detail(row->has_value ? " = " + QuoteShortValue(request.value) : "");
    record.set_is_outside_prefix(!request.key.starts_with(prefix));
  } else {
    record.set_is_outside_prefix(!prefix.empty());
  }
  if (const auto grant =
          request.op == Op::kLease ? api::DecodeGrant(request.value) : std::nullopt) {
    record.set_lease(grant->id);
    record.set_detail(fmt::format(" {:x} for {} s", grant->id, grant->seconds));
  }
  if (const auto end =
          request.op == Op::kRevoke ? api::DecodeRevoke(request.value) : std::nullopt) {
    record.set_lease(end->id);
    record.set_detail(fmt::format(" {:x}", end->id));
  }
  record.set_request(request.client + request.sequence);  // Client ids are random 64-bit numbers.
  return record;
}

CallRecord DescribeCall(const api::CallBody& call, bool is_native, const std::string& prefix) {
  if (const auto* write = std::get_if<api::Write>(&call)) {
    return DescribeWrite(write->request, prefix);
  }
  if (const auto* read = std::get_if<api::Read>(&call)) {
    return DescribeRange({.from = read->key, .to = api::KeyAfter(read->key)}, is_native, prefix);
  }
  if (const auto* read = std::get_if<api::StaleRead>(&call)) {
    return DescribeRange({.from = read->key, .to = api::KeyAfter(read->key), .stale = true},
                         is_native, prefix);
  }
  if (const auto* lease = std::get_if<api::LeaseCall>(&call); lease != nullptr && lease->renew) {
    CallRecord record =
        NewRecord(crashtest::KEEP_ALIVE, "keep-alive", fmt::format(" {:x}", lease->id));
    record.set_lease(lease->id);
    return record;
  }
  const auto* range = std::get_if<api::RangeCall>(&call);
  return range != nullptr ? DescribeRange(*range, is_native, prefix) : CallRecord();
}

std::vector<api::KeySpan> KeysOfSerializableRead(const api::CallBody& call, bool is_native) {
  if (const auto* read = std::get_if<api::StaleRead>(&call)) {
    return {api::KeySpan{read->key}};
  }
  const auto* const range = std::get_if<api::RangeCall>(&call);
  if (range == nullptr || !range->stale || range->view != api::View::kPresent ||
      IsRevisionCall(*range)) {
    return {};
  }
  if (range->transaction.empty()) {
    return {api::KeySpan{range->from, range->to}};
  }
  const Result<api::Transaction> transaction = api::DecodeTransaction(range->transaction);
  if (is_native || !transaction.ok() || !transaction->compares.empty()) {
    return {};
  }
  std::vector<api::KeySpan> keys;
  for (const api::TxnOperation& operation : transaction->then) {
    const auto* const get = std::get_if<api::TxnGet>(&operation);
    if (get == nullptr || get->revision != 0) {
      return {};
    }
    keys.push_back(get->keys);
  }
  return keys;
}

void DescribeReply(const api::ReplyBody& reply, CallRecord* record) {
  const auto* const answer = std::get_if<api::Answer>(&reply);
  record->set_has_failed(answer != nullptr &&
                         (answer->code != Code::kOk ||
                          (record->kind() == crashtest::KEEP_ALIVE && answer->value.empty())));
  if (record->outcome().empty()) {
    record->set_outcome(DescribeCallOutcome(*record, reply));
  }
}

}  // namespace cairn::node
