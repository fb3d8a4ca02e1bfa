#include "cli/data/key_verbs.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "api/answer.h"
#include "api/compaction.h"
#include "api/json/entry_json.h"
#include "base/common/limits.h"
#include "base/text/text.h"
#include "cli/render/entry_text.h"
#include "node/door/full_compaction.h"

namespace cairn::cli {
namespace {

int FinishWrite(const Invocation& verb, const Asked& asked, const client::OperationResult& result,
                const std::string& note) {
  return AfterWrite(verb.streams, result.ok(), Finish(verb, asked, result, note));
}

std::string ChangeText(const api::Entry& change) {
  return "revision " + std::to_string(change.revision) + (change.deleted() ? "  del " : "  put ") +
         EntryText(change, !change.deleted());
}

/// `before` is the replaced entry. Its key is empty if there was none; null means not requested.
void SayWatched(const Invocation& verb, const api::Entry& change, const api::Entry* before) {
  const api::Entry* const replaced = before != nullptr && !before->key.empty() ? before : nullptr;
  if (!verb.json && verb.streams.to_terminal) {
    std::string text = ChangeText(change);
    if (replaced != nullptr) {
      text.insert(text.size() - 1, ", was " + text::Quote(replaced->value, kMaxValueBytes));
    }
    *verb.streams.out << text;
    return;
  }
  text::Json json = ChangeJson(change, config::AuthorText(verb.client->cluster(), change.author));
  if (before != nullptr) {
    json["previous"] = replaced == nullptr ? text::Json(nullptr) : json::EntryJson(*replaced, true);
  }
  *verb.streams.out << text::Dump(json) << "\n";
}

void SayThatItWaits(const Invocation& verb, const std::string& why) {
  *verb.streams.err << "cairn watch: " << why << "; the watch resumes as soon as a node answers\n";
}

/// Reads the replaced entry, and prints the change without it if the read fails.
void SayWatchedWithRead(const Invocation& verb, const api::Entry& change) {
  const api::RangeCall call{.from = change.key,
                            .to = api::KeyAfter(change.key),
                            .view = api::View::kAt,
                            .revision = change.revision - 1,
                            .goes_on = true};
  client::OperationResult read =
      change.version == 1 ? client::ResultOf(Status::Ok()) : verb.client->ReadPart(call, 0);
  if (read.code == Code::kUnavailable) {
    SayThatItWaits(verb, read.message);
  }
  while (read.code == Code::kUnavailable) {
    read = verb.client->ReadPart(call, 0);
  }
  if (!read.ok()) {
    *verb.streams.err << "cairn watch: the value of " << text::Quote(change.key)
                      << " before revision " << change.revision
                      << " can't be read, and is left out: " << read.message << "\n";
  }
  read.range.entries.resize(1);
  SayWatched(verb, change, read.ok() ? read.range.entries.data() : nullptr);
}

}  // namespace

int RunPut(const Invocation& verb, const std::string& key, const std::string& value) {
  const Result<std::string> bytes = value == "-" ? ReadInput(verb, "the value") : value;
  const client::OperationResult result =
      bytes.ok() ? verb.client->Put(key, bytes.value()) : client::ResultOf(bytes.status());
  return FinishWrite(verb, {"put", key, {}}, result,
                     "decided at slot " + std::to_string(result.slot));
}

int RunGet(const Invocation& verb, const std::string& key, bool raw, NodeId stale_node) {
  client::OperationResult result = verb.json         ? verb.client->GetEntry(key, stale_node)
                                   : stale_node == 0 ? verb.client->Get(key)
                                                     : verb.client->GetStale(stale_node, key);
  Asked asked{"get", key, {}};
  if (verb.json) {
    if (result.ok()) {
      asked.value = result.value;
    }
    if (result.node != 0 && (stale_node != 0 || result.leader == 0)) {
      result.leader = verb.client->LeaderAt(result.node);  // The reply may not name the leader.
    }
    text::Json json = OperationJson(asked, result, true);
    json["entry"] = result.range.entries.empty()
                        ? text::Json(nullptr)
                        : json::EntryJson(result.range.entries.front(), false);
    *verb.streams.out << text::Dump(json) << "\n";
    return Written(verb.streams, result.code);
  }
  if (result.ok()) {
    *verb.streams.out << (raw ? result.value : ShownValue(verb.streams, result.value) + "\n");
  }
  return Finish(verb, asked, result, "");
}

int RunRange(const Invocation& verb, const api::RangeCall& range, NodeId stale_node,
             bool descending) {
  client::RangeRead read;
  text::Json last;  // Held back, because the final entry may get the field "more".
  const auto print_last = [&] {
    if (!last.is_null()) {
      *verb.streams.out << text::Dump(last) << "\n";
    }
  };
  const auto print = [&](const api::Entry& entry) {
    if (verb.json) {
      print_last();
      last = json::EntryJson(entry, !range.keys_only);
    } else {
      *verb.streams.out << EntryText(entry, !range.keys_only);
    }
  };
  const Status status = descending ? verb.client->RangeDescending(range, stale_node, print, &read)
                                   : verb.client->Range(range, stale_node, print, &read);
  const text::Json at{{"slot", read.slot}, {"revision", read.revision}};
  if (read.next && verb.json) {
    last["more"] = at;
    last["more"]["next"] = text::BytesJson(*read.next);
  }
  print_last();
  if (!status.ok()) {
    Reject(verb, "get", status);
  } else if (range.count_only && verb.json) {
    text::Json json{{"count", read.count}};
    json.update(at);
    *verb.streams.out << text::Dump(json) << "\n";
  } else if (range.count_only) {
    *verb.streams.out << read.count << "\n";
  } else if (read.next && !verb.json) {
    *verb.streams.err << "there are more keys; the next one is " << text::Quote(*read.next)
                      << "; --at " << read.revision << " continues at the same revision\n";
  }
  return Written(verb.streams, status.code());
}

int RunDel(const Invocation& verb, const std::string& key) {
  const client::OperationResult result = verb.client->Del(key);
  return FinishWrite(verb, {"del", key, {}}, result,
                     "decided at slot " + std::to_string(result.slot));
}

int RunGetAt(const Invocation& verb, const api::RangeCall& call, bool raw, NodeId stale_node) {
  api::RangeCall range = call;
  range.stale = stale_node != 0;
  client::OperationResult result = verb.client->ReadPart(range, stale_node);
  if (result.ok() && result.range.entries.empty()) {
    result.code = Code::kNotFound;
    result.message = "there was no key " + text::Quote(call.from) + " at revision " +
                     std::to_string(call.revision);
  }
  if (!result.ok()) {
    return Finish(verb, {"get", call.from, {}}, result, "");
  }
  const api::Entry& entry = result.range.entries.front();
  *verb.streams.out << (verb.json ? text::Dump(json::EntryJson(entry, true)) + "\n"
                        : raw     ? entry.value
                                  : ShownValue(verb.streams, entry.value) + "\n");
  return Written(verb.streams, Code::kOk);
}

int RunHistory(const Invocation& verb, const std::string& key, std::uint64_t limit) {
  const client::OperationResult result =
      verb.client->History(key, limit, [&verb](const api::Entry& version) {
        const std::string author = config::AuthorText(verb.client->cluster(), version.author);
        *verb.streams.out << (verb.json ? text::Dump(ChangeJson(version, author)) + "\n"
                                        : VersionText(version, author));
      });
  return result.ok() && verb.streams.console == nullptr
             ? Written(verb.streams, Code::kOk)
             : Finish(verb, {"history", key, {}}, result, "");
}

int RunCompact(const Invocation& verb, Revision first) {
  client::OperationResult result =
      verb.client->Do({Op::kCompact, {}, api::EncodeCompaction(first)});
  if (result.code == Code::kFull) {
    const client::OperationResult now = verb.client->ReadRevision("compact");
    const Code cause = now.ok() ? door::CauseOfFullCompaction(first, now.range) : Code::kFull;
    if (cause != Code::kFull) {
      result = now;
      result.code = cause;
      result.message = api::DescribeOutcome(result.code);
    }
  }
  return FinishWrite(verb, {"compact", {}, {}}, result,
                     "reads begin at revision " + std::to_string(first) + " from now on");
}

int RunWatch(const Invocation& verb, api::RangeCall range, const std::optional<Revision>& first,
             bool previous) {
  if (first) {
    range.revision = std::max(*first, Revision{1}) - 1;
  } else {
    const client::OperationResult now = verb.client->ReadRevision(range.from);
    if (!now.ok()) {
      return Finish(verb, {"watch", range.from, {}}, now, "");
    }
    range.revision = now.revision;
    range.goes_on = true;
  }
  *verb.streams.err << "watching from revision " << range.revision + 1
                    << "; press Ctrl-C to stop\n";
  range.with_previous = previous;
  ops::WatchQuery query = verb.client->WatchOf(range);
  bool reached = true;
  while (verb.streams.out->good()) {
    // After a failure, fetch one batch of events without previous values, and read those singly.
    const bool reads_each = previous && !query.previous;
    ops::Watch watch(query, client::Client::kTerms);
    const client::OperationResult result = verb.client->Drive(watch, [&] {
      for (std::size_t i = 0; i < watch.entries().size(); ++i) {
        if (reads_each) {
          SayWatchedWithRead(verb, watch.entries()[i]);
        } else {
          SayWatched(verb, watch.entries()[i], previous ? &watch.previous()[i] : nullptr);
        }
      }
      reached = query.goes_on = true;
      return verb.streams.out->flush().good() && !reads_each;
    });
    query.after = watch.position();
    if (result.ok()) {
      query.previous = previous;
    } else if (query.previous && (result.code == Code::kIntegrity || result.code == Code::kOther)) {
      query.previous = false;
    } else if (result.code != Code::kUnavailable) {
      return Finish(verb, {"watch", range.from, {}}, result, "");
    } else if (std::exchange(reached, false)) {
      SayThatItWaits(verb, result.message);
    }
  }
  return Written(verb.streams, Code::kOther);
}

}  // namespace cairn::cli
