#include "cli/data/batch.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <ostream>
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
#include "base/text/text.h"
#include "cli/data/batch_executor.h"
#include "cli/data/export_reader.h"
#include "cli/data/transaction_input.h"
#include "offline/import_lines.h"

namespace cairn::cli {
namespace {

/// Bounds the memory of lines that are read ahead, or held because their encoding is ambiguous.
constexpr std::size_t kMaxHeldLineBytes = std::size_t{64} << 20;
/// The total time that the batch waits for more input before it executes its first line.
constexpr Micros kReadAheadTimeout = kSecond;
constexpr char kSplitAdvice[] =
    "split a large list with jq -c '.[]', and etcdctl's output with jq -c '.kvs[]' (then pass "
    "--values etcd)";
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

/// Parses the input, and passes its lines to the executor.
class BatchReader {
 public:
  BatchReader(const Streams& streams, ExportReader* export_reader, BatchExecutor* executor)
      : streams_(streams), export_(*export_reader), executor_(*executor) {}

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
      status = executor_.Enqueue(std::move(held_.front()));
    }
    held_bytes_ = 0;
    return status;
  }

  Status ExecutePending() {
    const Status released = ReleaseHeld();
    return released.ok() ? executor_.Flush() : released;
  }

  /// Executes the lines before an invalid line, and returns the error to report.
  Status StopAtError(const Status& error) {
    const Status before = ExecutePending();
    const std::string executed =
        "the lines before " +
        (held_.empty() ? "it" : "line " + std::to_string(held_.front().info.number)) +
        " were executed";
    return !before.ok() ? before
                        : text::AppendClause(
                              error, executor_.executed() == 0 ? "nothing was executed" : executed);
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
      return executor_.Flush();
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
    if (executor_.executed() == 0 && executor_.is_idle() && held_.empty() &&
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

  Streams streams_;
  text::LineReader reader_;
  ExportReader& export_;
  BatchExecutor& executor_;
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
};

}  // namespace

int RunBatch(client::Client* client, const Streams& streams, bool json, std::string_view values,
             bool progress) {
  const ValueEncoding encoding = values.empty()     ? ValueEncoding::kUnknown
                                 : values == "text" ? ValueEncoding::kText
                                 : values == "etcd" ? ValueEncoding::kEtcd
                                                    : ValueEncoding::kBase64;
  ExportReader export_reader(encoding);
  BatchExecutor executor(client, streams, json, progress, &export_reader);
  const Status status = executor.Outcome(BatchReader(streams, &export_reader, &executor).Run());
  executor.PrintSummary(status);
  return ExitCodeAfterWrite(streams, executor.failed_after_write(),
                            FinishOutput(streams, status.code()));
}

}  // namespace cairn::cli
