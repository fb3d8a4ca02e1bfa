// The verbs that read the past: get --at, history, watch.

#include <algorithm>
#include <ostream>
#include <utility>

#include "api/compaction.h"
#include "cli/verbs.h"
#include "common/limits.h"
#include "json/entry_json.h"
#include "render/entry_text.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

std::string ChangeText(const api::Entry& change) {
  return "revision " + std::to_string(change.revision) + (change.deleted() ? "  del " : "  put ") +
         EntryText(change, !change.deleted());
}

void SayThatItWaits(std::ostream& err, const std::string& why) {
  err << "cairn watch: " << why << "; it goes on as soon as a node answers\n";
}

}  // namespace

int Verbs::GetAt(const api::RangeCall& call, bool raw, NodeId stale_node) {
  api::RangeCall range = call;
  range.stale = stale_node != 0;
  client::OperationResult result = client_->ReadPart(range, stale_node);
  if (result.ok() && result.range.entries.empty()) {
    result.code = Code::kNotFound;
    result.message = "there was no key " + text::Quote(call.from) + " at revision " +
                     std::to_string(call.revision);
  }
  if (!result.ok()) {
    return Finish({"get", call.from, {}}, result, "");
  }
  const api::Entry& entry = result.range.entries.front();
  *streams_.out << (json_ ? text::Dump(json::EntryJson(entry, true)) + "\n"
                    : raw ? entry.value
                          : ShownValue(streams_, entry.value) + "\n");
  return Written(streams_, Code::kOk);
}

int Verbs::History(const std::string& key, std::uint64_t limit) {
  const client::OperationResult result =
      client_->History(key, limit, [this](const api::Entry& version) {
        const std::string author = config::AuthorText(client_->cluster(), version.author);
        *streams_.out << (json_ ? text::Dump(ChangeJson(version, author)) + "\n"
                                : VersionText(version, author));
      });
  return result.ok() ? Written(streams_, Code::kOk) : Finish({"history", key, {}}, result, "");
}

int Verbs::Compact(Revision first) {
  return Finish({"compact", {}, {}}, client_->Do({Op::kCompact, {}, api::EncodeCompaction(first)}),
                "reads begin at revision " + std::to_string(first) + " from now on");
}

std::optional<api::RangePart> Verbs::Before(const api::Entry& change) {
  client::OperationResult result = client_->ReadBefore(change);
  if (result.code == Code::kUnavailable) {
    SayThatItWaits(*streams_.err, result.message);
  }
  while (result.code == Code::kUnavailable) {
    result = client_->ReadBefore(change);
  }
  return result.ok() ? std::optional(result.range) : std::nullopt;
}

void Verbs::SayWatched(const api::Entry& change, bool previous) {
  const std::optional<api::RangePart> before = previous ? Before(change) : std::nullopt;
  const api::Entry* const replaced =
      before && !before->entries.empty() ? &before->entries.front() : nullptr;
  if (!json_ && streams_.to_terminal) {
    std::string text = ChangeText(change);
    if (replaced != nullptr) {
      text.insert(text.size() - 1, ", was " + text::Quote(replaced->value, kMaxValueBytes));
    }
    *streams_.out << text;
    return;
  }
  text::Json json = ChangeJson(change, config::AuthorText(client_->cluster(), change.author));
  if (before) {
    json["previous"] = replaced == nullptr ? text::Json(nullptr) : json::EntryJson(*replaced, true);
  }
  *streams_.out << text::Dump(json) << "\n";
}

int Verbs::Watch(api::RangeCall range, const std::optional<Revision>& first, bool previous) {
  if (first) {
    range.revision = std::max(*first, Revision{1}) - 1;
  } else {
    const client::OperationResult now = client_->ReadRevision(range.from);
    if (!now.ok()) {
      return Finish({"watch", range.from, {}}, now, "");
    }
    range.revision = now.revision;
    range.goes_on = true;
  }
  *streams_.err << "watches from revision " << range.revision + 1 << " on; Ctrl-C ends it\n";
  range.reads_previous = previous;
  bool reached = true;
  while (streams_.out->good()) {
    const client::OperationResult result = client_->NextChanges(&range);
    if (result.ok()) {
      for (const api::Entry& change : result.range.entries) {
        SayWatched(change, previous);
      }
      streams_.out->flush();
    } else if (result.code != Code::kUnavailable) {
      return Finish({"watch", range.from, {}}, result, "");
    } else if (reached) {
      SayThatItWaits(*streams_.err, result.message);
    }
    reached = result.ok();
  }
  return Written(streams_, Code::kOther);
}

}  // namespace cairn::cli
