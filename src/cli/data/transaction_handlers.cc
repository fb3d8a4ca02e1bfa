#include "cli/data/transaction_handlers.h"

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
#include "api/ops/scan_query.h"
#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "base/text/input_error.h"
#include "base/text/text.h"
#include "cli/data/transaction_input.h"
#include "cli/render/entry_text.h"
#include "cli/render/transaction_text.h"

namespace cairn::cli {
namespace {

using api::Compare;

std::vector<Compare> ToCompares(const std::string& key, const Condition& condition) {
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
api::Transaction ConditionalTxn(const std::string& key, const api::TxnOperation& change,
                                const Condition& condition) {
  return {.compares = ToCompares(key, condition),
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

/// Prints the field "results" as json::ResultJson would, but holds only one entry at a time.
void StreamResultsJson(const Invocation& command, const api::Transaction& transaction,
                       TxnOutcome* outcome) {
  std::ostream& out = *command.streams.out;
  out << R"("results":[)";
  VisitParts(transaction, outcome->returned, [&](const auto& operation, const auto& part) {
    out << (&part == outcome->returned.parts.data() ? "" : ",") << R"({"entries":[)";
    const char* separator = "";
    const api::TxnPart whole =
        StreamPart(command.client, operation, part, outcome, [&](const api::TxnPart& chunk) {
          for (const api::Entry& entry : chunk.entries) {
            out << std::exchange(separator, ",") << text::Dump(json::EntryJson(entry, true));
          }
        });
    out << "]," << text::Dump({{"count", whole.count}, {"more", whole.more}}).substr(1);
  });
  out << "],";
}

TxnOutcome Transact(const Invocation& command, const api::Transaction& transaction) {
  const Status status = api::CheckTransaction(transaction);
  if (!status.ok()) {
    return {client::ToOperationResult(Status::Usage(status.message() + "; nothing was sent")), {}};
  }
  return DecodeOutcome(transaction,
                       command.client->Do({Op::kTxn, {}, api::EncodeTransaction(transaction)}));
}

int ExitCodeOfWrite(const Invocation& command, const client::OperationResult& result) {
  return ExitCodeAfterWrite(command.streams, result.ok(),
                            FinishOutput(command.streams, result.code));
}

/// A failed condition keeps its exit code even if the else branch wrote.
int ExitCodeOfTxn(const Invocation& command, const TxnOutcome& outcome) {
  const int code = FinishOutput(
      command.streams, outcome.missing.ok() ? outcome.result.code : outcome.missing.code());
  return ExitCodeAfterWrite(command.streams, code != ExitCode(outcome.result.code) && outcome.wrote,
                            code);
}

/// Replaces "txn" in the client's timeout message by `op`, the command that the user typed.
void RenameOpInMessage(const std::string& op, client::OperationResult* result) {
  const std::string name = api::NameOf(Op::kTxn);
  const std::size_t offset = result->message.find(name);
  if (result->reason == Reason::kWriteTimedOut && offset != std::string::npos) {
    result->message.replace(offset, name.size(), op);
  }
}

/// `lease` is the lease that was granted for the key, or 0.
int ReportChange(const Invocation& command, const std::string& op, const std::string& key,
                 bool is_delete, TxnOutcome outcome, api::LeaseId lease = 0) {
  client::OperationResult& result = outcome.result;
  RenameOpInMessage(op, &result);
  const api::TxnPart part =
      outcome.returned.parts.empty() ? api::TxnPart{} : std::move(outcome.returned.parts.front());
  if (result.ok() && is_delete && part.count == 0 && !outcome.result_lost) {
    result.code = Code::kNotFound;
    result.message = "there was no key to delete";
  } else if (result.code == Code::kConditionFailed) {
    result.message = "nothing was changed: " + (outcome.result_lost ? "the condition did not hold"
                                                                    : CurrentValueText(key, part));
  }
  if (command.json) {
    text::Json json = OperationJson({op, key, {}}, result, false);
    if (is_delete) {
      json["deleted"] = !result.ok()          ? text::Json(0)
                        : outcome.result_lost ? text::Json(nullptr)
                                              : text::Json(part.count);
    }
    json[result.code == Code::kConditionFailed ? "current" : "previous"] =
        outcome.result_lost ? text::Json(nullptr) : EntriesJson(part.entries);
    if (result.ok() && lease != 0) {
      json["lease"] = text::ClientText(lease);
    }
    *command.streams.out << text::Dump(json) << "\n";
  } else if (!result.ok()) {
    *command.streams.err << "cairn " << op << ": " << result.message << "\n";
  } else {
    for (const api::Entry& entry : part.entries) {
      *command.streams.out << EntryText(entry, true);
    }
    *command.streams.err << (is_delete && part.count > 1
                                 ? std::to_string(part.count) + " keys deleted, "
                                 : "")
                         << DecidedText(result)
                         << (lease != 0 ? ", lease " + text::ClientText(lease) : "") << "\n";
  }
  if (result.ok() && !outcome.missing.ok()) {
    *command.streams.err << "cairn " << op << ": " << outcome.missing.message() << "\n";
    return ExitCodeOfTxn(command, outcome);
  }
  return ExitCodeOfWrite(command, result);
}

}  // namespace

TxnOutcome DecodeOutcome(const api::Transaction& transaction, client::OperationResult result) {
  TxnOutcome outcome{std::move(result), {}};
  if (!client::IsDecided(outcome.result.code)) {
    return outcome;
  }
  Result<api::TxnResult> returned = api::DecodeResult(outcome.result.value);
  outcome.result_lost = !returned.ok();
  if (outcome.result_lost) {
    if (outcome.result.ok() || outcome.result.code == Code::kConditionFailed) {
      const api::Transaction ran{.then = outcome.result.ok() ? transaction.then
                                                             : transaction.otherwise};
      outcome.wrote = !api::IsReadOnly(ran);
      if (api::AnyOperation(ran, api::ReturnsEntries)) {
        outcome.missing =
            Status::Other("the values that the transaction read are no longer available");
      }
    }
    return outcome;
  }
  outcome.returned = std::move(returned).value();
  VisitParts(transaction, outcome.returned, [&outcome](const auto& operation, const auto& part) {
    outcome.wrote = outcome.wrote || std::holds_alternative<api::TxnPut>(operation) ||
                    (std::holds_alternative<api::TxnDelete>(operation) && part.count > 0);
  });
  VisitParts(transaction, outcome.returned, [&outcome](const auto& operation, const auto& part) {
    // A get in a transaction that wrote may have seen a state that matches no revision.
    if (outcome.missing.ok() && outcome.wrote && IsTruncated(operation, part)) {
      outcome.missing = Status::Other(TruncationText(operation));
    }
  });
  return outcome;
}

api::TxnPart StreamPart(client::Client* client, const api::TxnOperation& operation,
                        const api::TxnPart& part, TxnOutcome* outcome,
                        const std::function<void(const api::TxnPart&)>& print) {
  const auto* const get = std::get_if<api::TxnGet>(&operation);
  if (get == nullptr || !outcome->missing.ok() || !IsTruncated(operation, part)) {
    print(part);
    return {part.count, part.more};
  }
  const api::RangeCall range{.from = get->keys.from,
                             .to = ops::EndOf(get->keys),
                             .limit = get->limit,
                             .keys_only = get->keys_only,
                             .count_only = get->count_only,
                             .view = api::View::kAt,
                             .revision = outcome->result.revision};
  client::RangeRead read;
  const Status status = client->Range(
      range, 0, [&print](const api::Entry& entry) { print({.entries = {entry}}); }, &read);
  api::TxnPart whole{status.ok() ? read.count : part.count, !status.ok() || read.next.has_value()};
  if (!status.ok()) {
    outcome->missing = Status::Other(TruncationText(operation) + "; " + status.message());
  }
  print(whole);
  return whole;
}

std::vector<client::OperationResult> DeleteInOrder(client::Client* client,
                                                   const std::vector<client::Operation>& deletes) {
  api::Transaction all;
  for (const client::Operation& del : deletes) {
    all.then.emplace_back(api::TxnDelete{.keys = {del.key, {}}});
  }
  TxnOutcome outcome =
      DecodeOutcome(all, client->Run({{Op::kTxn, {}, api::EncodeTransaction(all)}}).front());
  if (outcome.result.code == Code::kUnavailable || outcome.result.code == Code::kUnknownOutcome) {
    RenameOpInMessage("del", &outcome.result);
    return {outcome.result};
  }
  std::vector<client::OperationResult> results(outcome.result.ok() ? deletes.size() : 0);
  for (std::size_t i = 0; i < std::min(results.size(), outcome.returned.parts.size()); ++i) {
    results[i].code = outcome.returned.parts[i].count == 0 ? Code::kNotFound : Code::kOk;
  }
  // A refused transaction has deleted nothing. Single deletes show which key was refused.
  while (results.size() < deletes.size() &&
         (results.empty() || client::IsDecided(results.back().code))) {
    results.push_back(client->Run({deletes[results.size()]}).front());
  }
  return results;
}

int RunPutIf(const Invocation& command, const std::string& key, const std::string& value,
             const Condition& condition, bool previous, api::LeaseId lease) {
  return ReportChange(
      command, "put", key, false,
      Transact(
          command,
          ConditionalTxn(
              key, api::TxnPut{.key = key, .value = value, .lease = lease, .previous = previous},
              condition)));
}

int RunPutWithTtl(const Invocation& command, const std::string& key, const std::string& value,
                  const Condition& condition, bool previous, std::uint32_t seconds) {
  const api::LeaseId lease = command.client->NewLeaseId();
  const auto revoke = [&] {
    (void)command.client->Do({Op::kRevoke, {}, api::EncodeRevoke({lease, 0})});
  };
  const client::OperationResult granted =
      command.client->Do({Op::kLease, {}, api::EncodeGrant({lease, seconds})});
  if (!granted.ok()) {
    if (granted.code == Code::kUnknownOutcome) {
      revoke();
    }
    return Reject(command, "put",
                  Status(granted.code == Code::kUnknownOutcome ? Code::kUnavailable : granted.code,
                         "put was not applied, because no lease was granted: " + granted.message));
  }
  TxnOutcome outcome = Transact(
      command,
      ConditionalTxn(key,
                     api::TxnPut{.key = key, .value = value, .lease = lease, .previous = previous},
                     condition));
  if (!outcome.result.ok() && outcome.result.code != Code::kUnknownOutcome) {
    revoke();
  }
  return ReportChange(command, "put", key, false, std::move(outcome), lease);
}

int RunCas(const Invocation& command, const std::string& key, const std::string& old,
           const std::string& value) {
  return ReportChange(command, "cas", key, false,
                      Transact(command, ConditionalTxn(key, api::TxnPut{.key = key, .value = value},
                                                       {.value = old})));
}

int RunDelIf(const Invocation& command, const std::string& key, const Condition& condition,
             bool previous) {
  return ReportChange(
      command, "del", key, true,
      Transact(command, ConditionalTxn(key, api::TxnDelete{.keys = {key, {}}, .previous = previous},
                                       condition)));
}

int RunDelRange(const Invocation& command, const std::string& from, const std::string& to,
                bool previous) {
  ops::DeleteRange op(command.client->FreshSession(), {.keys = {from, to}, .previous = previous},
                      command.client->PatientTerms());
  api::TxnPart part;
  client::OperationResult result = command.client->Drive(op, [&] {
    std::ranges::move(op.entries(), std::back_inserter(part.entries));
    return true;
  });
  if (result.ok()) {
    result.slot = op.answer().slot;
    result.revision = op.answer().revision;
    result.leader = op.answer().leader;
  }
  if (!result.ok() && op.applied()) {
    const Status read_error = Status::Other(
        "the keys were deleted, but their values can't be read now: " + result.message +
        "; `cairn get --at " + std::to_string(op.answer().revision - 1) + "` reads them");
    return ExitCodeAfterWrite(command.streams, true, Reject(command, "del", read_error));
  }
  part.count = op.deleted();
  return ReportChange(command, "del", from, true,
                      {.result = std::move(result), .returned = {.parts = {std::move(part)}}});
}

int RunTxn(const Invocation& command, const std::string& text) {
  const Result<api::Transaction> transaction = ParseTransaction(text);
  if (!transaction.ok()) {
    return Reject(
        command, "txn",
        text::AppendClause(Status::Usage(transaction.status().message()), "nothing was sent"));
  }
  TxnOutcome outcome = Transact(command, transaction.value());
  const client::OperationResult& result = outcome.result;
  const bool decided = client::IsDecided(result.code);
  if (command.json) {
    text::Json json = OperationJson({"txn", {}, {}}, result, false);
    if (decided && !outcome.result_lost) {
      json.update(json::ResultJson(outcome.returned));
    }
    *command.streams.out << "{";
    if (std::ranges::any_of(outcome.returned.parts, &api::TxnPart::more)) {
      json.erase("results");
      StreamResultsJson(command, transaction.value(), &outcome);
    }
    if (!outcome.missing.ok()) {
      json.update({{"ok", false},
                   {"error", CodeName(outcome.missing.code())},
                   {"message", outcome.missing.message()}});
    }
    *command.streams.out << text::Dump(json).substr(1) << "\n";
    return ExitCodeOfTxn(command, outcome);
  }
  VisitParts(transaction.value(), outcome.returned, [&](const auto& operation, const auto& part) {
    StreamPart(command.client, operation, part, &outcome, [&](const api::TxnPart& chunk) {
      *command.streams.out << PartText(operation, chunk);
    });
  });
  if (!result.ok() && result.code != Code::kConditionFailed) {
    *command.streams.err << "cairn txn: " << result.message
                         << (result.code == Code::kNotFound ? "; nothing was applied" : "") << "\n";
  } else {
    *command.streams.err << (!result.ok()                    ? "the condition does not hold; "
                             : transaction->compares.empty() ? ""
                                                             : "the condition holds; ")
                         << EffectText(transaction.value(), result.ok(), outcome.returned)
                         << DecidedText(result, api::IsReadOnly(transaction.value()) &&
                                                    api::CountOperations(transaction.value()) > 0)
                         << "\n";
  }
  if (!outcome.missing.ok()) {
    *command.streams.err << "cairn txn: " << outcome.missing.message() << "\n";
  }
  return ExitCodeOfTxn(command, outcome);
}

}  // namespace cairn::cli
