#include "cli/data/batch_executor.h"

#include <algorithm>
#include <iostream>
#include <utility>
#include <variant>

#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/input_error.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/render/transaction_text.h"

namespace cairn::cli {
namespace {

constexpr Micros kBatchProgressInterval = kSecond / 2;
constexpr char kUnknownLease[] =
    "this cluster does not have the key's lease, and the input lacks its duration; to store the "
    "key without expiry, remove its field \"lease\"";

/// Returns a plain put, get or del if that is equivalent to the transaction, otherwise a kTxn.
client::Operation ToClientOperation(const api::Transaction& transaction) {
  if (transaction.then.size() == 1 && transaction.compares.empty()) {
    const api::TxnOperation& only = transaction.then.front();
    const auto* const put = std::get_if<api::TxnPut>(&only);
    if (put != nullptr && put->lease == 0 && !put->previous && !put->keep_value &&
        !put->keep_lease) {
      return {Op::kPut, put->key, put->value};
    }
    const auto* const del = std::get_if<api::TxnDelete>(&only);
    if (del != nullptr && !del->keys.to && !del->previous) {
      return {Op::kDel, del->keys.from, {}};
    }
    const auto* const get = std::get_if<api::TxnGet>(&only);
    if (get != nullptr && !get->keys.to && !get->keys_only && !get->count_only) {
      return {std::nullopt, get->keys.from, {}};
    }
  }
  return {Op::kTxn, {}, api::EncodeTransaction(transaction)};
}

void CollectKeys(const api::Transaction& transaction, BatchLine* line) {
  const auto add = [line](const api::KeySpan& keys) {
    line->keys.push_back(keys.from);
    line->runs_alone = line->runs_alone || keys.to;
  };
  for (const api::Compare& compare : transaction.compares) {
    add(compare.keys);
  }
  for (const auto* branch : {&transaction.then, &transaction.otherwise}) {
    for (const api::TxnOperation& operation : *branch) {
      const auto* const put = std::get_if<api::TxnPut>(&operation);
      const auto* const get = std::get_if<api::TxnGet>(&operation);
      if (const auto* const nested = std::get_if<api::Transaction>(&operation)) {
        CollectKeys(*nested, line);
      } else {
        add(put != nullptr   ? api::KeySpan{put->key, {}}
            : get != nullptr ? get->keys
                             : std::get<api::TxnDelete>(operation).keys);
      }
    }
  }
}

}  // namespace

std::string BatchPosition(std::size_t line, std::size_t element) {
  return (element == 0 ? "" : "element " + std::to_string(element) + " of the JSON at ") + "line " +
         std::to_string(line);
}

BatchLine MakeBatchLine(const api::Transaction& transaction) {
  BatchLine line{ToClientOperation(transaction), {}};
  line.has_delete = api::AnyOperation(transaction, [](const api::TxnOperation& operation) {
    return std::holds_alternative<api::TxnDelete>(operation);
  });
  line.flush_after = !transaction.compares.empty();
  CollectKeys(transaction, &line);
  return line;
}

Status BatchExecutor::Enqueue(BatchLine line) {
  const bool conflicts =
      line.runs_alone || std::ranges::any_of(line.keys, [this](const std::string& key) {
        return keys_.contains(key);
      });
  // Consecutive deletes of single keys share one write, and no other line joins them.
  const bool follows_delete = !operations_.empty() && operations_.back().write == Op::kDel;
  const bool waits = follows_delete && line.operation.write == Op::kDel
                         ? operations_.size() == kMaxTxnOperations
                         : conflicts || line.has_delete || HasQueuedDeletes();
  if (waits || operations_.size() == kMaxLinesPerFlush || bytes_ >= kMaxBytesPerFlush) {
    CAIRN_RETURN_IF_ERROR(Flush());
  }
  // The batch continues past an existing key or lost output, but then deletes nothing.
  if (line.has_delete && (key_exists_ > 0 || !streams_.out->flush())) {
    return text::AppendClause(
        key_exists_ > 0 ? key_exists_error_ : Status::Other("the output is incomplete"),
        "the batch ended before the delete in " +
            BatchPosition(line.info.number, line.info.element));
  }
  infos_.push_back(line.info);
  bytes_ += line.operation.key.size() + line.operation.value.size();
  keys_.insert(line.keys.begin(), line.keys.end());
  operations_.push_back(std::move(line.operation));
  return line.runs_alone || line.flush_after ? Flush() : Status::Ok();
}

Status BatchExecutor::Flush() {
  std::vector<client::OperationResult> results =
      HasQueuedDeletes() ? DeleteInOrder(client_, operations_) : client_->Run(operations_);
  const std::vector<client::Operation> operations = std::exchange(operations_, {});
  const std::vector<BatchLineInfo> infos = std::exchange(infos_, {});
  keys_.clear();
  bytes_ = 0;
  // The lines ran concurrently, so the lines after a failed line are counted too.
  Status failure = RetryWithNewLeases(operations, infos, &results);
  for (std::size_t i = 0; i < results.size(); ++i) {
    client::OperationResult& result = results[i];
    const auto position = [&] { return BatchPosition(infos[i].number, infos[i].element); };
    if (result.code == Code::kNoLease && infos[i].entry_lease != 0 &&
        export_.FindLease(infos[i].entry_lease) == nullptr) {
      result.message = kUnknownLease;
    }
    const bool allows_not_found = operations[i].write != Op::kTxn;
    if (!result.ok() && result.code != Code::kConditionFailed &&
        !(allows_not_found && result.code == Code::kNotFound)) {
      // A repeated batch finds the keys that its first run created, and must continue past them.
      const bool exists = result.reason == Reason::kKeyExists;
      key_exists_ += exists ? 1 : 0;
      if (Status& first = exists ? key_exists_error_ : failure; first.ok()) {
        first = {result.code,
                 position() +
                     (exists ? ": the key already exists, and this client may only create it"
                             : ": " + result.message + "; lines after it may have been executed")};
      }
      continue;
    }
    ++executed_;
    deleted_ += operations[i].write == Op::kDel && result.ok() ? 1 : 0;
    not_found_ += result.code == Code::kNotFound ? 1 : 0;
    condition_failed_ += result.code == Code::kConditionFailed ? 1 : 0;
    if (operations[i].write == Op::kTxn) {
      const TxnOutcome outcome = PrintTransaction(operations[i], result);
      if (failure.ok() && !outcome.missing.ok()) {
        failure = Status::Other(position() + " was executed, but " + outcome.missing.message());
        failed_after_write_ = outcome.wrote;
      } else if (failure.ok() && result.code == Code::kConditionFailed) {
        failure = {result.code,
                   position() + ": the condition does not hold; no later line was executed"};
      }
    } else if (!operations[i].write && result.ok()) {
      Print(api::TxnGet{}, {.entries = {{.key = operations[i].key, .value = result.value}}});
    }
  }
  if (const Micros now = system::MonotonicNow();
      progress_ && now >= last_progress_time_ + kBatchProgressInterval) {
    last_progress_time_ = now;
    std::clog << "\r\x1b[K" << text::CountText(executed_) << " lines" << std::flush;
  }
  return failure;
}

void BatchExecutor::PrintSummary(const Status& status) const {
  if (progress_) {
    std::clog << "\r\x1b[K";
  }
  const Micros elapsed = std::max<Micros>(system::MonotonicNow() - start_time_, 1);
  if (json_) {
    text::Json json{{"op", "batch"},
                    {"ok", status.ok()},
                    {"executed", executed_},
                    {"not_found", not_found_},
                    {"condition_failed", condition_failed_},
                    {"key_exists", key_exists_},
                    {"deleted", deleted_},
                    {"lease_ended", lease_replaced_}};
    if (!status.ok()) {
      json["message"] = status.message();
    }
    *streams_.out << text::Dump(json) << "\n";
    return;
  }
  *streams_.err
      << (status.ok() ? "" : "cairn batch: " + status.message() + "\n")
      << text::Plural(executed_, "line") << " executed in " << text::SecondsText(elapsed)
      << (deleted_ > 0 ? ", " + text::Plural(deleted_, "key") + " deleted" : "")
      << (not_found_ > 0 ? ", " + text::CountText(not_found_) + " without a key" : "")
      << (key_exists_ > 0 ? ", " + text::CountText(key_exists_) + " refused for an existing key"
                          : "")
      << (lease_replaced_ > 0 ? ", " + text::CountText(lease_replaced_) + " with a new lease" : "")
      << "\n";
}

bool BatchExecutor::HasQueuedDeletes() const {
  return operations_.size() > 1 && operations_.back().write == Op::kDel;
}

Status BatchExecutor::RetryWithNewLeases(const std::vector<client::Operation>& operations,
                                         const std::vector<BatchLineInfo>& infos,
                                         std::vector<client::OperationResult>* results) {
  std::vector<client::Operation> grants;
  std::vector<client::Operation> puts;
  std::vector<std::size_t> indexes;  // The position of each put in `results`.
  for (std::size_t i = 0; i < results->size(); ++i) {
    api::LeaseGrant* const grant = export_.FindLease(infos[i].entry_lease);
    if (grant == nullptr || (*results)[i].code != Code::kNoLease) {
      continue;
    }
    api::Transaction put = api::DecodeTransaction(operations[i].value).value();
    api::LeaseId& lease = std::get<api::TxnPut>(put.then[0]).lease;
    if (lease == grant->id) {  // No earlier put has replaced this lease yet.
      grant->id = client_->NewLeaseId();
      grants.push_back({Op::kLease, {}, api::EncodeGrant(*grant)});
    }
    lease = grant->id;
    puts.push_back(ToClientOperation(put));
    indexes.push_back(i);
  }
  if (puts.empty()) {
    return Status::Ok();
  }
  for (const client::OperationResult& granted : client_->Run(grants)) {
    if (!granted.ok()) {
      return {granted.code, "can't grant a new lease for the export's keys: " + granted.message};
    }
  }
  auto index = indexes.begin();
  for (client::OperationResult& result : client_->Run(puts)) {
    lease_replaced_ += result.ok() ? 1 : 0;
    (*results)[*index++] = std::move(result);
  }
  return Status::Ok();
}

TxnOutcome BatchExecutor::PrintTransaction(const client::Operation& operation,
                                           const client::OperationResult& result) {
  const api::Transaction transaction = api::DecodeTransaction(operation.value).value();
  TxnOutcome outcome = DecodeOutcome(transaction, result);
  VisitParts(transaction, outcome.returned, [&](const auto& txn_operation, const auto& part) {
    deleted_ += std::holds_alternative<api::TxnDelete>(txn_operation) ? part.count : 0;
    StreamPart(client_, txn_operation, part, &outcome,
               [&](const api::TxnPart& chunk) { Print(txn_operation, chunk); });
  });
  return outcome;
}

void BatchExecutor::Print(const api::TxnOperation& operation, const api::TxnPart& part) const {
  *streams_.out << (json_ ? PartJsonLines(operation, part) : PartText(operation, part));
}

}  // namespace cairn::cli
