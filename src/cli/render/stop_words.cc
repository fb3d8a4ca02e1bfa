#include "cli/render/stop_words.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "base/common/limits.h"
#include "base/text/duration.h"
#include "cli/terminal/command_line.h"

namespace cairn::cli {
namespace {

Status WrongArguments(const StopVerb& verb) {
  const std::string arguments = verb.arguments;
  return Status::Usage(arguments.empty() ? std::string(verb.name) + " takes no arguments"
                                         : "write " + std::string(verb.name) + " " + arguments);
}

/// Parses a duration or a plain number of milliseconds.
std::optional<std::uint64_t> FaultMillis(const std::string& word) {
  constexpr std::uint64_t kMost = std::numeric_limits<std::uint32_t>::max();
  const std::optional<Micros> time = text::ParseDuration(word);
  if (!time) {
    return terminal::ParseNumber(word, kMost);
  }
  return *time % 1000 == 0 && *time / 1000 <= kMost ? std::optional(*time / 1000) : std::nullopt;
}

}  // namespace

std::span<const StopVerb> StopVerbs() {
  using Kind = api::FaultCall::Kind;
  static const std::vector<StopVerb> verbs = {
      {"delay",
       "MS [PEER]",
       "delay the node's messages, to all nodes or to PEER; 0 ends the delay",
       {{"", Kind::kDelay}},
       true,
       true},
      {.name = "hold",
       .arguments = "accepted|promise|decided",
       .what = "hold back the node's messages of one kind until release",
       .kinds = {{"accepted", Kind::kHoldAccepted},
                 {"promise", Kind::kHoldPromise},
                 {"decided", Kind::kHoldDecided}},
       .word_help =
           "accepted: a follower syncs each block, but withholds its vote from the leader.\n"
           "promise: the node syncs each promise, but withholds it from the candidate.\n"
           "decided: the node hides new decisions from its peers, but still answers clients."},
      {"release", "", "send the messages that the node holds back", {{"", Kind::kRelease}}},
      {"pause", "", "freeze the node, as SIGSTOP does, until resume", {{"", Kind::kPause}}},
      {"resume", "", "let a paused node continue", {{"", Kind::kResume}}},
      {.name = "crash",
       .arguments = "before|after|off",
       .what = "crash the node just before or after its next commit; off cancels",
       .kinds = {{"before", Kind::kCrashBeforeCommit},
                 {"after", Kind::kCrashAfterCommit},
                 {"off", Kind::kCrashNever}},
       .word_help =
           "before: the node dies before it syncs its next promise or block, and loses it.\n"
           "after: the node dies once that promise or block is on disk, before it replies.\n"
           "off: cancels a crash that has not happened yet."},
      {"slowDisk",
       "MS",
       "add a delay to each commit of the node; 0 ends the delay",
       {{"", Kind::kSlowDisk}},
       true},
      {.name = "fullDisk",
       .arguments = "on|off",
       .what = "make the node treat its disk as full",
       .kinds = {{"on", Kind::kFullDisk}, {"off", Kind::kFreeDisk}},
       .word_help = "on: the node stops storing new blocks. If a majority is full, puts fail, but "
                    "reads and deletes work.\n"
                    "off: ends the fault."},
      {"wipe", "", "move the node's data aside, and restart it empty", {{"", Kind::kWipe}}},
      {"cutClients", "", "close the connections of the node's clients", {{"", Kind::kCutClients}}},
      {"breakWatches",
       "",
       "break the node's open watches, so that their clients must resume them",
       {{"", Kind::kBreakWatches}}},
  };
  return verbs;
}

const StopVerb* FindStop(const std::string& name) {
  const auto verbs = StopVerbs();
  const auto found = std::ranges::find_if(
      verbs, [&](const StopVerb& verb) { return terminal::SameWord(name, verb.name); });
  return found == verbs.end() ? nullptr : &*found;
}

Result<api::FaultCall> ParseStop(const StopVerb& verb, const std::vector<std::string>& arguments) {
  api::FaultCall call;
  if (!verb.has_ms) {
    const std::string choice = arguments.empty() ? "" : arguments.front();
    for (const auto& [name, kind] : verb.kinds) {
      if (terminal::SameWord(choice, name) && arguments.size() <= 1) {
        call.kind = kind;
        return call;
      }
    }
    return WrongArguments(verb);
  }
  const std::size_t most = verb.has_peer ? 2 : 1;
  if (arguments.empty() || arguments.size() > most) {
    return WrongArguments(verb);
  }
  const std::optional<std::uint64_t> ms = FaultMillis(arguments.front());
  if (!ms) {
    return WrongArguments(verb);
  }
  call.kind = verb.kinds.front().second;
  call.ms = static_cast<std::uint32_t>(*ms);
  if (arguments.size() == 2) {
    const Result<std::vector<NodeId>> peer = terminal::ParseNodeIds({arguments.back()});
    if (!peer.ok() || peer->size() != 1) {
      return WrongArguments(verb);
    }
    call.b = peer->front();
  }
  return call;
}

}  // namespace cairn::cli
