#include "cli/data/transaction_verbs.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <ostream>
#include <string_view>
#include <utility>

#include "api/json/entry_json.h"
#include "api/json/transaction_json.h"
#include "api/operation.h"
#include "api/ops/delete_range.h"
#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "base/text/mistake.h"
#include "base/text/text.h"
#include "cli/data/transaction_input.h"
#include "cli/render/entry_text.h"
#include "cli/render/transaction_text.h"

namespace cairn::cli {
namespace {

using api::Compare;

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

std::string DecidedText(const client::OperationResult& result, bool is_read = false) {
  return (is_read ? "read at slot " : "decided at slot ") + std::to_string(result.slot) +
         ", revision " + std::to_string(result.revision);
}

text::Json EntriesJson(const std::vector<api::Entry>& entries) {
  text::Json json = text::Json::array();
  for (const api::Entry& entry : entries) {
    json.push_back(json::EntryJson(entry, true));
  }
  return json;
}

/// Builds a transaction that makes the change if the condition holds, and otherwise reads the key.
api::Transaction Conditional(const std::string& key, const api::TxnOperation& change,
                             const Condition& condition) {
  return {.compares = ComparesOf(key, condition),
          .then = {change},
          .otherwise = {api::TxnGet{.keys = {key, {}}}}};
}

/// Describes effects that may surprise the user: no operation ran, or several keys were deleted.
std::string EffectText(const api::Transaction& transaction, bool held,
                       const api::TxnResult& returned) {
  if (held && transaction.then.empty()) {
    return "no operation ran; ";
  }
  std::uint64_t deleted = 0;
  VisitParts(transaction, returned, [&deleted](const auto& operation, const auto& part) {
    deleted += std::holds_alternative<api::TxnDelete>(operation) ? part.count : 0;
  });
  return deleted > 1 ? text::CountText(deleted) + " keys deleted, " : "";
}

/// Reads the whole range of a get whose result was truncated.
Status ReadWholeRange(client::Client* client, const api::TxnGet& get, Revision revision,
                      api::TxnPart* part) {
  api::RangeCall range{.from = get.keys.from,
                       .to = get.keys.to.value_or(api::KeyAfter(get.keys.from)),
                       .view = api::View::kAt,
                       .revision = revision};
  range.limit = get.limit;
  range.keys_only = get.keys_only;
  range.count_only = get.count_only;
  api::TxnPart whole;
  client::RangeRead read;
  const Status status = client->Range(
      range, 0, [&whole](const api::Entry& entry) { whole.entries.push_back(entry); }, &read);
  if (!status.ok()) {
    return Status::Other(CutText(get) + "; " + status.message());
  }
  *part = {read.count, read.next.has_value(), std::move(whole.entries)};
  return Status::Ok();
}

TxnOutcome Transact(const Invocation& verb, const api::Transaction& transaction) {
  const Status status = api::CheckTransaction(transaction);
  if (!status.ok()) {
    return {client::ResultOf(Status::Usage(status.message() + "; nothing was sent")), {}};
  }
  return CompleteOutcome(verb.client, transaction,
                         verb.client->Do({Op::kTxn, {}, api::EncodeTransaction(transaction)}));
}

int ExitCodeOfWrite(const Invocation& verb, const client::OperationResult& result) {
  return AfterWrite(verb.streams, result.ok(), Written(verb.streams, result.code));
}

/// A failed condition keeps its exit code even if the else branch wrote.
int ExitCodeOfTxn(const Invocation& verb, const TxnOutcome& done) {
  const int code =
      Written(verb.streams, done.missing.ok() ? done.result.code : done.missing.code());
  return AfterWrite(verb.streams, code != ExitCode(done.result.code) && done.wrote, code);
}

/// Replaces "txn" in the client's timeout message by `op`, the command that the user typed.
void NameTheVerb(const std::string& op, client::OperationResult* result) {
  const std::string name = api::NameOf(Op::kTxn);
  const std::size_t at = result->message.find(name);
  if (result->reason == Reason::kWriteTimedOut && at != std::string::npos) {
    result->message.replace(at, name.size(), op);
  }
}

/// `lease` is the lease that was granted for the key, or 0.
int SayChange(const Invocation& verb, const std::string& op, const std::string& key, bool is_delete,
              TxnOutcome done, api::LeaseId lease = 0) {
  client::OperationResult& result = done.result;
  NameTheVerb(op, &result);
  const api::TxnPart part =
      done.returned.parts.empty() ? api::TxnPart{} : std::move(done.returned.parts.front());
  if (result.ok() && is_delete && part.count == 0 && !done.lost) {
    result.code = Code::kNotFound;
    result.message = "there was no key to delete";
  } else if (result.code == Code::kConditionFailed) {
    result.message = "nothing was changed: " +
                     (done.lost ? "the condition did not hold" : CurrentText(key, part));
  }
  if (verb.json) {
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
    *verb.streams.out << text::Dump(json) << "\n";
  } else if (!result.ok()) {
    *verb.streams.err << "cairn " << op << ": " << result.message << "\n";
  } else {
    for (const api::Entry& entry : part.entries) {
      *verb.streams.out << EntryText(entry, true);
    }
    *verb.streams.err << (is_delete && part.count > 1
                              ? std::to_string(part.count) + " keys deleted, "
                              : "")
                      << DecidedText(result)
                      << (lease != 0 ? ", lease " + text::ClientText(lease) : "") << "\n";
  }
  if (result.ok() && !done.missing.ok()) {
    *verb.streams.err << "cairn " << op << ": " << done.missing.message() << "\n";
    return ExitCodeOfTxn(verb, done);
  }
  return ExitCodeOfWrite(verb, result);
}

}  // namespace

TxnOutcome CompleteOutcome(client::Client* client, const api::Transaction& transaction,
                           client::OperationResult result) {
  TxnOutcome done{std::move(result), {}};
  if (!client::IsDecided(done.result.code)) {
    return done;
  }
  Result<api::TxnResult> returned = api::DecodeResult(done.result.value);
  done.lost = !returned.ok();
  if (done.lost) {
    if (done.result.ok() || done.result.code == Code::kConditionFailed) {
      const api::Transaction ran{.then =
                                     done.result.ok() ? transaction.then : transaction.otherwise};
      done.wrote = !api::IsReadOnly(ran);
      if (api::AnyOperation(ran, api::ReturnsEntries)) {
        done.missing =
            Status::Other("the values that the transaction read are no longer available");
      }
    }
    return done;
  }
  done.returned = std::move(returned).value();
  VisitParts(transaction, done.returned, [&done](const auto& operation, const auto& part) {
    done.wrote = done.wrote || std::holds_alternative<api::TxnPut>(operation) ||
                 (std::holds_alternative<api::TxnDelete>(operation) && part.count > 0);
  });
  std::vector<api::TxnPart>& parts = done.returned.parts;
  VisitParts(transaction, done.returned, [&](const auto& operation, const auto& part) {
    if (done.missing.ok() && IsCut(operation, part)) {
      // A get in a transaction that wrote may have seen a state that matches no revision.
      const auto* const get = done.wrote ? nullptr : std::get_if<api::TxnGet>(&operation);
      done.missing = get == nullptr
                         ? Status::Other(CutText(operation))
                         : ReadWholeRange(client, *get, done.result.revision,
                                          &parts[static_cast<std::size_t>(&part - parts.data())]);
    }
  });
  return done;
}

int RunPutIf(const Invocation& verb, const std::string& key, const std::string& value,
             const Condition& condition, bool previous, api::LeaseId lease) {
  return SayChange(
      verb, "put", key, false,
      Transact(
          verb,
          Conditional(key,
                      api::TxnPut{.key = key, .value = value, .lease = lease, .previous = previous},
                      condition)));
}

int RunPutFor(const Invocation& verb, const std::string& key, const std::string& value,
              const Condition& condition, bool previous, std::uint32_t seconds) {
  const api::LeaseId lease = verb.client->NewLeaseId();
  const auto end = [&] { (void)verb.client->Do({Op::kRevoke, {}, api::EncodeRevoke({lease, 0})}); };
  const client::OperationResult granted =
      verb.client->Do({Op::kLease, {}, api::EncodeGrant({lease, seconds})});
  if (!granted.ok()) {
    if (granted.code == Code::kUnknownOutcome) {
      end();
    }
    return Reject(verb, "put",
                  Status(granted.code == Code::kUnknownOutcome ? Code::kUnavailable : granted.code,
                         "put was not applied, because no lease was granted: " + granted.message));
  }
  TxnOutcome done = Transact(
      verb, Conditional(
                key, api::TxnPut{.key = key, .value = value, .lease = lease, .previous = previous},
                condition));
  if (!done.result.ok() && done.result.code != Code::kUnknownOutcome) {
    end();
  }
  return SayChange(verb, "put", key, false, std::move(done), lease);
}

int RunCas(const Invocation& verb, const std::string& key, const std::string& old,
           const std::string& value) {
  return SayChange(
      verb, "cas", key, false,
      Transact(verb, Conditional(key, api::TxnPut{.key = key, .value = value}, {.value = old})));
}

int RunDelIf(const Invocation& verb, const std::string& key, const Condition& condition,
             bool previous) {
  return SayChange(
      verb, "del", key, true,
      Transact(verb, Conditional(key, api::TxnDelete{.keys = {key, {}}, .previous = previous},
                                 condition)));
}

int RunDelRange(const Invocation& verb, const std::string& from, const std::string& to,
                bool previous) {
  ops::DeleteRange op(verb.client->FreshSession(), {.keys = {from, to}, .previous = previous},
                      verb.client->PatientTerms());
  api::TxnPart part;
  client::OperationResult result = verb.client->Drive(op, [&] {
    std::ranges::move(op.entries(), std::back_inserter(part.entries));
    return true;
  });
  if (result.ok()) {
    result.slot = op.answer().slot;
    result.revision = op.answer().revision;
    result.leader = op.answer().leader;
  }
  if (!result.ok() && op.applied()) {
    const Status unread = Status::Other(
        "the keys were deleted, but their values can't be read now: " + result.message +
        "; `cairn get --at " + std::to_string(op.answer().revision - 1) + "` reads them");
    return AfterWrite(verb.streams, true, Reject(verb, "del", unread));
  }
  part.count = op.deleted();
  return SayChange(verb, "del", from, true,
                   {.result = std::move(result), .returned = {.parts = {std::move(part)}}});
}

int RunTxn(const Invocation& verb, const std::string& text) {
  const Result<api::Transaction> transaction = ParseTransaction(text);
  if (!transaction.ok()) {
    return Reject(
        verb, "txn",
        text::WithClause(Status::Usage(transaction.status().message()), "nothing was sent"));
  }
  const TxnOutcome done = Transact(verb, transaction.value());
  const client::OperationResult& result = done.result;
  const bool decided = client::IsDecided(result.code);
  if (verb.json) {
    text::Json json = OperationJson({"txn", {}, {}}, result, false);
    if (decided && !done.lost) {
      json.update(json::ResultJson(done.returned));
    }
    if (!done.missing.ok()) {
      json.update({{"ok", false},
                   {"error", CodeName(done.missing.code())},
                   {"message", done.missing.message()}});
    }
    *verb.streams.out << text::Dump(json) << "\n";
    return ExitCodeOfTxn(verb, done);
  }
  VisitParts(transaction.value(), done.returned, [&verb](const auto& operation, const auto& part) {
    *verb.streams.out << PartText(operation, part);
  });
  if (!result.ok() && result.code != Code::kConditionFailed) {
    *verb.streams.err << "cairn txn: " << result.message
                      << (result.code == Code::kNotFound ? "; nothing was applied" : "") << "\n";
  } else {
    *verb.streams.err << (!result.ok()                    ? "the condition does not hold; "
                          : transaction->compares.empty() ? ""
                                                          : "the condition holds; ")
                      << EffectText(transaction.value(), result.ok(), done.returned)
                      << DecidedText(result, api::IsReadOnly(transaction.value()) &&
                                                 api::CountOf(transaction.value()) > 0)
                      << "\n";
  }
  if (!done.missing.ok()) {
    *verb.streams.err << "cairn txn: " << done.missing.message() << "\n";
  }
  return ExitCodeOfTxn(verb, done);
}

}  // namespace cairn::cli
