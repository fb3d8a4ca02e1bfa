// The verbs that need a transaction: put and del under a condition, del of a range, cas, txn.

#include <algorithm>
#include <ostream>
#include <utility>

#include "api/transaction_format.h"
#include "cli/data/transaction_input.h"
#include "cli/verbs.h"
#include "common/limits.h"
#include "json/entry_json.h"
#include "json/transaction_json.h"
#include "render/entry_text.h"
#include "render/transaction_text.h"
#include "text/mistake.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

using api::Compare;

/// Keys that one step of a large delete takes. Others may add keys meanwhile.
constexpr std::uint64_t kKeysAStep = 1000;
constexpr char kLost[] = "; what the transaction read is no longer remembered";

std::vector<Compare> ComparesOf(const std::string& key, const Condition& condition) {
  std::vector<Compare> compares;
  if (condition.absent) {
    compares.push_back(api::RevisionIs(key, 0));
  }
  if (condition.revision) {
    compares.push_back(api::RevisionIs(key, *condition.revision));
  }
  if (condition.value) {
    compares.push_back(api::ValueIs(key, *condition.value));
  }
  return compares;
}

std::string DecidedText(const client::OperationResult& result) {
  return "decided at slot " + std::to_string(result.slot) + ", revision " +
         std::to_string(result.revision);
}

text::Json EntriesJson(const std::vector<api::Entry>& entries) {
  text::Json json = text::Json::array();
  for (const api::Entry& entry : entries) {
    json.push_back(json::EntryJson(entry, true));
  }
  return json;
}

/// Makes the change if the condition holds, else reads what is there.
api::Transaction Conditional(const std::string& key, const api::TxnOperation& change,
                             const Condition& condition) {
  return {.compares = ComparesOf(key, condition),
          .then = {change},
          .otherwise = {api::TxnGet{.keys = {key, {}}}}};
}

/// What may surprise the writer of a transaction: that nothing ran, or that many keys went.
std::string EffectText(const api::Transaction& transaction, bool held,
                       const api::TxnResult& returned) {
  if (held && transaction.then.empty()) {
    return transaction.otherwise.empty()
               ? "no operation ran; "
               : "no operation ran, because all are in the third part, for the other case; ";
  }
  std::uint64_t deleted = 0;
  VisitParts(transaction, returned, [&deleted](const auto& operation, const auto& part) {
    deleted += std::holds_alternative<api::TxnDelete>(operation) ? part.count : 0;
  });
  return deleted > 1 ? text::CountText(deleted) + " keys deleted, " : "";
}

}  // namespace

Verbs::Done Verbs::Transact(const api::Transaction& transaction) {
  const cairn::Status status = api::CheckTransaction(transaction);
  if (!status.ok()) {
    return {client::ResultOf(cairn::Status::Usage(status.message() + "; nothing was sent")), {}};
  }
  Done done{client_->Do({Op::kTxn, {}, api::EncodeTransaction(transaction)}), {}};
  if (client::IsDecided(done.result.code)) {
    Result<api::TxnResult> returned = api::DecodeResult(done.result.value);
    if (returned.ok()) {
      done.returned = std::move(returned).value();
    } else {
      done.lost = true;  // the answer to a late retry
    }
  }
  return done;
}

int Verbs::SayChange(const std::string& op, const std::string& key, bool is_delete, Done done,
                     api::LeaseId lease) {
  client::OperationResult& result = done.result;
  const api::TxnPart part =
      done.returned.parts.empty() ? api::TxnPart{} : std::move(done.returned.parts.front());
  if (result.ok() && is_delete && part.count == 0 && !done.lost) {
    result.code = Code::kNotFound;
    result.message = "there was no key to delete";
  } else if (result.code == Code::kConditionFailed) {
    result.message = "nothing was changed: " +
                     (done.lost ? "the condition did not hold" : CurrentText(key, part));
  }
  if (json_) {
    text::Json json = OperationJson({op, key, {}}, result, false);
    if (is_delete) {
      json["deleted"] = !result.ok() ? text::Json(0)
                        : done.lost  ? text::Json(nullptr)
                                     : text::Json(part.count);
    }
    json[result.code == Code::kConditionFailed ? "current" : "previous"] =
        done.lost ? text::Json(nullptr) : EntriesJson(part.entries);
    if (result.ok() && lease != 0) {
      json["lease"] = text::ClientText(lease);
    }
    *streams_.out << text::Dump(json) << "\n";
  } else if (!result.ok()) {
    *streams_.err << "cairn " << op << ": " << result.message << "\n";
  } else {
    for (const api::Entry& entry : part.entries) {
      *streams_.out << EntryText(entry, true);
    }
    *streams_.err << (is_delete && part.count > 1 ? std::to_string(part.count) + " keys deleted, "
                                                  : "")
                  << DecidedText(result) << (lease != 0 ? ", lease " + text::ClientText(lease) : "")
                  << (done.lost ? kLost : "") << "\n";
  }
  return Written(streams_, result.code);
}

int Verbs::PutIf(const std::string& key, const std::string& value, const Condition& condition,
                 bool previous, api::LeaseId lease) {
  return SayChange(
      "put", key, false,
      Transact(Conditional(
          key, api::TxnPut{.key = key, .value = value, .lease = lease, .previous = previous},
          condition)));
}

int Verbs::PutFor(const std::string& key, const std::string& value, const Condition& condition,
                  bool previous, std::uint32_t seconds) {
  const api::LeaseId lease = client_->NewLeaseId();
  const auto end = [&] { (void)client_->Do({Op::kRevoke, {}, api::EncodeRevoke({lease, 0})}); };
  const client::OperationResult granted =
      client_->Do({Op::kLease, {}, api::EncodeGrant({lease, seconds})});
  if (!granted.ok()) {
    if (granted.code == Code::kUnknownOutcome) {
      end();
    }
    return Reject(
        "put",
        cairn::Status(granted.code == Code::kUnknownOutcome ? Code::kUnavailable : granted.code,
                      "this put was not applied, for want of a lease: " + granted.message));
  }
  Done done = Transact(Conditional(
      key, api::TxnPut{.key = key, .value = value, .lease = lease, .previous = previous},
      condition));
  if (!done.result.ok() && done.result.code != Code::kUnknownOutcome) {
    end();
  }
  return SayChange("put", key, false, std::move(done), lease);
}

int Verbs::Cas(const std::string& key, const std::string& old, const std::string& value) {
  return SayChange(
      "cas", key, false,
      Transact(Conditional(key, api::TxnPut{.key = key, .value = value}, {.value = old})));
}

int Verbs::DelIf(const std::string& key, const Condition& condition, bool previous) {
  return SayChange("del", key, true,
                   Transact(Conditional(
                       key, api::TxnDelete{.keys = {key, {}}, .previous = previous}, condition)));
}

int Verbs::DelRange(const std::string& from, const std::string& to, bool previous) {
  client::RangeRead left;
  const cairn::Status status = client_->Range(
      {.from = from, .to = to, .limit = kMaxTxnKeys + 1, .count_only = true}, 0,
      [](const api::Entry&) {}, &left);
  if (!status.ok()) {
    return Refuse(streams_, json_, "del", status);
  }
  Done done{client::Failed(Code::kTooLarge, ""), {}};
  if (left.count <= kMaxTxnKeys) {
    done = Transact({.then = {api::TxnDelete{.keys = {from, to}, .previous = previous}}});
  }
  if (!done.returned.parts.empty() && done.returned.parts.front().more) {
    // The answer had no room for all that was deleted.
    std::vector<api::Entry>& entries = done.returned.parts.front().entries;
    entries.clear();
    const Revision before = done.result.revision - 1;
    const cairn::Status read = client_->Range(
        {.from = from, .to = to, .view = api::View::kAt, .revision = before, .goes_on = true}, 0,
        [&entries](const api::Entry& entry) { entries.push_back(entry); });
    if (!read.ok()) {
      return Refuse(
          streams_, json_, "del",
          cairn::Status::Other(
              "the keys were deleted, but their values can't be read now: " + read.message() +
              "; `cairn get --at " + std::to_string(before) + "` reads them"));
    }
  }
  if (done.result.code != Code::kTooLarge) {
    return SayChange("del", from, true, std::move(done));
  }
  return previous ? Refuse(streams_, json_, "del",
                           cairn::Status::Usage(
                               "one transaction can't take so large a range: leave out --prev, or "
                               "take a smaller one"))
                  : DelLargeRange(from, to);
}

int Verbs::DelLargeRange(const std::string& first, const std::string& to) {
  std::string from = first;
  std::uint64_t deleted = 0;
  std::uint64_t steps = 0;
  std::uint64_t step = kKeysAStep;
  Done done;
  for (bool more = true; more;) {
    client::RangeRead keys;
    const cairn::Status status = client_->Range(
        {.from = from, .to = to, .limit = step, .keys_only = true}, 0, [](const api::Entry&) {},
        &keys);
    if (!status.ok()) {
      done.result = client::ResultOf(status);
      break;
    }
    more = keys.next.has_value();
    const std::string end = keys.next.value_or(to);
    done = Transact({.then = {api::TxnDelete{.keys = {from, end}}}});
    if (done.result.code == Code::kTooLarge && step > 1) {
      step /= 2;  // the values are large
      more = true;
      continue;
    }
    if (!done.result.ok()) {
      break;
    }
    deleted += done.returned.parts.empty() ? keys.count : done.returned.parts.front().count;
    ++steps;
    from = end;
  }
  const std::string what = std::to_string(deleted) + " keys deleted in " + std::to_string(steps) +
                           " steps, each of which is one transaction";
  if (json_) {
    text::Json json = OperationJson({"del", first, {}}, done.result, false);
    json["deleted"] = deleted;
    json["steps"] = steps;
    *streams_.out << text::Dump(json) << "\n";
  } else {
    *streams_.err << (done.result.ok() ? what : "cairn del: " + done.result.message + "; " + what)
                  << "\n";
  }
  return Written(streams_, done.result.code);
}

int Verbs::Txn(const std::string& text) {
  const Result<api::Transaction> transaction = ParseTransaction(text);
  if (!transaction.ok()) {
    return Refuse(
        streams_, json_, "txn",
        text::WithClause(cairn::Status::Usage(transaction.status().message()), "nothing was sent"));
  }
  const Done done = Transact(transaction.value());
  const client::OperationResult& result = done.result;
  const bool decided = client::IsDecided(result.code);
  if (json_) {
    text::Json json = OperationJson({"txn", {}, {}}, result, false);
    if (decided && !done.lost) {
      json.update(json::ResultJson(done.returned));
    }
    *streams_.out << text::Dump(json) << "\n";
    return Written(streams_, result.code);
  }
  VisitParts(transaction.value(), done.returned, [this](const auto& operation, const auto& part) {
    *streams_.out << PartText(operation, part);
    if (IsCut(operation, part)) {
      *streams_.err << "cairn txn: " << CutText(operation) << "\n";
    }
  });
  if (!result.ok() && result.code != Code::kConditionFailed) {
    *streams_.err << "cairn txn: " << result.message
                  << (result.code == Code::kNotFound ? "; nothing was applied" : "") << "\n";
  } else {
    *streams_.err << (!result.ok()                    ? "the condition does not hold; "
                      : transaction->compares.empty() ? ""
                                                      : "the condition holds; ")
                  << EffectText(transaction.value(), result.ok(), done.returned)
                  << DecidedText(result) << (done.lost ? kLost : "") << "\n";
  }
  return Written(streams_, result.code);
}

}  // namespace cairn::cli
