#include "cli/data/batch.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <ostream>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "api/json/transaction_json.h"
#include "api/transaction_format.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/text/input_error.h"
#include "base/text/json_input.h"
#include "base/text/lines.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/data/export_reader.h"
#include "cli/data/transaction_handlers.h"
#include "cli/data/transaction_input.h"
#include "cli/render/transaction_text.h"
#include "offline/import_lines.h"

namespace cairn::cli {
namespace {

/// Limits for one call of Client::Run.
constexpr std::size_t kMaxLinesPerFlush = 10'000;
constexpr std::size_t kMaxBytesPerFlush = std::size_t{8} << 20;
/// Bounds the memory of lines that are read ahead, or held because their encoding is ambiguous.
constexpr std::size_t kMaxHeldLineBytes = std::size_t{64} << 20;
/// The total time that the batch waits for more input before it executes its first line.
constexpr Micros kReadAheadTimeout = kSecond;
constexpr Micros kBatchProgressInterval = kSecond / 2;
constexpr char kSplitAdvice[] =
    "split a large list with jq -c '.[]', and etcdctl's output with jq -c '.kvs[]' (then pass "
    "--values etcd)";
constexpr char kUnknownLease[] =
    "this cluster does not have the key's lease, and the input lacks its duration; to store the "
    "key without expiry, remove its field \"lease\"";

/// What the batch remembers about a line while its operation runs.
struct BatchLineInfo {
  std::size_t number = 0;
  std::size_t element = 0;
  api::LeaseId entry_lease = 0;  // The lease id in the input; 0 if the line is not an entry.
};

struct BatchLine {
  client::Operation operation;
  std::vector<std::string> keys;
  bool runs_alone = false;   // The line has a range.
  bool has_delete = false;   // Either branch has a delete.
  bool flush_after = false;  // The line has a condition, or an empty line follows.
  BatchLineInfo info = {};
};

/// `element` counts from 1 in a JSON list, and is 0 outside a list.
std::string BatchPosition(std::size_t line, std::size_t element) {
  return (element == 0 ? "" : "element " + std::to_string(element) + " of the JSON at ") + "line " +
         std::to_string(line);
}

/// Returns the number of brackets that a line of JSON opens, minus those that it closes.
int BracketBalance(std::string_view line) {
  int balance = 0;
  bool in_string = false;
  for (std::size_t offset = 0; offset < line.size(); offset += line[offset] == '\\' ? 2 : 1) {
    const char c = line[offset];
    in_string = in_string != (c == '"');
    balance += in_string ? 0 : c == '{' || c == '[' ? 1 : c == '}' || c == ']' ? -1 : 0;
  }
  return balance;
}

/// `json` may span several lines; its number is that of the first line.
Status JsonLineError(text::Line json, std::size_t offset, const std::string& reason) {
  const std::string_view before = json.text.substr(0, offset);
  const std::size_t begin = before.rfind('\n') + 1;
  json.number += static_cast<std::size_t>(std::ranges::count(before, '\n'));
  json.text = json.text.substr(begin, json.text.find('\n', begin) - begin);
  return Status::Usage(text::FormatLineError(json, offset - begin, reason));
}

Result<text::Json> ParseJsonLine(const text::Line& line) {
  std::size_t offset = 0;
  Result<text::Json> parsed = text::ParseJson(line.text, &offset);
  if (parsed.ok()) {
    return parsed;
  }
  const bool is_truncated = text::Trim(line.text.substr(offset)).empty() &&
                            line.text.find('\n') == std::string_view::npos;
  return JsonLineError(
      line, offset,
      parsed.status().message() + (is_truncated ? "; write each object on one line" : ""));
}

/// `json` is an operation or a transaction.
Result<api::Transaction> TransactionFromJson(text::Json json) {
  if (!json.contains("then") && !json.contains("else")) {
    json = {{"then", text::Json::array({std::move(json)})}};
  }
  return json::ParseTransaction(json);
}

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

BatchLine MakeBatchLine(const api::Transaction& transaction) {
  BatchLine line{ToClientOperation(transaction), {}};
  line.has_delete = api::AnyOperation(transaction, [](const api::TxnOperation& operation) {
    return std::holds_alternative<api::TxnDelete>(operation);
  });
  line.flush_after = !transaction.compares.empty();
  CollectKeys(transaction, &line);
  return line;
}

class BatchRunner {
 public:
  BatchRunner(client::Client* client, const Streams& streams, bool json, bool progress,
              ValueEncoding encoding)
      : client_(client), streams_(streams), json_(json), progress_(progress), export_(encoding) {}

  Status Run() {
    while (!reader_.ended()) {
      const Result<std::string> read = streams_.read_some(kMaxBytesPerFlush);
      CAIRN_RETURN_IF_ERROR(read.status());
      reader_.Add(read.value());
      while (const std::optional<text::Line> line = reader_.Next()) {
        CAIRN_RETURN_IF_ERROR(HandleLine(*line));
      }
      // The next line may come much later.
      CAIRN_RETURN_IF_ERROR(ShouldReadAhead() ? Status::Ok() : ExecutePending());
      streams_.out->flush();
    }
    if (const Status& error = reader_.error(); !error.ok()) {
      return StopAtError(reader_.is_too_long() ? text::AppendClause(error, kSplitAdvice) : error);
    }
    if (key_map_) {
      const text::Line line{"{", document_line_};
      const Status listed = ExportReader::KeyMapToList(&*key_map_);
      CAIRN_RETURN_IF_ERROR(listed.ok() ? HandleParsedJson(line, *std::move(key_map_))
                                        : StopAtError(ErrorAt(line, listed)));
    }
    const Status ended = !document_.empty() ? ParseJsonLine({document_, document_line_}).status()
                         : first_rejected_  ? RejectionError()
                                            : export_.CheckComplete();
    return ended.ok() ? ExecutePending() : StopAtError(ended);
  }

  /// Returns the status of the whole batch, given the status that Run returned.
  [[nodiscard]] Status Outcome(const Status& run) const {
    return run.ok() ? key_exists_error_ : run;
  }

  [[nodiscard]] bool failed_after_write() const { return failed_after_write_; }

  void PrintSummary(const Status& status) const {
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
    *streams_.err << (status.ok() ? "" : "cairn batch: " + status.message() + "\n")
                  << text::Plural(executed_, "line") << " executed in "
                  << text::SecondsText(elapsed)
                  << (deleted_ > 0 ? ", " + text::Plural(deleted_, "key") + " deleted" : "")
                  << (not_found_ > 0 ? ", " + text::CountText(not_found_) + " without a key" : "")
                  << (key_exists_ > 0
                          ? ", " + text::CountText(key_exists_) + " refused for an existing key"
                          : "")
                  << (lease_replaced_ > 0
                          ? ", " + text::CountText(lease_replaced_) + " with a new lease"
                          : "")
                  << "\n";
  }

 private:
  /// Returns true if the batch should read more before it executes its first line, so that rejected
  /// input stores nothing. A pipe may never end, so the wait is bounded.
  bool ShouldReadAhead() {
    if (has_started_ || held_.empty() || reader_.ended()) {
      return !has_started_;
    }
    const Micros wait_start = system::MonotonicNow();
    const bool has_input = streams_.await_input(remaining_wait_);
    remaining_wait_ -= std::min(remaining_wait_, system::MonotonicNow() - wait_start);
    return has_input;
  }

  /// Queues the held lines, unless one of their entries is rejected.
  Status ReleaseHeld() {
    if (first_rejected_) {
      return Status::Ok();
    }
    has_started_ = true;
    Status status;
    for (; status.ok() && !held_.empty(); held_.pop_front()) {
      status = Enqueue(std::move(held_.front()));
    }
    held_bytes_ = 0;
    return status;
  }

  Status ExecutePending() {
    const Status released = ReleaseHeld();
    return released.ok() ? Flush() : released;
  }

  /// Executes the lines before an invalid line, and returns the error to report.
  Status StopAtError(const Status& error) {
    const Status before = ExecutePending();
    const std::string executed =
        "the lines before " +
        (held_.empty() ? "it" : "line " + std::to_string(held_.front().info.number)) +
        " were executed";
    return !before.ok()
               ? before
               : text::AppendClause(error, executed_ == 0 ? "nothing was executed" : executed);
  }

  [[nodiscard]] Status RejectionError() const {
    return Status::Usage(BatchPosition(first_rejected_->number, first_rejected_->element) + ": " +
                         export_.rejection());
  }

  /// Adds the position to an error in a whole line, or in the current element of its list.
  [[nodiscard]] Status ErrorAt(const text::Line& line, const Status& reason) const {
    return element_ == 0
               ? JsonLineError(line, line.text.find_first_not_of(" \t"), reason.message())
               : Status::Usage(BatchPosition(line.number, element_) + ": " + reason.message());
  }

  /// Collects indented JSON until its brackets are closed.
  Status HandleDocumentLine(const text::Line& input) {
    if (document_.empty()) {
      document_line_ = input.number;
    }
    document_.append(input.text).push_back('\n');
    if (document_.size() > text::kMaxLineBytes) {
      return StopAtError(
          Status::Usage(BatchPosition(document_line_, 0) + ": this JSON is larger than " +
                        std::to_string(text::kMaxLineBytes >> 20) + " MiB; " + kSplitAdvice));
    }
    open_brackets_ += BracketBalance(input.text);
    return open_brackets_ > 0 ? Status::Ok()
                              : HandleJson({std::exchange(document_, {}), document_line_});
  }

  Status HandleLine(const text::Line& input) {
    if (key_map_ && !text::IsComment(input.text) && !text::Trim(input.text).empty()) {
      return StopAtError(
          Status::Usage(BatchPosition(document_line_, 0) +
                        ": this is no operation, and an object of keys and values must be "
                        "the whole input; merge several with jq -s add"));
    }
    if (const std::string_view trimmed = text::Trim(input.text);
        !document_.empty() || trimmed == "{" || trimmed.starts_with('[')) {
      return HandleDocumentLine(input);
    }
    if (text::IsComment(input.text)) {
      return Status::Ok();
    }
    if (text::Trim(input.text).empty()) {
      if (!held_.empty()) {
        held_.back().flush_after = true;
      }
      return Flush();
    }
    if (text::Trim(input.text).starts_with('{')) {
      return HandleJson(input);
    }
    Result<api::TxnOperation> operation = ParseOperation(input);
    if (!operation.ok()) {
      return StopAtError(operation.status());
    }
    api::Transaction transaction;
    transaction.then.push_back(std::move(operation).value());
    return AdmitLine(input, std::move(transaction), false);
  }

  Status HandleJson(const text::Line& input) {
    Result<text::Json> parsed = ParseJsonLine(input);
    if (!parsed.ok()) {
      return StopAtError(parsed.status());
    }
    if (executed_ == 0 && infos_.empty() && held_.empty() &&
        ExportReader::IsKeyMap(parsed.value())) {
      key_map_ = std::move(parsed).value();
      document_line_ = input.number;
      return Status::Ok();
    }
    return HandleParsedJson(input, std::move(parsed).value());
  }

  Status HandleParsedJson(const text::Line& input, text::Json json) {
    Status status = export_.Unwrap(&json);
    if (!status.ok() || !json.is_array()) {
      return status.ok() ? HandleObject(input, std::move(json))
                         : StopAtError(ErrorAt(input, status));
    }
    while (status.ok() && element_ < json.size()) {
      status = HandleObject(input, std::move(json[element_++]));
    }
    element_ = 0;
    return status;
  }

  Status HandleObject(const text::Line& input, text::Json json) {
    const Result<ExportReader::Kind> kind = export_.Translate(&json);
    if (kind.ok() && kind.value() == ExportReader::Kind::kSkipped) {
      reader_.SetLimit(
          offline::JsonLinesSource::kMaxLineBytes);  // An export can have longer lines.
      return Status::Ok();
    }
    Result<api::Transaction> transaction =
        kind.ok() ? TransactionFromJson(std::move(json)) : kind.status();
    return transaction.ok() ? AdmitLine(input, std::move(transaction).value(),
                                        kind.value() == ExportReader::Kind::kKey)
                            : StopAtError(ErrorAt(input, transaction.status()));
  }

  /// Queues the line, or holds it back while the batch reads ahead or entries are rejected.
  Status AdmitLine(const text::Line& input, api::Transaction transaction, bool is_entry) {
    if (const Status valid = api::CheckTransaction(transaction); !valid.ok()) {
      return StopAtError(ErrorAt(input, valid));
    }
    const api::LeaseId lease = is_entry ? std::get<api::TxnPut>(transaction.then[0]).lease : 0;
    if (const api::LeaseGrant* const grant = export_.FindLease(lease)) {
      std::get<api::TxnPut>(transaction.then[0]).lease = grant->id;
    }
    BatchLine line = MakeBatchLine(transaction);
    line.info = {input.number, element_, lease};
    held_bytes_ += sizeof line + line.operation.key.size() + line.operation.value.size();
    first_rejected_ = export_.rejection() == nullptr
                          ? std::nullopt
                          : std::optional(first_rejected_.value_or(line.info));
    held_.push_back(std::move(line));
    if (held_bytes_ > kMaxHeldLineBytes && first_rejected_) {
      return StopAtError(RejectionError());
    }
    return has_started_ || held_bytes_ > kMaxHeldLineBytes ? ReleaseHeld() : Status::Ok();
  }

  [[nodiscard]] bool HasQueuedDeletes() const {
    return operations_.size() > 1 && operations_.back().write == Op::kDel;
  }

  Status Enqueue(BatchLine line) {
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

  /// Repeats each put whose exported lease does not exist, with a new lease of the same duration.
  Status RetryWithNewLeases(const std::vector<client::Operation>& operations,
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

  /// Executes the queued lines.
  Status Flush() {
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
          first = {
              result.code,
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

  /// Prints the entries that the transaction read, and counts the keys that it deleted.
  TxnOutcome PrintTransaction(const client::Operation& operation,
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
  void Print(const api::TxnOperation& operation, const api::TxnPart& part) const {
    *streams_.out << (json_ ? PartJsonLines(operation, part) : PartText(operation, part));
  }

  client::Client* client_;
  Streams streams_;
  bool json_;
  bool progress_;
  text::LineReader reader_;
  ExportReader export_;
  std::string document_;  // The lines of an unfinished JSON value.
  // An object of keys and values, kept until the input ends. It is invalid if more lines follow.
  std::optional<text::Json> key_map_;
  std::size_t document_line_ = 0;
  int open_brackets_ = 0;
  std::size_t element_ = 0;     // See BatchPosition.
  std::deque<BatchLine> held_;  // See AdmitLine.
  std::size_t held_bytes_ = 0;
  std::optional<BatchLineInfo> first_rejected_;  // The entry at which export_.rejection() began.
  bool has_started_ = false;                     // See ShouldReadAhead.
  Micros remaining_wait_ = kReadAheadTimeout;
  std::vector<client::Operation> operations_;
  std::vector<BatchLineInfo> infos_;  // Parallel to operations_.
  std::set<std::string> keys_;        // The keys that operations_ touch.
  std::size_t bytes_ = 0;
  std::uint64_t executed_ = 0;
  std::uint64_t deleted_ = 0;  // Counts keys, not lines.
  std::uint64_t not_found_ = 0;
  std::uint64_t condition_failed_ = 0;
  std::uint64_t lease_replaced_ = 0;  // Keys that got a new lease.
  std::uint64_t key_exists_ = 0;
  Status key_exists_error_;          // The error of the first line counted in key_exists_.
  bool failed_after_write_ = false;  // The failed line wrote, but its output is incomplete.
  Micros start_time_ = system::MonotonicNow();
  Micros last_progress_time_ = start_time_;
};

}  // namespace

int RunBatch(client::Client* client, const Streams& streams, bool json, std::string_view values,
             bool progress) {
  const ValueEncoding encoding = values.empty()     ? ValueEncoding::kUnknown
                                 : values == "text" ? ValueEncoding::kText
                                 : values == "etcd" ? ValueEncoding::kEtcd
                                                    : ValueEncoding::kBase64;
  BatchRunner run(client, streams, json, progress, encoding);
  const Status status = run.Outcome(run.Run());
  run.PrintSummary(status);
  return ExitCodeAfterWrite(streams, run.failed_after_write(),
                            FinishOutput(streams, status.code()));
}

}  // namespace cairn::cli
