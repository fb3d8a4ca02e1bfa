#include "cli/data/key_handlers.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "api/answer.h"
#include "api/compaction.h"
#include "api/json/entry_json.h"
#include "base/common/limits.h"
#include "base/text/text.h"
#include "cli/render/entry_text.h"
#include "node/ports/full_compaction.h"

namespace cairn::cli {
namespace {

int ReportWriteResult(const Invocation& command, const Asked& request,
                      const client::OperationResult& result, const std::string& note) {
  return ExitCodeAfterWrite(command.streams, result.ok(),
                            ReportResult(command, request, result, note));
}

std::string ChangeText(const api::Entry& change) {
  return "revision " + std::to_string(change.revision) + (change.deleted() ? "  del " : "  put ") +
         EntryText(change, !change.deleted());
}

/// `before` is the replaced entry. Its key is empty if there was none; null means not requested.
void PrintWatchEvent(const Invocation& command, const api::Entry& change,
                     const api::Entry* before) {
  const api::Entry* const replaced = before != nullptr && !before->key.empty() ? before : nullptr;
  if (!command.json && command.streams.to_terminal) {
    std::string text = ChangeText(change);
    if (replaced != nullptr) {
      text.insert(text.size() - 1, ", was " + text::Quote(replaced->value, kMaxValueBytes));
    }
    *command.streams.out << text;
    return;
  }
  text::Json json =
      ChangeJson(change, config::AuthorText(command.client->cluster(), change.author));
  if (before != nullptr) {
    json["previous"] = replaced == nullptr ? text::Json(nullptr) : json::EntryJson(*replaced, true);
  }
  *command.streams.out << text::Dump(json) << "\n";
}

void PrintWatchInterrupted(const Invocation& command, const std::string& reason) {
  *command.streams.err << "cairn watch: " << reason
                       << "; the watch resumes as soon as a node answers\n";
}

/// Reads the replaced entry, and prints the change without it if the read fails.
void ReadPreviousAndPrintEvent(const Invocation& command, const api::Entry& change) {
  const api::RangeCall call{.from = change.key,
                            .to = api::KeyAfter(change.key),
                            .view = api::View::kAt,
                            .revision = change.revision - 1,
                            .is_continuation = true};
  client::OperationResult read = change.version == 1 ? client::ToOperationResult(Status::Ok())
                                                     : command.client->ReadPart(call, 0);
  if (read.code == Code::kUnavailable) {
    PrintWatchInterrupted(command, read.message);
  }
  while (read.code == Code::kUnavailable) {
    read = command.client->ReadPart(call, 0);
  }
  if (!read.ok()) {
    *command.streams.err << "cairn watch: the value of " << text::Quote(change.key)
                         << " before revision " << change.revision
                         << " can't be read, and is left out: " << read.message << "\n";
  }
  read.range.entries.resize(1);
  PrintWatchEvent(command, change, read.ok() ? read.range.entries.data() : nullptr);
}

}  // namespace

int RunPut(const Invocation& command, const std::string& key, const std::string& value) {
  const Result<std::string> bytes = value == "-" ? ReadInput(command, "the value") : value;
  const client::OperationResult result = bytes.ok() ? command.client->Put(key, bytes.value())
                                                    : client::ToOperationResult(bytes.status());
  return ReportWriteResult(command, {"put", key, {}}, result,
                           "decided at slot " + std::to_string(result.slot));
}

int RunGet(const Invocation& command, const std::string& key, bool raw, NodeId stale_node) {
  client::OperationResult result = command.json      ? command.client->GetEntry(key, stale_node)
                                   : stale_node == 0 ? command.client->Get(key)
                                                     : command.client->GetStale(stale_node, key);
  Asked request{"get", key, {}};
  if (command.json) {
    if (result.ok()) {
      request.value = result.value;
    }
    if (result.node != 0 && (stale_node != 0 || result.leader == 0)) {
      result.leader = command.client->LeaderAt(result.node);  // The reply may not name the leader.
    }
    text::Json json = OperationJson(request, result, true);
    json["entry"] = result.range.entries.empty()
                        ? text::Json(nullptr)
                        : json::EntryJson(result.range.entries.front(), false);
    *command.streams.out << text::Dump(json) << "\n";
    return FinishOutput(command.streams, result.code);
  }
  if (result.ok()) {
    *command.streams.out << (raw ? result.value
                                 : FormatValueForOutput(command.streams, result.value) + "\n");
  }
  return ReportResult(command, request, result, "");
}

int RunRange(const Invocation& command, const api::RangeCall& range, NodeId stale_node,
             bool descending) {
  client::RangeRead read;
  text::Json last;  // Held back, because the final entry may get the field "more".
  const auto print_last = [&] {
    if (!last.is_null()) {
      *command.streams.out << text::Dump(last) << "\n";
    }
  };
  const auto print = [&](const api::Entry& entry) {
    if (command.json) {
      print_last();
      last = json::EntryJson(entry, !range.keys_only);
    } else {
      *command.streams.out << EntryText(entry, !range.keys_only);
    }
  };
  const Status status = descending
                            ? command.client->RangeDescending(range, stale_node, print, &read)
                            : command.client->Range(range, stale_node, print, &read);
  const text::Json at{{"slot", read.slot}, {"revision", read.revision}};
  if (read.next && command.json) {
    last["more"] = at;
    last["more"]["next"] = text::BytesToJson(*read.next);
  }
  print_last();
  if (!status.ok()) {
    Reject(command, "get", status);
  } else if (range.count_only && command.json) {
    text::Json json{{"count", read.count}};
    json.update(at);
    *command.streams.out << text::Dump(json) << "\n";
  } else if (range.count_only) {
    *command.streams.out << read.count << "\n";
  } else if (read.next && !command.json) {
    *command.streams.err << "there are more keys; the next one is " << text::Quote(*read.next)
                         << "; --at " << read.revision << " continues at the same revision\n";
  }
  return FinishOutput(command.streams, status.code());
}

int RunDel(const Invocation& command, const std::string& key) {
  const client::OperationResult result = command.client->Del(key);
  return ReportWriteResult(command, {"del", key, {}}, result,
                           "decided at slot " + std::to_string(result.slot));
}

int RunGetAt(const Invocation& command, const api::RangeCall& call, bool raw, NodeId stale_node) {
  api::RangeCall range = call;
  range.stale = stale_node != 0;
  client::OperationResult result = command.client->ReadPart(range, stale_node);
  if (result.ok() && result.range.entries.empty()) {
    result.code = Code::kNotFound;
    result.message = "there was no key " + text::Quote(call.from) + " at revision " +
                     std::to_string(call.revision);
  }
  if (!result.ok()) {
    return ReportResult(command, {"get", call.from, {}}, result, "");
  }
  const api::Entry& entry = result.range.entries.front();
  *command.streams.out << (command.json ? text::Dump(json::EntryJson(entry, true)) + "\n"
                           : raw        ? entry.value
                                 : FormatValueForOutput(command.streams, entry.value) + "\n");
  return FinishOutput(command.streams, Code::kOk);
}

int RunHistory(const Invocation& command, const std::string& key, std::uint64_t limit) {
  const client::OperationResult result =
      command.client->History(key, limit, [&command](const api::Entry& version) {
        const std::string author = config::AuthorText(command.client->cluster(), version.author);
        *command.streams.out << (command.json ? text::Dump(ChangeJson(version, author)) + "\n"
                                              : VersionText(version, author));
      });
  return result.ok() && command.streams.console_client == nullptr
             ? FinishOutput(command.streams, Code::kOk)
             : ReportResult(command, {"history", key, {}}, result, "");
}

int RunCompact(const Invocation& command, Revision first) {
  client::OperationResult result =
      command.client->Do({Op::kCompact, {}, api::EncodeCompaction(first)});
  if (result.code == Code::kFull) {
    const client::OperationResult current = command.client->ReadRevision("compact");
    const Code cause =
        current.ok() ? ports::CauseOfFullCompaction(first, current.range) : Code::kFull;
    if (cause != Code::kFull) {
      result = current;
      result.code = cause;
      result.message = api::DescribeOutcome(result.code);
    }
  }
  return ReportWriteResult(command, {"compact", {}, {}}, result,
                           "reads begin at revision " + std::to_string(first) + " from now on");
}

int RunWatch(const Invocation& command, api::RangeCall range, const std::optional<Revision>& first,
             bool previous) {
  if (first) {
    range.revision = std::max(*first, Revision{1}) - 1;
  } else {
    const client::OperationResult current = command.client->ReadRevision(range.from);
    if (!current.ok()) {
      return ReportResult(command, {"watch", range.from, {}}, current, "");
    }
    range.revision = current.revision;
    range.is_continuation = true;
  }
  *command.streams.err << "watching from revision " << range.revision + 1
                       << "; press Ctrl-C to stop\n";
  range.with_previous = previous;
  ops::WatchQuery query = command.client->WatchOf(range);
  bool connected = true;
  while (command.streams.out->good()) {
    // After a failure, fetch one batch of events without previous values, and read those singly.
    const bool reads_previous = previous && !query.previous;
    ops::Watch watch(query, client::Client::kTerms);
    const client::OperationResult result = command.client->Drive(watch, [&] {
      for (std::size_t i = 0; i < watch.entries().size(); ++i) {
        if (reads_previous) {
          ReadPreviousAndPrintEvent(command, watch.entries()[i]);
        } else {
          PrintWatchEvent(command, watch.entries()[i], previous ? &watch.previous()[i] : nullptr);
        }
      }
      connected = query.is_continuation = true;
      return command.streams.out->flush().good() && !reads_previous;
    });
    query.after = watch.position();
    if (result.ok()) {
      query.previous = previous;
    } else if (query.previous && (result.code == Code::kIntegrity || result.code == Code::kOther)) {
      query.previous = false;
    } else if (result.code != Code::kUnavailable) {
      return ReportResult(command, {"watch", range.from, {}}, result, "");
    } else if (std::exchange(connected, false)) {
      PrintWatchInterrupted(command, result.message);
    }
  }
  return FinishOutput(command.streams, Code::kOther);
}

}  // namespace cairn::cli
