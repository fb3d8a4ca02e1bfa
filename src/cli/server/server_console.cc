#include "cli/server/server_console.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <string_view>
#include <utility>

#include "base/common/limits.h"
#include "base/text/mistake.h"
#include "base/text/nearest.h"
#include "base/text/plural.h"
#include "base/text/text.h"
#include "cli/render/render.h"

namespace cairn::cli {
namespace {

// Pages are small, so that the event loop is never blocked for long.
constexpr std::size_t kBlocksAPage = 64;
constexpr std::size_t kPageBytes = std::size_t{256} << 10;
constexpr std::size_t kEntriesAPage = 512;

/// Maps each alias to its command.
constexpr std::array<std::pair<const char*, const char*>, 8> kOtherNames = {
    {{"quit", "e"},
     {"exit", "e"},
     {"?", "help"},
     {"pb", "printBlockchain"},
     {"pkv", "printKVStore"},
     {"pq", "printQueue"},
     {"state", "status"},
     {"crash", "failProcess"}}};

/// Client commands that users also type here by mistake.
constexpr std::array kWordsOfClients = {"Operation", "put",    "get",  "del",
                                        "chain",     "verify", "bench"};

/// Returns the command's name, with aliases resolved.
std::string Known(const terminal::CommandLine& line) {
  if (line.Is("crash") && !line.arguments.empty()) {
    return line.word;  // With arguments, `crash` is the fault command, not failProcess.
  }
  const auto* const other =
      std::ranges::find_if(kOtherNames, [&](const auto& pair) { return line.Is(pair.first); });
  return other != kOtherNames.end() ? other->second : line.word;
}

bool IsForClients(const terminal::CommandLine& line) {
  return std::ranges::any_of(kWordsOfClients, [&](const char* word) { return line.Is(word); });
}

Page Sentence(std::string text) { return {std::move(text) + "\n", false, false}; }

}  // namespace

const std::vector<Console::Command>& Console::Commands() {
  static const std::vector<Command> commands = {
      {"printBlockchain", "printBlockchain [N | FROM TO]",
       "the blocks (pb): slot, hash, previous hash, nonce, time, operations; with N, only the last "
       "N",
       &Console::PrintBlockchain},
      {"printKVStore", "printKVStore", "the keys and their values, in order (pkv)",
       &Console::PrintKvStore},
      {"printQueue", "printQueue", "the pending requests, and what they wait for (pq)",
       &Console::PrintQueue},
      {"status", "status", "role, ballots, slots and links of this node (state)",
       &Console::PrintStatus},
      {"failLink", "failLink(A,B)", "cuts the link between two nodes; failLink(B): this one and B",
       &Console::FailLink},
      {"fixLink", "fixLink(A,B)", "restores the link", &Console::FixLink},
      {"failProcess", "failProcess", "kills this process at once, like kill -9 (crash)",
       &Console::FailProcess},
      {"trace", "trace on [KINDS] | off",
       "logs each message, decision and sync; KINDS: peers, blocks, disk, all, heartbeats",
       &Console::Trace},
      {"reconnect", "reconnect [IDS]", "reconnects to all nodes except those named",
       &Console::Reconnect},
      {"c", "c", "says how this node is connected (nodes connect by themselves)",
       &Console::Connect},
      {"e", "e", "ends this server cleanly (quit and exit do the same)", &Console::Leave},
      {"help", "help", "this list (? shows it, too)", &Console::Help},
  };
  return commands;
}

std::vector<std::string> Console::CommandNames() {
  std::vector<std::string> names;
  for (const Command& command : Commands()) {
    const std::string form = command.form;
    names.push_back(form.find('(') == std::string::npos ? command.name
                                                        : std::string(command.name) + "(");
  }
  for (const StopVerb& verb : StopVerbs()) {
    names.emplace_back(verb.name);
  }
  return names;
}

Page Console::Execute(const std::string& line) {
  std::size_t at = 0;
  const auto parsed = terminal::ParseCommandLine(line, &at);
  if (!parsed.ok()) {
    return Sentence(text::Mistake({line}, at, parsed.status().message()));
  }
  terminal::CommandLine command_line = parsed.value();
  if (command_line.word.empty()) {
    return {};
  }
  command_line.word = Known(command_line);
  if (IsForClients(command_line)) {
    return ForClients(command_line.word);
  }
  for (const Command& command : Commands()) {
    if (command_line.Is(command.name)) {
      // Reject arguments, so that failProcess(3) never kills a node other than node 3.
      if (std::string_view(command.form) == command.name && !command_line.arguments.empty()) {
        return Sentence(fmt::format("{} takes no arguments: it applies only to this node, node {}",
                                    command.name, node_->self()));
      }
      return (this->*command.run)(command_line.arguments);
    }
  }
  if (const StopVerb* verb = FindStop(command_line.word)) {
    return Stop(*verb, command_line.arguments);
  }
  return Unknown(command_line.word);
}

Page Console::Unknown(const std::string& word) {
  std::vector<std::string> names(kWordsOfClients.begin(), kWordsOfClients.end());
  for (const Command& command : Commands()) {
    names.emplace_back(command.name);
  }
  for (const auto& [other, name] : kOtherNames) {
    names.emplace_back(other);
  }
  for (const StopVerb& verb : StopVerbs()) {
    names.emplace_back(verb.name);
  }
  return Sentence(fmt::format("there is no command {} here; {}help lists the commands",
                              text::Quote(word), text::DidYouMean(word, names)));
}

Page Console::ForClients(const std::string& word) const {
  return Sentence(
      fmt::format("{0} is a command for clients, and this is the console of a server: type it in "
                  "`cairn client {1}` in another terminal, or run for example `cairn put KEY "
                  "VALUE`",
                  word, node_->self()));
}

Page Console::NextPage() { return next_page_(); }

Page Console::PrintBlockchain(const Arguments& arguments) {
  const Slot tip = node_->ledger().head().tip;
  std::vector<Slot> numbers;
  for (const std::string& argument : arguments) {
    if (const auto number = terminal::ParseNumber(argument, std::numeric_limits<Slot>::max())) {
      numbers.push_back(*number);
    }
  }
  if (numbers.size() != arguments.size() || numbers.size() > 2 ||
      (numbers.size() == 2 && numbers[0] > numbers[1])) {
    return Sentence(
        "printBlockchain prints all blocks, printBlockchain 5 the last five, printBlockchain 3 7 "
        "those of slots 3 to 7");
  }
  const bool last_ones = numbers.size() == 1;
  next_slot_ = numbers.size() == 2 ? numbers[0]
               : last_ones         ? tip + 1 - std::min(numbers[0], tip + 1)
                                   : 0;
  last_slot_ = numbers.size() == 2 ? std::min(numbers[1], tip) : tip;
  if (numbers.size() < 2) {
    next_slot_ = std::max(next_slot_, node_->ledger().base());
  }
  if (next_slot_ > tip) {
    return Sentence(
        fmt::format("the newest block of node {} is that of slot {}", node_->self(), tip));
  }
  next_page_ = [this] { return BlocksPage(); };
  return BlocksPage();
}

Page Console::BlocksPage() {
  // Between two pages a newer leader may have removed undecided blocks.
  last_slot_ = std::min(last_slot_, node_->ledger().head().tip);
  if (next_slot_ > last_slot_) {
    return BlocksEnd();
  }
  const auto blocks = node_->ledger().ReadRange(next_slot_, last_slot_, kBlocksAPage, kPageBytes);
  if (!blocks.ok()) {
    return Sentence(blocks.status().message());
  }
  Page page;
  for (const BlockPtr& block : blocks.value()) {
    page.text += BlockText(*block, node_->cluster());
    next_slot_ = block->slot() + 1;
  }
  page.more = next_slot_ <= last_slot_;
  if (!page.more) {
    page.text += BlocksEnd().text;
  }
  return page;
}

Page Console::BlocksEnd() const {
  const Slot decided = node_->Report().replica.decided;
  const Slot tip = node_->ledger().head().tip;
  const Slot base = node_->ledger().base();
  const std::string blocks = text::Plural(tip + 1 - base, "block") +
                             (base == 0 ? "" : fmt::format(" from the base at slot {} on", base));
  return Sentence(
      decided < tip ? fmt::format("{}, of which the last {} not yet known as decided", blocks,
                                  tip - decided == 1 ? "is" : fmt::format("{} are", tip - decided))
                    : blocks + ", all decided");
}

Page Console::PrintKvStore(const Arguments& /*arguments*/) {
  next_key_.clear();
  entries_ = 0;
  next_page_ = [this] { return EntriesPage(); };
  return EntriesPage();
}

Page Console::EntriesPage() {
  Page page;
  if (node_->machine().paused()) {
    page.more = true;
    return page;
  }
  if (entries_ == 0) {
    first_revision_ = node_->machine().revision();
  }
  std::size_t count = 0;
  node_->machine().store().Scan(next_key_, "", [&](const api::Entry& entry) {
    if (count == kEntriesAPage || page.text.size() > kPageBytes) {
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

Page Console::PrintQueue(const Arguments& /*arguments*/) {
  const std::vector<api::QueueEntry> queue = node_->Queue();
  Page page;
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

Page Console::PrintStatus(const Arguments& /*arguments*/) {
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
  return Sentence(text + status.words);
}

Page Console::FailLink(const Arguments& arguments) { return ChangeLink(true, arguments); }

Page Console::FixLink(const Arguments& arguments) { return ChangeLink(false, arguments); }

Page Console::ChangeLink(bool cut, const Arguments& arguments) {
  Result<std::vector<NodeId>> ends = terminal::ParseNodeIds(arguments);
  if (ends.ok() && ends->size() == 1) {
    ends = std::vector<NodeId>{node_->self(), ends->front()};
  }
  if (!ends.ok() || ends.value().size() != 2) {
    return Sentence(fmt::format("{0} needs the two ends of a link, for example {0}({1},{2})",
                                cut ? "failLink" : "fixLink", node_->self(),
                                node_->self() == 1 ? 2 : 1));
  }
  const auto done = node_->faults().ChangeLink(cut, ends.value()[0], ends.value()[1]);
  return Sentence(done.ok() ? done.value() : done.status().message());
}

Page Console::Stop(const StopVerb& verb, const Arguments& arguments) {
  const Result<api::FaultCall> call = ParseStop(verb, arguments);
  const Result<std::string> done = call.ok() ? node_->faults().Stop(call.value()) : call.status();
  return Sentence(done.ok() ? done.value() : done.status().message());
}

Page Console::FailProcess(const Arguments& /*arguments*/) {
  return Sentence(node_->faults().FailProcess().message());
}

Page Console::Reconnect(const Arguments& arguments) {
  const auto leave_out = terminal::ParseNodeIds(arguments);
  if (!leave_out.ok()) {
    return Sentence(leave_out.status().message());
  }
  for (const NodeId node : leave_out.value()) {
    if (!node_->faults().HasPeer(node)) {
      return Sentence(fmt::format("there is no other node {} in this cluster", node));
    }
  }
  return Sentence(node_->faults().Reconnect(leave_out.value()));
}

Page Console::Trace(const Arguments& arguments) {
  const bool on = !arguments.empty() && terminal::SameWord(arguments[0], "on");
  if (!on && (arguments.size() != 1 || !terminal::SameWord(arguments[0], "off"))) {
    return Sentence("write trace on, trace on peers, blocks, disk or heartbeats, or trace off");
  }
  const auto kinds = api::ParseTraceKinds({arguments.begin() + 1, arguments.end()});
  if (!kinds.ok()) {
    return Sentence(kinds.status().message());
  }
  node_->trace().ShowAtConsole(on ? kinds.value() : 0);
  return Sentence(on ? "the trace goes to the log, on standard error, until trace off"
                     : "the trace is off");
}

Page Console::Connect(const Arguments& /*arguments*/) {
  const api::ReplicaStatus status = node_->Report().replica;
  return Sentence(fmt::format(
      "connected: nodes connect by themselves; node {} is connected with {} of {} nodes "
      "(itself included); {}",
      status.node, status.heard, status.voters, status.words));
}

Page Console::Leave(const Arguments& /*arguments*/) { return {"", false, true}; }

Page Console::Help(const Arguments& /*arguments*/) {
  Page page;
  for (const Command& command : Commands()) {
    page.text += fmt::format("  {:<29} {}\n", command.form, command.what);
  }
  for (const StopVerb& verb : StopVerbs()) {
    page.text +=
        fmt::format("  {:<29} {}\n", fmt::format("{} {}", verb.name, verb.arguments), verb.what);
  }
  return page;
}

}  // namespace cairn::cli
