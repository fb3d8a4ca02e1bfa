#include "cli/server/server_console.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <string_view>
#include <utility>

#include "base/common/limits.h"
#include "base/text/input_error.h"
#include "base/text/nearest.h"
#include "base/text/number.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/render/render.h"

namespace cairn::cli {
namespace {

// Pages are small, so that the event loop is never blocked for long.
constexpr std::size_t kBlocksPerPage = 64;
constexpr std::size_t kPageBytes = std::size_t{256} << 10;
constexpr std::size_t kEntriesPerPage = 512;

/// Maps each alias to its command.
constexpr std::array<std::pair<const char*, const char*>, 8> kConsoleAliases = {
    {{"quit", "e"},
     {"exit", "e"},
     {"?", "help"},
     {"pb", "printBlockchain"},
     {"pkv", "printKVStore"},
     {"pq", "printQueue"},
     {"state", "status"},
     {"crash", "failProcess"}}};

/// Client commands that users also type here by mistake.
constexpr std::array kClientCommandNames = {"Operation", "put",    "get",  "del",
                                            "chain",     "verify", "bench"};

/// Returns the command's name, with aliases resolved.
std::string ResolveConsoleAlias(const terminal::CommandLine& line) {
  if (line.Is("crash") && !line.arguments.empty()) {
    return line.name;  // With arguments, `crash` is the fault command, not failProcess.
  }
  const auto* const alias =
      std::ranges::find_if(kConsoleAliases, [&](const auto& pair) { return line.Is(pair.first); });
  return alias != kConsoleAliases.end() ? alias->second : line.name;
}

bool IsClientCommand(const terminal::CommandLine& line) {
  return std::ranges::any_of(kClientCommandNames, [&](const char* word) { return line.Is(word); });
}

ConsolePage LinePage(std::string text) { return {std::move(text) + "\n", false, false}; }

}  // namespace

const std::vector<ServerConsole::CommandSpec>& ServerConsole::Commands() {
  static const std::vector<CommandSpec> commands = {
      {"printBlockchain", "printBlockchain [N | FROM TO]",
       "the blocks (pb): slot, hash, previous hash, nonce, time, operations; with N, only the last "
       "N",
       &ServerConsole::PrintBlockchain},
      {"printKVStore", "printKVStore", "the keys and their values, in order (pkv)",
       &ServerConsole::PrintKvStore},
      {"printQueue", "printQueue", "the pending requests, and what they wait for (pq)",
       &ServerConsole::PrintQueue},
      {"status", "status", "role, ballots, slots and links of this node (state)",
       &ServerConsole::PrintStatus},
      {"failLink", "failLink(A,B)", "cuts the link between two nodes; failLink(B): this one and B",
       &ServerConsole::FailLink},
      {"fixLink", "fixLink(A,B)", "restores the link", &ServerConsole::FixLink},
      {"failProcess", "failProcess", "kills this process at once, like kill -9 (crash)",
       &ServerConsole::FailProcess},
      {"trace", "trace on [KINDS] | off",
       "logs each message, decision and sync; KINDS: peers, blocks, disk, all, heartbeats",
       &ServerConsole::Trace},
      {"reconnect", "reconnect [IDS]", "reconnects to all nodes except those named",
       &ServerConsole::Reconnect},
      {"c", "c", "says how this node is connected (nodes connect by themselves)",
       &ServerConsole::PrintConnections},
      {"e", "e", "ends this server cleanly (quit and exit do the same)", &ServerConsole::Quit},
      {"help", "help", "this list (? shows it, too)", &ServerConsole::Help},
  };
  return commands;
}

std::vector<std::string> ServerConsole::CommandNames() {
  std::vector<std::string> names;
  for (const CommandSpec& command : Commands()) {
    const std::string usage = command.usage;
    names.push_back(usage.find('(') == std::string::npos ? command.name
                                                         : std::string(command.name) + "(");
  }
  for (const FaultCommand& fault : AllFaultCommands()) {
    names.emplace_back(fault.name);
  }
  return names;
}

ConsolePage ServerConsole::Execute(const std::string& line) {
  std::size_t at = 0;
  const auto parsed = terminal::ParseCommandLine(line, &at);
  if (!parsed.ok()) {
    return LinePage(text::FormatLineError({line}, at, parsed.status().message()));
  }
  terminal::CommandLine command_line = parsed.value();
  if (command_line.name.empty()) {
    return {};
  }
  command_line.name = ResolveConsoleAlias(command_line);
  if (IsClientCommand(command_line)) {
    return ClientCommandHint(command_line.name);
  }
  for (const CommandSpec& command : Commands()) {
    if (command_line.Is(command.name)) {
      // Reject arguments, so that failProcess(3) never kills a node other than node 3.
      if (std::string_view(command.usage) == command.name && !command_line.arguments.empty()) {
        return LinePage(fmt::format("{} takes no arguments: it applies only to this node, node {}",
                                    command.name, node_->self()));
      }
      return (this->*command.run)(command_line.arguments);
    }
  }
  if (const FaultCommand* fault = FindFaultCommand(command_line.name)) {
    return InjectFault(*fault, command_line.arguments);
  }
  return UnknownCommand(command_line.name);
}

ConsolePage ServerConsole::UnknownCommand(const std::string& word) {
  std::vector<std::string> names(kClientCommandNames.begin(), kClientCommandNames.end());
  for (const CommandSpec& command : Commands()) {
    names.emplace_back(command.name);
  }
  for (const auto& [alias, name] : kConsoleAliases) {
    names.emplace_back(alias);
  }
  for (const FaultCommand& fault : AllFaultCommands()) {
    names.emplace_back(fault.name);
  }
  return LinePage(fmt::format("there is no command {} here; {}help lists the commands",
                              text::Quote(word), text::DidYouMean(word, names)));
}

ConsolePage ServerConsole::ClientCommandHint(const std::string& word) const {
  return LinePage(
      fmt::format("{0} is a command for clients, and this is the console of a server: type it in "
                  "`cairn client {1}` in another terminal, or run for example `cairn put KEY "
                  "VALUE`",
                  word, node_->self()));
}

ConsolePage ServerConsole::NextPage() { return next_page_(); }

ConsolePage ServerConsole::PrintBlockchain(const Arguments& arguments) {
  const Slot tip = node_->ledger().head().tip;
  std::vector<Slot> numbers;
  for (const std::string& argument : arguments) {
    if (const auto number = text::ParseNumber(argument, std::numeric_limits<Slot>::max())) {
      numbers.push_back(*number);
    }
  }
  if (numbers.size() != arguments.size() || numbers.size() > 2 ||
      (numbers.size() == 2 && numbers[0] > numbers[1])) {
    return LinePage(
        "printBlockchain prints all blocks, printBlockchain 5 the last five, printBlockchain 3 7 "
        "those of slots 3 to 7");
  }
  const bool is_tail = numbers.size() == 1;
  next_slot_ = numbers.size() == 2 ? numbers[0]
               : is_tail           ? tip + 1 - std::min(numbers[0], tip + 1)
                                   : 0;
  last_slot_ = numbers.size() == 2 ? std::min(numbers[1], tip) : tip;
  if (numbers.size() < 2) {
    next_slot_ = std::max(next_slot_, node_->ledger().base());
  }
  if (next_slot_ > tip) {
    return LinePage(
        fmt::format("the newest block of node {} is that of slot {}", node_->self(), tip));
  }
  next_page_ = [this] { return BlocksPage(); };
  return BlocksPage();
}

ConsolePage ServerConsole::BlocksPage() {
  // Between two pages a newer leader may have removed undecided blocks.
  last_slot_ = std::min(last_slot_, node_->ledger().head().tip);
  if (next_slot_ > last_slot_) {
    return BlocksFooter();
  }
  const auto blocks = node_->ledger().ReadRange(next_slot_, last_slot_, kBlocksPerPage, kPageBytes);
  if (!blocks.ok()) {
    return LinePage(blocks.status().message());
  }
  ConsolePage page;
  for (const BlockPtr& block : blocks.value()) {
    page.text += BlockText(*block, node_->cluster());
    next_slot_ = block->slot() + 1;
  }
  page.more = next_slot_ <= last_slot_;
  if (!page.more) {
    page.text += BlocksFooter().text;
  }
  return page;
}

ConsolePage ServerConsole::BlocksFooter() const {
  const Slot decided = node_->Report().replica.decided;
  const Slot tip = node_->ledger().head().tip;
  const Slot base = node_->ledger().base();
  const std::string blocks = text::Plural(tip + 1 - base, "block") +
                             (base == 0 ? "" : fmt::format(" from the base at slot {} on", base));
  return LinePage(
      decided < tip ? fmt::format("{}, of which the last {} not yet known as decided", blocks,
                                  tip - decided == 1 ? "is" : fmt::format("{} are", tip - decided))
                    : blocks + ", all decided");
}

ConsolePage ServerConsole::PrintKvStore(const Arguments& /*arguments*/) {
  next_key_.clear();
  entries_ = 0;
  next_page_ = [this] { return EntriesPage(); };
  return EntriesPage();
}

ConsolePage ServerConsole::EntriesPage() {
  ConsolePage page;
  if (node_->machine().paused()) {
    page.more = true;
    return page;
  }
  if (entries_ == 0) {
    first_revision_ = node_->machine().revision();
  }
  std::size_t count = 0;
  node_->machine().store().Scan(next_key_, "", [&](const api::Entry& entry) {
    if (count == kEntriesPerPage || page.text.size() > kPageBytes) {
      next_key_ = entry.key;
      page.more = true;
      return false;
    }
    page.text += text::Quote(entry.key) + " = " + text::Quote(entry.value) + "\n";
    ++count;
    return true;
  });
  entries_ += count;
  if (!page.more && first_revision_ != node_->machine().revision()) {
    page.text += fmt::format(
        "{} {}, read while the store went from revision {} to {}; `cairn get \"\" --prefix` reads "
        "one revision\n",
        entries_, entries_ == 1 ? "key" : "keys", first_revision_, node_->machine().revision());
  } else if (!page.more) {
    page.text += fmt::format("{} {} at slot {}\n", entries_, entries_ == 1 ? "key" : "keys",
                             node_->machine().applied());
    if (const api::ReplicaStatus status = node_->Report().replica; status.tip > status.decided) {
      const Slot open = status.tip - status.decided;
      page.text += fmt::format(
          "not listed: {0} stored {1} confirmation by a majority; see printBlockchain {0}\n", open,
          open == 1 ? "block that awaits" : "blocks that await");
    }
  }
  return page;
}

ConsolePage ServerConsole::PrintQueue(const Arguments& /*arguments*/) {
  const std::vector<api::QueueEntry> queue = node_->Queue();
  ConsolePage page;
  for (const api::QueueEntry& entry : queue) {
    page.text += text::Quote(entry.what) + " waits for " + entry.waits_for + "\n";
    if (page.text.size() > kPageBytes) {
      page.text += "…\n";
      break;
    }
  }
  page.text += fmt::format("{} waiting\n", queue.size());
  return page;
}

ConsolePage ServerConsole::PrintStatus(const Arguments& /*arguments*/) {
  const api::StatusReport report = node_->Report();
  const api::ReplicaStatus& status = report.replica;
  std::string text = fmt::format(
      "node {} is {}{}; ballot {}, promised {}, accepted {}; decided {}, applied {}, tip {} {}\n",
      status.node,
      status.role == api::NodeRole::kForming || status.role == api::NodeRole::kPaused ? "" : "a ",
      api::NameOf(status.role), status.ballot.ToString(), status.promised.ToString(),
      status.accepted.ToString(), status.decided, status.applied, status.tip,
      status.tip_hash.Hex());
  for (const api::LinkStatus& link : report.links) {
    text += fmt::format("link to node {}: {}\n", link.peer, api::NameOf(link.state));
  }
  for (const std::string& note : NotesOf(report)) {
    text += note + "\n";
  }
  return LinePage(text + status.words);
}

ConsolePage ServerConsole::FailLink(const Arguments& arguments) {
  return ChangeLink(true, arguments);
}

ConsolePage ServerConsole::FixLink(const Arguments& arguments) {
  return ChangeLink(false, arguments);
}

ConsolePage ServerConsole::ChangeLink(bool cut, const Arguments& arguments) {
  Result<std::vector<NodeId>> ends = terminal::ParseNodeIds(arguments);
  if (ends.ok() && ends->size() == 1) {
    ends = std::vector<NodeId>{node_->self(), ends->front()};
  }
  if (!ends.ok() || ends.value().size() != 2) {
    return LinePage(fmt::format("{0} needs the two ends of a link, for example {0}({1},{2})",
                                cut ? "failLink" : "fixLink", node_->self(),
                                node_->self() == 1 ? 2 : 1));
  }
  const auto done = node_->faults().ChangeLink(cut, ends.value()[0], ends.value()[1]);
  return LinePage(done.ok() ? done.value() : done.status().message());
}

ConsolePage ServerConsole::InjectFault(const FaultCommand& fault, const Arguments& arguments) {
  const Result<api::FaultCall> call = ParseFaultCommand(fault, arguments);
  const Result<std::string> done = call.ok() ? node_->faults().Inject(call.value()) : call.status();
  return LinePage(done.ok() ? done.value() : done.status().message());
}

ConsolePage ServerConsole::FailProcess(const Arguments& /*arguments*/) {
  return LinePage(node_->faults().FailProcess().message());
}

ConsolePage ServerConsole::Reconnect(const Arguments& arguments) {
  const auto excluded = terminal::ParseNodeIds(arguments);
  if (!excluded.ok()) {
    return LinePage(excluded.status().message());
  }
  for (const NodeId node : excluded.value()) {
    if (!node_->faults().HasPeer(node)) {
      return LinePage(fmt::format("there is no other node {} in this cluster", node));
    }
  }
  return LinePage(node_->faults().Reconnect(excluded.value()));
}

ConsolePage ServerConsole::Trace(const Arguments& arguments) {
  const bool on = !arguments.empty() && terminal::EqualsIgnoreCase(arguments[0], "on");
  if (!on && (arguments.size() != 1 || !terminal::EqualsIgnoreCase(arguments[0], "off"))) {
    return LinePage("write trace on, trace on peers, blocks, disk or heartbeats, or trace off");
  }
  const auto kinds = api::ParseTraceKinds({arguments.begin() + 1, arguments.end()});
  if (!kinds.ok()) {
    return LinePage(kinds.status().message());
  }
  node_->trace().SetConsoleKinds(on ? kinds.value() : 0);
  return LinePage(on ? "the trace goes to the log, on standard error, until trace off"
                     : "the trace is off");
}

ConsolePage ServerConsole::PrintConnections(const Arguments& /*arguments*/) {
  const api::ReplicaStatus status = node_->Report().replica;
  return LinePage(fmt::format(
      "connected: nodes connect by themselves; node {} is connected with {} of {} nodes "
      "(itself included); {}",
      status.node, status.heard, status.voters, status.words));
}

ConsolePage ServerConsole::Quit(const Arguments& /*arguments*/) { return {"", false, true}; }

ConsolePage ServerConsole::Help(const Arguments& /*arguments*/) {
  ConsolePage page;
  for (const CommandSpec& command : Commands()) {
    page.text += fmt::format("  {:<29} {}\n", command.usage, command.description);
  }
  for (const FaultCommand& fault : AllFaultCommands()) {
    page.text += fmt::format("  {:<29} {}\n", fmt::format("{} {}", fault.name, fault.arguments),
                             fault.description);
  }
  return page;
}

}  // namespace cairn::cli
