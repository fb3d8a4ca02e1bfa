#include "cli/render/fault_syntax.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "base/common/limits.h"
#include "base/text/duration.h"
#include "base/text/number.h"
#include "cli/terminal/command_line.h"

namespace cairn::cli {
namespace {

Status FaultUsageError(const FaultCommand& command) {
  const std::string arguments = command.arguments;
  return Status::Usage(arguments.empty() ? std::string(command.name) + " takes no arguments"
                                         : "write " + std::string(command.name) + " " + arguments);
}

/// Parses a duration or a plain number of milliseconds.
std::optional<std::uint64_t> ParseFaultMillis(const std::string& argument) {
  constexpr std::uint64_t kMaxMillis = std::numeric_limits<std::uint32_t>::max();
  const std::optional<Micros> time = text::ParseDuration(argument);
  if (!time) {
    return text::ParseNumber(argument, kMaxMillis);
  }
  return *time % 1000 == 0 && *time / 1000 <= kMaxMillis ? std::optional(*time / 1000)
                                                         : std::nullopt;
}

}  // namespace

std::span<const FaultCommand> AllFaultCommands() {
  using Kind = api::FaultCall::Kind;
  static const std::vector<FaultCommand> commands = {
      {"delay",
       "MS [PEER]",
       "delay the node's messages, to all nodes or to PEER; 0 ends the delay",
       {{"", Kind::kDelay}},
       true,
       true},
      {.name = "hold",
       .arguments = "accepted|promise|decided",
       .description = "hold back the node's messages of one kind until release",
       .kinds = {{"accepted", Kind::kHoldAccepted},
                 {"promise", Kind::kHoldPromise},
                 {"decided", Kind::kHoldDecided}},
       .choice_help =
           "accepted: a follower syncs each block, but withholds its vote from the leader.\n"
           "promise: the node syncs each promise, but withholds it from the candidate.\n"
           "decided: the node hides new decisions from its peers, but still answers clients."},
      {"release", "", "send the messages that the node holds back", {{"", Kind::kRelease}}},
      {"pause", "", "freeze the node, as SIGSTOP does, until resume", {{"", Kind::kPause}}},
      {"resume", "", "let a paused node continue", {{"", Kind::kResume}}},
      {.name = "crash",
       .arguments = "before|after|off",
       .description = "crash the node just before or after its next commit; off cancels",
       .kinds = {{"before", Kind::kCrashBeforeCommit},
                 {"after", Kind::kCrashAfterCommit},
                 {"off", Kind::kCrashNever}},
       .choice_help =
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
       .description = "make the node treat its disk as full",
       .kinds = {{"on", Kind::kFullDisk}, {"off", Kind::kFreeDisk}},
       .choice_help =
           "on: the node stops storing new blocks. If a majority is full, puts fail, but "
           "reads and deletes work.\n"
           "off: ends the fault."},
      {.name = "fakeSync",
       .arguments = "on|off",
       .description = "make the node's disk only pretend to sync",
       .kinds = {{"on", Kind::kFakeSync}, {"off", Kind::kRealSync}},
       .choice_help =
           "on: lets `cairn dev power-off` discard writes that the node has acknowledged.\n"
           "off: ends the fault; `power-off` then keeps what the node has written so far."},
      {"wipe", "", "move the node's data aside, and restart it empty", {{"", Kind::kWipe}}},
      {"cutClients", "", "close the connections of the node's clients", {{"", Kind::kCutClients}}},
      {"breakWatches",
       "",
       "break the node's open watches, so that their clients must resume them",
       {{"", Kind::kBreakWatches}}},
  };
  return commands;
}

const FaultCommand* FindFaultCommand(const std::string& name) {
  const auto commands = AllFaultCommands();
  const auto found = std::ranges::find_if(commands, [&](const FaultCommand& command) {
    return terminal::EqualsIgnoreCase(name, command.name);
  });
  return found == commands.end() ? nullptr : &*found;
}

Result<api::FaultCall> ParseFaultCommand(const FaultCommand& command,
                                         const std::vector<std::string>& arguments) {
  api::FaultCall call;
  if (!command.has_ms) {
    const std::string choice = arguments.empty() ? "" : arguments.front();
    for (const auto& [name, kind] : command.kinds) {
      if (terminal::EqualsIgnoreCase(choice, name) && arguments.size() <= 1) {
        call.kind = kind;
        return call;
      }
    }
    return FaultUsageError(command);
  }
  const std::size_t max_arguments = command.has_peer ? 2 : 1;
  if (arguments.empty() || arguments.size() > max_arguments) {
    return FaultUsageError(command);
  }
  const std::optional<std::uint64_t> ms = ParseFaultMillis(arguments.front());
  if (!ms) {
    return FaultUsageError(command);
  }
  call.kind = command.kinds.front().second;
  call.ms = static_cast<std::uint32_t>(*ms);
  if (arguments.size() == 2) {
    const Result<std::vector<NodeId>> peer = terminal::ParseNodeIds({arguments.back()});
    if (!peer.ok() || peer->size() != 1) {
      return FaultUsageError(command);
    }
    call.b = peer->front();
  }
  return call;
}

}  // namespace cairn::cli
