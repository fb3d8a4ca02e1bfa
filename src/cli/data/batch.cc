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
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/text/json_input.h"
#include "base/text/lines.h"
#include "base/text/mistake.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/data/export_reader.h"
#include "cli/data/transaction_input.h"
#include "cli/data/transaction_verbs.h"
#include "cli/offline/import_lines.h"
#include "cli/render/entry_text.h"
#include "cli/render/transaction_text.h"

namespace cairn::cli {
namespace {

/// Limits for one call of Client::Run.
constexpr std::size_t kMostLines = 10'000;
constexpr std::size_t kMostBytes = std::size_t{8} << 20;
/// Bounds the memory of lines that are read ahead, or held because their encoding is ambiguous.
constexpr std::size_t kMostHeldBytes = std::size_t{64} << 20;
/// The total time that the batch waits for more input before it executes its first line.
constexpr Micros kMostReadAheadWait = kSecond;
constexpr Micros kSayEvery = kSecond / 2;
constexpr char kSplitAdvice[] =
    "split a large list with jq -c '.[]', and etcdctl's output with jq -c '.kvs[]' (then pass "
    "--values etcd)";
constexpr char kUnknownLease[] =
    "this cluster does not have the key's lease, and the input lacks its duration; to store the "
    "key without expiry, remove its field \"lease\"";

/// What the batch remembers about a line while its operation runs.
struct Sent {
  std::size_t number = 0;
  std::size_t element = 0;
  bool is_delete = false;        // Deletes one key, without a transaction.
  api::LeaseId entry_lease = 0;  // The lease id in the input; 0 if the line is not an entry.
};

struct BatchLine {
  client::Operation operation;
  std::vector<std::string> keys;
  bool runs_alone = false;  // The line has a range.
  bool ends_round = false;  // An empty line follows.
  Sent sent = {};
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
  for (std::size_t at = 0; at < line.size(); at += line[at] == '\\' ? 2 : 1) {
    const char c = line[at];
    in_string = in_string != (c == '"');
    balance += in_string ? 0 : c == '{' || c == '[' ? 1 : c == '}' || c == ']' ? -1 : 0;
  }
  return balance;
}

/// `json` may span several lines; its number is that of the first line.
Status JsonMistake(text::Line json, std::size_t at, const std::string& why) {
  const std::string_view before = json.text.substr(0, at);
  const std::size_t begin = before.rfind('\n') + 1;
  json.number += static_cast<std::size_t>(std::ranges::count(before, '\n'));
  json.text = json.text.substr(begin, json.text.find('\n', begin) - begin);
  return Status::Usage(text::Mistake(json, at - begin, why));
}

Result<text::Json> ParseJson(const text::Line& line) {
  std::size_t at = 0;
  Result<text::Json> parsed = text::ParseJson(line.text, &at);
  if (parsed.ok()) {
    return parsed;
  }
  const bool is_cut =
      text::Trim(line.text.substr(at)).empty() && line.text.find('\n') == std::string_view::npos;
  return JsonMistake(line, at,
                     parsed.status().message() + (is_cut ? "; write each object on one line" : ""));
}

/// `json` is an operation or a transaction.
Result<api::Transaction> TransactionOfJson(text::Json json) {
  if (!json.contains("then") && !json.contains("else")) {
    json = {{"then", text::Json::array({std::move(json)})}};
  }
  return json::ReadTransaction(json);
}

/// Returns a plain put, get or del if that is equivalent to the transaction, otherwise a kTxn.
client::Operation OperationOf(const api::Transaction& transaction) {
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

void AddKeys(const api::Transaction& transaction, BatchLine* line) {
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
      if (const auto* const within = std::get_if<api::Transaction>(&operation)) {
        AddKeys(*within, line);
      } else {
        add(put != nullptr   ? api::KeySpan{put->key, {}}
            : get != nullptr ? get->keys
                             : std::get<api::TxnDelete>(operation).keys);
      }
    }
  }
}

BatchLine LineOf(const api::Transaction& transaction) {
  BatchLine line{OperationOf(transaction), {}};
  line.sent.is_delete = line.operation.write != Op::kTxn &&
                        std::holds_alternative<api::TxnDelete>(transaction.then.front());
  AddKeys(transaction, &line);
  return line;
}

class BatchRun {
 public:
  BatchRun(client::Client* client, const Streams& streams, bool json, bool progress, ValueForm form)
      : client_(client), streams_(streams), json_(json), progress_(progress), export_(form) {}

  Status Run() {
    while (!reader_.ended()) {
      const Result<std::string> read = streams_.read_some(kMostBytes);
      CAIRN_RETURN_IF_ERROR(read.status());
      reader_.Add(read.value());
      while (const std::optional<text::Line> line = reader_.Next()) {
        CAIRN_RETURN_IF_ERROR(Take(*line));
      }
      // The next line may come much later.
      CAIRN_RETURN_IF_ERROR(ReadsOn() ? Status::Ok() : Execute());
      streams_.out->flush();
    }
    if (const Status& error = reader_.error(); !error.ok()) {
      return EndAt(reader_.is_too_long() ? text::WithClause(error, kSplitAdvice) : error);
    }
    if (key_map_) {
      const text::Line line{"{", document_line_};
      const Status listed = export_.ListKeyMap(&*key_map_);
      CAIRN_RETURN_IF_ERROR(listed.ok() ? TakeParsed(line, *std::move(key_map_))
                                        : EndAt(Wrong(line, listed)));
    }
    const Status ended = !document_.empty() ? ParseJson({document_, document_line_}).status()
                         : refused_         ? Refusal()
                                            : export_.CheckComplete();
    return ended.ok() ? Execute() : EndAt(ended);
  }

  /// Returns the status of the whole batch, given the status that Run returned.
  [[nodiscard]] Status Outcome(const Status& run) const { return run.ok() ? first_existing_ : run; }

  [[nodiscard]] bool failed_after_write() const { return failed_after_write_; }

  void Say(const Status& status) const {
    if (progress_) {
      *streams_.err << "\r\x1b[K";
    }
    for (const std::string& warning : export_.warnings()) {
      *streams_.err << "cairn batch: warning: " << warning << "\n";
    }
    const Micros took = std::max<Micros>(system::MonotonicNow() - began_, 1);
    if (json_) {
      text::Json json{{"op", "batch"},
                      {"ok", status.ok()},
                      {"executed", done_},
                      {"not_found", not_found_},
                      {"condition_failed", condition_failed_},
                      {"key_exists", key_exists_},
                      {"deleted", deleted_},
                      {"lease_ended", lease_ended_}};
      if (!status.ok()) {
        json["message"] = status.message();
      }
      *streams_.out << text::Dump(json) << "\n";
      return;
    }
    *streams_.err << (status.ok() ? "" : "cairn batch: " + status.message() + "\n")
                  << text::Plural(done_, "line") << " executed in " << text::SecondsText(took)
                  << (deleted_ > 0 ? ", " + text::Plural(deleted_, "key") + " deleted" : "")
                  << (not_found_ > 0 ? ", " + text::CountText(not_found_) + " without a key" : "")
                  << (condition_failed_ > 0
                          ? ", " + text::CountText(condition_failed_) + " whose condition failed"
                          : "")
                  << (key_exists_ > 0
                          ? ", " + text::CountText(key_exists_) + " refused for an existing key"
                          : "")
                  << (lease_ended_ > 0 ? ", " + text::CountText(lease_ended_) + " with a new lease"
                                       : "")
                  << "\n";
  }

 private:
  /// Returns true if the batch should read more before it executes its first line, so that rejected
  /// input stores nothing. A pipe may never end, so the wait is bounded.
  bool ReadsOn() {
    if (has_begun_ || held_.empty() || reader_.ended()) {
      return !has_begun_;
    }
    const Micros began = system::MonotonicNow();
    const bool has_input = streams_.await_input(wait_left_);
    wait_left_ -= std::min(wait_left_, system::MonotonicNow() - began);
    return has_input;
  }

  /// Queues the held lines, unless one of their entries is rejected.
  Status Release() {
    if (refused_) {
      return Status::Ok();
    }
    has_begun_ = true;
    Status status;
    for (; status.ok() && !held_.empty(); held_.pop_front()) {
      status = Enqueue(std::move(held_.front()));
    }
    held_bytes_ = 0;
    return status;
  }

  Status Execute() {
    const Status released = Release();
    return released.ok() ? Flush() : released;
  }

  /// Executes the lines before an invalid line, and returns the error to report.
  Status EndAt(const Status& wrong) {
    const Status before = Execute();
    const std::string executed =
        "the lines before " +
        (held_.empty() ? "it" : "line " + std::to_string(held_.front().sent.number)) +
        " were executed";
    return !before.ok() ? before
                        : text::WithClause(wrong, done_ == 0 ? "nothing was executed" : executed);
  }

  [[nodiscard]] Status Refusal() const {
    return Status::Usage(BatchPosition(refused_->number, refused_->element) + ": " +
                         export_.refusal());
  }

  /// Adds the position to an error in a whole line, or in the current element of its list.
  [[nodiscard]] Status Wrong(const text::Line& line, const Status& why) const {
    return element_ == 0
               ? JsonMistake(line, line.text.find_first_not_of(" \t"), why.message())
               : Status::Usage(BatchPosition(line.number, element_) + ": " + why.message());
  }

  /// Collects indented JSON until its brackets are closed.
  Status TakeDocumentLine(const text::Line& given) {
    if (document_.empty()) {
      document_line_ = given.number;
    }
    document_.append(given.text).push_back('\n');
    if (document_.size() > text::kMaxLineBytes) {
      return EndAt(Status::Usage(BatchPosition(document_line_, 0) + ": this JSON is larger than " +
                                 std::to_string(text::kMaxLineBytes >> 20) + " MiB; " +
                                 kSplitAdvice));
    }
    open_brackets_ += BracketBalance(given.text);
    return open_brackets_ > 0 ? Status::Ok()
                              : TakeJson({std::exchange(document_, {}), document_line_});
  }

  Status Take(const text::Line& given) {
    if (key_map_ && !text::IsComment(given.text) && !text::Trim(given.text).empty()) {
      return EndAt(Status::Usage(BatchPosition(document_line_, 0) +
                                 ": this is no operation, and an object of keys and values must be "
                                 "the whole input; merge several with jq -s add"));
    }
    if (const std::string_view trimmed = text::Trim(given.text);
        !document_.empty() || trimmed == "{" || trimmed.starts_with('[')) {
      return TakeDocumentLine(given);
    }
    if (text::IsComment(given.text)) {
      return Status::Ok();
    }
    if (text::Trim(given.text).empty()) {
      if (!held_.empty()) {
        held_.back().ends_round = true;
      }
      return Flush();
    }
    if (text::Trim(given.text).starts_with('{')) {
      return TakeJson(given);
    }
    Result<api::TxnOperation> operation = ParseOperation(given);
    if (!operation.ok()) {
      return EndAt(operation.status());
    }
    api::Transaction transaction;
    transaction.then.push_back(std::move(operation).value());
    return Admit(given, std::move(transaction), false);
  }

  Status TakeJson(const text::Line& given) {
    Result<text::Json> parsed = ParseJson(given);
    if (!parsed.ok()) {
      return EndAt(parsed.status());
    }
    if (done_ == 0 && sent_.empty() && held_.empty() && ExportReader::IsKeyMap(parsed.value())) {
      key_map_ = std::move(parsed).value();
      document_line_ = given.number;
      return Status::Ok();
    }
    return TakeParsed(given, std::move(parsed).value());
  }

  Status TakeParsed(const text::Line& given, text::Json json) {
    Status status = export_.Unwrap(&json);
    if (!status.ok() || !json.is_array()) {
      return status.ok() ? TakeObject(given, std::move(json)) : EndAt(Wrong(given, status));
    }
    while (status.ok() && element_ < json.size()) {
      status = TakeObject(given, std::move(json[element_++]));
    }
    element_ = 0;
    return status;
  }

  Status TakeObject(const text::Line& given, text::Json json) {
    const Result<ExportReader::Kind> kind = export_.Translate(&json);
    if (kind.ok() && kind.value() == ExportReader::Kind::kSkipped) {
      reader_.SetLimit(offline::ImportLines::kLineBytes);  // An export can have longer lines.
      return Status::Ok();
    }
    Result<api::Transaction> transaction =
        kind.ok() ? TransactionOfJson(std::move(json)) : kind.status();
    return transaction.ok() ? Admit(given, std::move(transaction).value(),
                                    kind.value() == ExportReader::Kind::kKey)
                            : EndAt(Wrong(given, transaction.status()));
  }

  /// Queues the line, or holds it back while the batch reads ahead or entries are rejected.
  Status Admit(const text::Line& given, api::Transaction transaction, bool is_entry) {
    if (const Status valid = api::CheckTransaction(transaction); !valid.ok()) {
      return EndAt(Wrong(given, valid));
    }
    const api::LeaseId lease = is_entry ? std::get<api::TxnPut>(transaction.then[0]).lease : 0;
    if (const api::LeaseGrant* const grant = export_.FindLease(lease)) {
      std::get<api::TxnPut>(transaction.then[0]).lease = grant->id;
    }
    BatchLine line = LineOf(transaction);
    line.sent = {given.number, element_, line.sent.is_delete, lease};
    held_bytes_ += sizeof line + line.operation.key.size() + line.operation.value.size();
    refused_ =
        export_.refusal() == nullptr ? std::nullopt : std::optional(refused_.value_or(line.sent));
    held_.push_back(std::move(line));
    if (held_bytes_ > kMostHeldBytes && refused_) {
      return EndAt(Refusal());
    }
    return has_begun_ || held_bytes_ > kMostHeldBytes ? Release() : Status::Ok();
  }

  Status Enqueue(BatchLine line) {
    const bool conflicts =
        line.runs_alone || std::ranges::any_of(line.keys, [this](const std::string& key) {
          return keys_.contains(key);
        });
    if (conflicts || operations_.size() == kMostLines || bytes_ >= kMostBytes) {
      CAIRN_RETURN_IF_ERROR(Flush());
    }
    sent_.push_back(line.sent);
    bytes_ += line.operation.key.size() + line.operation.value.size();
    keys_.insert(line.keys.begin(), line.keys.end());
    operations_.push_back(std::move(line.operation));
    return line.runs_alone || line.ends_round ? Flush() : Status::Ok();
  }

  /// Repeats each put whose exported lease does not exist, with a new lease of the same duration.
  Status RetryWithNewLeases(const std::vector<client::Operation>& operations,
                            const std::vector<Sent>& sent,
                            std::vector<client::OperationResult>* results) {
    std::vector<client::Operation> grants;
    std::vector<client::Operation> puts;
    std::vector<std::size_t> indexes;  // The position of each put in `results`.
    for (std::size_t i = 0; i < sent.size(); ++i) {
      api::LeaseGrant* const grant = export_.FindLease(sent[i].entry_lease);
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
      puts.push_back(OperationOf(put));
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
      lease_ended_ += result.ok() ? 1 : 0;
      (*results)[*index++] = std::move(result);
    }
    return Status::Ok();
  }

  /// Executes the queued lines.
  Status Flush() {
    const std::vector<client::Operation> operations = std::exchange(operations_, {});
    const std::vector<Sent> sent = std::exchange(sent_, {});
    std::vector<client::OperationResult> results = client_->Run(operations);
    keys_.clear();
    bytes_ = 0;
    // The lines ran concurrently, so the lines after a failed line are counted too.
    Status failure = RetryWithNewLeases(operations, sent, &results);
    for (std::size_t i = 0; i < results.size(); ++i) {
      client::OperationResult& result = results[i];
      const auto position = [&] { return BatchPosition(sent[i].number, sent[i].element); };
      if (result.code == Code::kNoLease && sent[i].entry_lease != 0 &&
          export_.FindLease(sent[i].entry_lease) == nullptr) {
        result.message = kUnknownLease;
      }
      const bool can_lack_its_key = operations[i].write != Op::kTxn;
      if (!result.ok() && result.code != Code::kConditionFailed &&
          !(can_lack_its_key && result.code == Code::kNotFound)) {
        // A repeated batch finds the keys that its first run created, and must continue past them.
        const bool exists = result.reason == Reason::kKeyExists;
        key_exists_ += exists ? 1 : 0;
        if (Status& first = exists ? first_existing_ : failure; first.ok()) {
          first = {
              result.code,
              position() +
                  (exists ? ": the key already exists, and this client may only create it"
                          : ": " + result.message + "; lines after it may have been executed")};
        }
        continue;
      }
      ++done_;
      deleted_ += sent[i].is_delete && result.ok() ? 1 : 0;
      not_found_ += result.code == Code::kNotFound ? 1 : 0;
      condition_failed_ += result.code == Code::kConditionFailed ? 1 : 0;
      if (operations[i].write == Op::kTxn) {
        const TxnOutcome outcome = ShowTransaction(operations[i], result);
        if (failure.ok() && !outcome.missing.ok()) {
          failure = Status::Other(position() + " was executed, but " + outcome.missing.message());
          failed_after_write_ = outcome.wrote;
        }
      } else if (!operations[i].write && result.ok()) {
        Show({.key = operations[i].key, .value = result.value});
      }
    }
    if (const Micros now = system::MonotonicNow(); progress_ && now >= said_ + kSayEvery) {
      said_ = now;
      *streams_.err << "\r\x1b[K" << text::CountText(done_) << " lines" << std::flush;
    }
    return failure;
  }

  /// Prints the entries that the transaction read, and counts the keys that it deleted.
  TxnOutcome ShowTransaction(const client::Operation& operation,
                             const client::OperationResult& result) {
    const api::Transaction transaction = api::DecodeTransaction(operation.value).value();
    TxnOutcome outcome = CompleteOutcome(client_, transaction, result);
    VisitParts(transaction, outcome.returned, [this](const auto& one, const auto& part) {
      deleted_ += std::holds_alternative<api::TxnDelete>(one) ? part.count : 0;
      Show(one, part);
    });
    return outcome;
  }
  void Show(const api::TxnOperation& operation, const api::TxnPart& part) const {
    const auto* const get = std::get_if<api::TxnGet>(&operation);
    if (!json_) {
      *streams_.out << PartText(operation, part);
    } else if (get != nullptr && get->count_only) {
      *streams_.out << text::Dump({{"count", part.count}, {"more", part.more}}) << "\n";
    } else if (get != nullptr && get->keys_only) {
      for (const api::Entry& entry : part.entries) {
        *streams_.out << text::Dump({{"key", text::BytesJson(entry.key)}}) << "\n";
      }
    } else {
      std::ranges::for_each(part.entries, [this](const api::Entry& entry) { Show(entry); });
    }
  }
  void Show(const api::Entry& entry) const {
    *streams_.out << (json_ ? text::Dump({{"key", text::BytesJson(entry.key)},
                                          {"value", text::BytesJson(entry.value)}}) +
                                  "\n"
                            : EntryText(entry, true));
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
  std::optional<Sent> refused_;  // The entry at which export_.rejection() began.
  bool has_begun_ = false;       // See ShouldReadAhead.
  Micros wait_left_ = kMostReadAheadWait;
  std::vector<client::Operation> operations_;
  std::vector<Sent> sent_;      // Parallel to operations_.
  std::set<std::string> keys_;  // The keys that operations_ touch.
  std::size_t bytes_ = 0;
  std::uint64_t done_ = 0;
  std::uint64_t deleted_ = 0;  // Counts keys, not lines.
  std::uint64_t not_found_ = 0;
  std::uint64_t condition_failed_ = 0;
  std::uint64_t lease_ended_ = 0;  // Keys that got a new lease.
  std::uint64_t key_exists_ = 0;
  Status first_existing_;            // The error of the first line counted in key_exists_.
  bool failed_after_write_ = false;  // The failed line wrote, but its output is incomplete.
  Micros began_ = system::MonotonicNow();
  Micros said_ = began_;
};

}  // namespace

int RunBatch(client::Client* client, const Streams& streams, bool json, std::string_view values,
             bool progress) {
  const ValueForm form = values.empty()     ? ValueForm::kUnknown
                         : values == "text" ? ValueForm::kText
                         : values == "etcd" ? ValueForm::kEtcd
                                            : ValueForm::kBase64;
  BatchRun run(client, streams, json, progress, form);
  const Status status = run.Outcome(run.Run());
  run.Say(status);
  return AfterWrite(streams, run.failed_after_write(), Written(streams, status.code()));
}

}  // namespace cairn::cli
