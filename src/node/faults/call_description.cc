#include "node/faults/call_description.h"

#include <fmt/format.h>

#include <algorithm>

#include "api/operation.h"
#include "api/ops/query.h"
#include "api/transaction_format.h"
#include "base/text/text.h"

namespace cairn::node {
namespace {

using api::CallKind;

std::string ValueText(const std::string& value) { return text::Quote(value, 24); }

bool Touches(const api::KeySpan& keys, const std::string& prefix) {
  const std::string end = ops::EndOf(keys);
  const std::string prefix_end = api::EndOfPrefix(prefix);
  return (end.empty() || prefix < end) && (prefix_end.empty() || keys.from < prefix_end);
}

/// Names the first put or delete of the transaction, or its first get if `is_read`.
api::CallRecord DescribeTransaction(const std::string& encoded, bool is_read,
                                    const std::string& prefix) {
  const Result<api::Transaction> transaction = api::DecodeTransaction(encoded);
  if (!transaction.ok()) {
    return {};
  }
  api::CallRecord record{.kind = is_read ? CallKind::kRead : CallKind::kWrite};
  record.touches_prefix = std::ranges::any_of(
      transaction->compares, [&](const api::Compare& each) { return Touches(each.keys, prefix); });
  const auto note = [&](const char* action, const api::KeySpan& keys, const std::string& detail) {
    record.touches_prefix = record.touches_prefix || Touches(keys, prefix);
    if (record.name.empty() && action != nullptr) {
      record.name = action + text::Quote(keys.from);
      record.detail = detail;
    }
  };
  (void)api::AnyOperation(transaction.value(), [&](const api::TxnOperation& operation) {
    if (const auto* put = std::get_if<api::TxnPut>(&operation)) {
      note("put ", {put->key}, " = " + ValueText(put->value));
    } else if (const auto* del = std::get_if<api::TxnDelete>(&operation)) {
      note("del ", del->keys, del->keys.to ? ", a range" : "");
    } else if (const auto* get = std::get_if<api::TxnGet>(&operation)) {
      note(is_read ? "get " : nullptr, get->keys, "");
    }
    return false;
  });
  // A put with a lease, for example, is stored as a transaction of one operation.
  if (!record.name.empty() && (!transaction->compares.empty() || transaction->then.size() != 1)) {
    record.name.insert(0, "txn with ");
  }
  return record;
}

/// Returns true if the transaction compares nothing, and only gets keys at the present revision.
bool HasOnlyPlainGets(const std::string& encoded) {
  const Result<api::Transaction> transaction = api::DecodeTransaction(encoded);
  return transaction.ok() && transaction->compares.empty() &&
         std::ranges::all_of(transaction->then, [](const api::TxnOperation& operation) {
           const auto* const get = std::get_if<api::TxnGet>(&operation);
           return get != nullptr && get->revision == 0;
         });
}

api::CallRecord DescribeRange(const api::RangeCall& range, bool is_native,
                              const std::string& prefix) {
  if (!range.transaction.empty()) {
    api::CallRecord read = DescribeTransaction(range.transaction, /*is_read=*/true, prefix);
    read.detail = range.stale ? ", serializable" : "";
    read.may_be_stale = range.stale && !is_native && HasOnlyPlainGets(range.transaction);
    return read;
  }
  const bool is_revision_call = range.count_only && !range.to.empty() && range.from == range.to;
  const api::KeySpan keys{range.from, is_revision_call ? std::nullopt : std::optional(range.to)};
  const auto record = [&](CallKind kind, const char* action, std::string detail) {
    return api::CallRecord{.kind = kind,
                           .name = action + text::Quote(range.from),
                           .detail = std::move(detail),
                           .touches_prefix = Touches(keys, prefix)};
  };
  const auto watch = [&](Revision first) {
    return record(CallKind::kWatch, "watch ",
                  first == 0 ? " from now" : fmt::format(" from revision {}", first));
  };
  if (range.view == api::View::kChanges) {
    return range.count_only && !is_native ? watch(range.revision)
           : is_native && !range.goes_on  ? watch(range.revision + 1)
                                          : record(CallKind::kNote, "watch ", "");
  }
  // cairn's own client starts a watch from now by asking for the revision.
  if (is_revision_call) {
    return is_native ? watch(0) : api::CallRecord{};
  }
  if (range.view == api::View::kAt && range.goes_on) {
    return {};
  }
  if (range.view == api::View::kVersions) {
    return record(CallKind::kRead, "history ", "");
  }
  const bool is_present = range.view == api::View::kPresent;
  api::CallRecord read =
      record(CallKind::kRead, range.to == api::KeyAfter(range.from) ? "get " : "list ",
             range.view == api::View::kAt ? fmt::format(" at revision {}", range.revision)
             : range.stale                ? ", serializable"
                                          : "");
  read.may_be_stale = is_present && range.stale;
  return read;
}

std::string DescribeEntries(const std::vector<api::Entry>& entries, std::uint64_t count) {
  return count == 1 && entries.size() == 1 && !entries[0].value.empty()
             ? ValueText(entries[0].value)
         : count == 0 ? "no key"
                      : fmt::format("{} key{} in the range", count, count == 1 ? "" : "s");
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

}  // namespace

api::CallRecord DescribeWrite(const Request& request, const std::string& prefix) {
  const api::OperationRow* row = api::FindOperation(request.op);
  if (row == nullptr || !row->of_clients || request.client == 0) {
    return {};
  }
  api::CallRecord record{.kind = CallKind::kWrite, .name = api::NameOf(request.op)};
  if (api::IsTransaction(request.op)) {
    record = DescribeTransaction(request.value, /*is_read=*/false, prefix);
  } else if (row->has_key) {
    record.name += " " + text::Quote(request.key);
    record.detail = row->has_value ? " = " + ValueText(request.value) : "";
    record.touches_prefix = request.key.starts_with(prefix);
  } else {
    const auto grant = request.op == Op::kLease ? api::DecodeGrant(request.value) : std::nullopt;
    record.detail = grant ? fmt::format(" for {} s", grant->seconds) : "";
    record.touches_prefix = prefix.empty();
  }
  record.request = request.client + request.sequence;  // Client ids are random 64-bit numbers.
  return record;
}

api::CallRecord DescribeCall(const api::CallBody& call, bool is_native, const std::string& prefix) {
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
  const auto* range = std::get_if<api::RangeCall>(&call);
  return range != nullptr ? DescribeRange(*range, is_native, prefix) : api::CallRecord{};
}

std::string DescribeReply(CallKind kind, const api::ReplyBody& reply) {
  if (const auto* part = std::get_if<api::RangePart>(&reply)) {
    if (kind == CallKind::kRead) {
      const auto count = std::max<std::uint64_t>(part->count, part->entries.size());
      return fmt::format("{} at revision {}", DescribeEntries(part->entries, count),
                         part->revision);
    }
    return kind == CallKind::kWatch && part->entries.empty()
               ? fmt::format("created at revision {}", part->revision)
               : DescribeEvents(part->entries);
  }
  const auto& answer = std::get<api::Answer>(reply);
  if (kind == CallKind::kWrite && answer.code == Code::kUnknownOutcome) {
    return "dropped, because its client had given up";  // One node loses track of no other write.
  }
  if (answer.code != Code::kOk) {
    std::string name(CodeName(answer.code));
    std::ranges::replace(name, '_', ' ');
    return name;
  }
  if (kind == CallKind::kWrite) {
    return fmt::format("applied at revision {}", answer.revision);
  }
  const Result<api::TxnResult> result = api::DecodeResult(answer.value);
  return result.ok() && !result->parts.empty()
             ? DescribeEntries(result->parts[0].entries, result->parts[0].count)
             : ValueText(answer.value);
}

}  // namespace cairn::node
