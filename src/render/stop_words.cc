#include "render/stop_words.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "common/limits.h"
#include "terminal/command_line.h"

namespace cairn::cli {
namespace {

Status WrongArguments(const StopVerb& verb) {
  const std::string arguments = verb.arguments;
  return Status::Usage(arguments.empty() ? std::string(verb.name) + " takes no arguments"
                                         : "write " + std::string(verb.name) + " " + arguments);
}

}  // namespace

std::span<const StopVerb> StopVerbs() {
  using Kind = api::FaultCall::Kind;
  static const std::vector<StopVerb> verbs = {
      {"delay",
       "MS [PEER]",
       "all that it says (to that node) leaves so much later; 0: at once",
       {{"", Kind::kDelay}},
       true,
       true},
      {"hold",
       "accepted|promise|decided",
       "it keeps messages of this kind back until release",
       {{"accepted", Kind::kHoldAccepted},
        {"promise", Kind::kHoldPromise},
        {"decided", Kind::kHoldDecided}}},
      {"release", "", "what it holds leaves", {{"", Kind::kRelease}}},
      {"pause", "", "it does nothing, as by SIGSTOP, until resume", {{"", Kind::kPause}}},
      {"resume", "", "it goes on", {{"", Kind::kResume}}},
      {"crash",
       "before|after|off",
       "it dies right before or after its next commit; off: it does not",
       {{"before", Kind::kCrashBeforeCommit},
        {"after", Kind::kCrashAfterCommit},
        {"off", Kind::kCrashNever}}},
      {"slowDisk",
       "MS",
       "each of its commits takes so much longer; 0: none",
       {{"", Kind::kSlowDisk}},
       true},
      {"fullDisk",
       "on|off",
       "it takes its disk for full",
       {{"on", Kind::kFullDisk}, {"off", Kind::kFreeDisk}}},
      {"wipe",
       "",
       "it moves all its data aside and starts anew, with nothing",
       {{"", Kind::kWipe}}},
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
  const auto ms =
      terminal::ParseNumber(arguments.front(), std::numeric_limits<std::uint32_t>::max());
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
