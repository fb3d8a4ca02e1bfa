#include "cli/dev/dev.h"

#include <unistd.h>

#include <charconv>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/admin/wait_conditions.h"
#include "cli/dev/background.h"
#include "cli/dev/dev_file.h"
#include "cli/dev/dev_members.h"
#include "cli/dev/dev_nodes.h"
#include "cli/dev/dev_orders.h"
#include "cli/dev/dev_page.h"
#include "cli/dev/dev_site.h"
#include "cli/render/colours.h"
#include "cli/server/log.h"
#include "cli/server/server.h"
#include "cli/shell/shell.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/line_editor.h"
#include "cli/verb.h"

namespace cairn::cli {
namespace {

/// Shares one terminal between the nodes' output and the prompt.
class Screen {
 public:
  /// If `log` is valid, it receives a copy of the nodes' output.
  Screen(const std::vector<std::string>& commands, storage::FileDescriptor log, bool verbose)
      : editor_("cairn> ", commands),
        log_(std::move(log)),
        coloured_(::isatty(STDOUT_FILENO) == 1),
        is_brief_(coloured_ && !verbose) {}

  void Print(const std::string& text) {
    editor_.Beside([&] { std::cout << text << std::flush; });
  }
  void PrintLine(NodeId node, std::string line) {
    const system::Emphasis emphasis = TakeEmphasis(&line);
    // Log lines already name their node, but console output does not.
    const std::string name = "node " + std::to_string(node);
    const std::string words = NodeOfLogLine(line) == node ? line : name + " " + line;
    if (const std::string copy = words + "\n";
        log_.valid() && IsShown(emphasis, /*is_brief=*/false)) {
      [[maybe_unused]] const ssize_t written = ::write(log_.get(), copy.data(), copy.size());
    }
    if (IsShown(emphasis, is_brief_)) {
      const std::string style = std::string(ColourOf(node)).append(EscapeOf(emphasis));
      Print(coloured_ ? style + words + std::string(kNoColour) + "\n" : words + "\n");
    }
  }
  [[nodiscard]] bool is_brief() const { return is_brief_; }
  terminal::LineEditor& editor() { return editor_; }

 private:
  terminal::LineEditor editor_;
  storage::FileDescriptor log_;
  bool coloured_;
  bool is_brief_;
};

/// Runs client commands from the prompt. Recreates its client when the cluster file changes,
/// because all the nodes that the old client knew may be gone.
class DevConsole {
 public:
  DevConsole(std::string cluster_file, Screen* screen)
      : cluster_file_(std::move(cluster_file)), screen_(screen) {}

  Status Open() {
    std::error_code error;
    const auto written = std::filesystem::last_write_time(cluster_file_, error);
    if (shell_ && written == written_) {
      return Status::Ok();
    }
    GlobalOptions global;
    global.config = cluster_file_;
    Result<std::unique_ptr<client::Client>> opened =
        OpenClient({&global, nullptr, RealStreams()}, 0);
    CAIRN_RETURN_IF_ERROR(opened.status());
    written_ = written;
    client_ = std::move(opened).value();
    const auto print = [screen = screen_](const std::string& text) { screen->Print(text); };
    shell_.emplace(client_.get(), false, print, print, ::isatty(STDOUT_FILENO) == 1);
    return Status::Ok();
  }
  /// Requires: OpenIfChanged has succeeded once.
  client::Client* client() { return client_.get(); }
  /// Returns false if the command was to quit. Requires: OpenIfChanged has succeeded once.
  bool Execute(const std::string& line) {
    (void)Open();  // Keep the old client while the file is invalid.
    return shell_->Execute(line, screen_->editor().line_number());
  }

 private:
  const std::string cluster_file_;
  Screen* const screen_;
  std::filesystem::file_time_type written_;
  std::unique_ptr<client::Client> client_;
  std::optional<Shell> shell_;
};

/// Returns the node id after `prefix`, as in "start 3", or nullopt if the line does not match.
std::optional<NodeId> NodeAfter(const std::string& word, const std::string& line) {
  NodeId node = 0;
  if (!line.starts_with(word)) {
    return std::nullopt;
  }
  const auto [at, error] =
      std::from_chars(line.data() + word.size(), line.data() + line.size(), node);
  return error == std::errc() && (at == line.data() + line.size() || *at == ' ')
             ? std::optional(node)
             : std::nullopt;
}

/// The targets of commands from the prompt, the page and the control socket.
struct DevCluster {
  DevNodes* nodes = nullptr;
  DevMembers* members = nullptr;
};

/// Returns the action for a line such as "start 3", or null if the line is another command.
DevOrder DevOrderForOneNode(const std::string& line, DevCluster cluster) {
  const auto silent = [](const Status& done) { return done.ok() ? Result<std::string>("") : done; };
  if (const auto node = NodeAfter("start ", line)) {
    return [=] { return silent(cluster.nodes->Start(*node)); };
  }
  if (const auto node = NodeAfter("kill ", line)) {
    return [=] { return silent(cluster.nodes->EndRunning(*node, SIGKILL)); };
  }
  if (const auto node = NodeAfter("stop ", line)) {
    return [=] { return silent(cluster.nodes->EndRunning(*node, SIGTERM)); };
  }
  if (const auto node = NodeAfter("restart ", line); node.value_or(0) != 0 || line == "restart") {
    return [=] { return silent(cluster.nodes->Restart(node.value_or(0))); };
  }
  if (const auto node = NodeAfter("damage ", line)) {
    return [=] { return cluster.nodes->Damage(*node); };
  }
  if (const auto node = NodeAfter("add ", line); node || line == "add") {
    return [=] { return cluster.members->Add(node.value_or(0)); };
  }
  if (const auto node = NodeAfter("remove ", line)) {
    return [=] { return cluster.members->Remove(*node); };
  }
  return nullptr;
}

/// Like ParseSingleNodeAction, but also accepts a list of nodes, as in "kill 1,2" or "kill 1 2".
DevOrder DevOrderIn(const std::string& line, DevCluster cluster) {
  const std::string command = line.substr(0, line.find(' '));
  const std::string rest = line.substr(command.size());
  const std::string list(text::Trim(rest.substr(0, rest.find('#'))));
  const Result<std::vector<NodeId>> nodes = terminal::ParseNodeIds({list});
  if (list.find_first_of(", ") == std::string::npos || (nodes.ok() && nodes->empty()) ||
      !DevOrderForOneNode(command + " 1", cluster)) {
    return DevOrderForOneNode(line, cluster);
  }
  return [=] {
    const auto run = [cluster](const std::string& one) {
      return DevOrderForOneNode(one, cluster)();
    };
    return nodes.ok() ? OrderEachNode(command, nodes.value(), run) : nodes.status();
  };
}

/// Executes a command from kDevPromptHelp. Returns false if the line is no such command.
bool ExecuteHere(const std::string& line, DevCluster cluster, Screen* screen) {
  std::string words;
  if (const DevOrder order = DevOrderIn(line, cluster)) {
    const Result<std::string> done = order();
    words = done.ok() ? done.value() : done.status().message();
  } else if (const auto typed = NodeAfter("", line); typed && line.find(' ') != std::string::npos) {
    words = cluster.nodes->Type(*typed, line.substr(line.find(' ') + 1)).message();
  } else {
    return false;
  }
  screen->Print(words.empty() ? "" : words + "\n");
  return true;
}

constexpr char kHelp[] =
    "kill N\n    kills node N, as kill -9 does; N may be a list, as in kill 1,2 or start 1 2\n"
    "stop N\n    stops node N cleanly\n"
    "start N\n    starts node N again\n"
    "restart [N]\n    stops node N, or all nodes, cleanly and starts them again\n"
    "damage N\n    kills node N, flips a bit in its ledger, and starts it again\n"
    "add [N]\n    starts a new node, and makes it a member\n"
    "remove N\n    takes node N out of the cluster, and stops it\n"
    "N COMMAND\n    types a command at the console of node N, such as 3 printQueue; 3 help lists "
    "them\n";

/// Blocks the stop signals in this thread and in the threads that it starts, and returns them.
sigset_t TakeEndSignals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    sigaddset(&set, signal);
  }
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  return set;
}

/// Calls `stop` and exits at the first signal or when the owner exits, even if the prompt is busy.
/// A background cluster also stops when its folder is deleted, because no command could reach it.
void EndAtSignal(const sigset_t& set, const DevSite* site, const DevOwner* owner,
                 std::function<void()> stop) {
  std::thread([set, site, owner, stop = std::move(stop)] {
    const timespec interval{.tv_sec = 0, .tv_nsec = 200'000'000};
    while (::sigtimedwait(&set, nullptr, &interval) < 0 &&
           !(site->background && site->presence->IsDeleted()) && !owner->HasEnded()) {
    }
    stop();
    ::_exit(0);
  }).detach();
}

/// Handles a request from the control socket.
Result<std::string> ObeyDevOrder(const std::string& line, const DevSite& site, DevCluster cluster) {
  if (line == kDevStatus) {
    const Result<text::Json> status = DevStatusJson(site, cluster.nodes->Running());
    return status.ok() ? Result<std::string>(text::Dump(status.value())) : status.status();
  }
  if (line == kStopAll) {
    ::kill(::getpid(), SIGTERM);
    for (;;) {
      ::pause();  // The exit of this process is the reply.
    }
  }
  const DevOrder order = DevOrderIn(line, cluster);
  return order ? order() : Status::Usage("`cairn dev` has no command " + text::Quote(line));
}

[[noreturn]] void RunDevPrompt(Screen* screen, DevConsole* console, DevCluster cluster) {
  while (const std::optional<std::string> line = screen->editor().Next()) {
    const std::string words(text::Trim(*line));
    if (!ExecuteHere(words, cluster, screen) && !console->Execute(*line)) {
      ::kill(::getpid(), SIGTERM);
      break;
    }
    if (words == "help") {
      screen->Print(kHelp);
    }
  }
  if (const Status& error = screen->editor().error(); !error.ok()) {
    screen->Print("no more commands are read: " + error.message() + "\n");
  }
  // At the end of the input, the cluster keeps running without a prompt.
  for (;;) {
    ::pause();
  }
}

/// Waits until all nodes serve and have the same tip. Fails as soon as a node exits.
Status AwaitDevNodes(const DevSite& site, DevNodes* nodes, client::Client* client, Micros timeout) {
  const auto all_run = [nodes] {
    const std::map<NodeId, std::string> ended = nodes->Ended();
    return ended.empty() ? Status::Ok()
                         : Status::Other("node " + std::to_string(ended.begin()->first) +
                                         " did not start: " + ended.begin()->second);
  };
  const Status status =
      Await(client, {.same_tip = true, .signs = site.is_new}, timeout, all_run).status;
  return status.ok() ? status
                     : Status(status.code(), status.message() + "; the log is " + site.log());
}

/// Prints the page's address again after the nodes' startup logs.
void AnnounceDevPage(const DevSite* site, DevNodes* nodes, Screen* screen, Micros timeout) {
  constexpr std::chrono::milliseconds kTimeForLastLines{300};
  DevConsole console(site->cluster.path, screen);  // The prompt's client belongs to another thread.
  Status ready = console.Open();
  ready = ready.ok() ? AwaitDevNodes(*site, nodes, console.client(), timeout) : ready;
  std::this_thread::sleep_for(kTimeForLastLines);
  screen->Print(
      (ready.ok() ? "\nThe cluster is ready" : "\nThe start is incomplete: " + ready.message()) +
      ". Open the page at " + site->page() + "\n");
}

/// Runs the cluster until the process exits. Returns only if the start fails. `notifier` is null in
/// the foreground.
Status ServeDev(const DevCommand& command, DevSite* site, const DevOwner* owner,
                DevStarter* starter) {
  std::signal(SIGPIPE, SIG_IGN);
  const sigset_t signals = TakeEndSignals();  // Before any thread starts.
  // In the background, standard output already goes to the log.
  Screen screen(Shell::CommandNames(),
                site->background ? storage::FileDescriptor() : OpenDevLog(site->log()),
                command.verbose);
  DevConsole console(site->cluster.path, &screen);
  CAIRN_RETURN_IF_ERROR(console.Open());
  DevNodes nodes(site->cluster.path,
                 {kDevPort + ("=" + std::to_string(site->port)), kDevListen + ("=" + site->listen)},
                 [&screen](NodeId node, const std::string& line) { screen.PrintLine(node, line); });
  const auto say = [&screen](const std::string& line) { screen.Print(line + "\n"); };
  DevMembers members(site->cluster.path, &nodes, &site->ports, say);
  const DevCluster cluster{&nodes, &members};
  const Status obeys = TakeDevOrders(site->folder, [site, cluster](const std::string& line) {
    return ObeyDevOrder(line, *site, cluster);
  });
  if (!obeys.ok() && starter != nullptr) {
    return obeys;
  }
  const auto stop = [&] {
    if (site->presence->IsDeleted()) {
      nodes.Stop(SIGKILL);  // Leave the path alone: a new cluster may be using it.
    } else {
      nodes.Stop();
      EndDevOrders(site->folder);
    }
    site->presence->Withdraw();
    terminal::RestoreTerminal();
  };
  EndAtSignal(signals, site, owner, stop);
  DevPage page(site, [cluster](const std::string& line) { return DevOrderIn(line, cluster); }, say);
  screen.Print(DevSiteText(*site) + (obeys.ok() ? "" : obeys.message() + "\n"));
  if (screen.is_brief()) {
    say("The whole log is in " + site->log() + ", and --verbose shows it here.");
  }
  for (const config::NodeAddress& node : site->cluster.nodes) {
    (void)nodes.Start(node.id);
  }
  if (starter != nullptr) {
    const Status ready = AwaitDevNodes(*site, &nodes, console.client(), command.timeout);
    const std::string words =
        command.json ? text::Dump(DevSiteJson(*site)) + "\n" : DevSiteText(*site);
    if (!ready.ok() || !starter->Tell(words)) {
      stop();
      starter->Fail(ready.ok() ? Status::Other("the start was interrupted") : ready);
    }
  } else {
    std::thread(AnnounceDevPage, site, &nodes, &screen, command.timeout).detach();
  }
  RunDevPrompt(&screen, &console, cluster);
}

/// Returns only if the start fails.
Status BeginDev(const DevCommand& command, DevStarter* starter) {
  const DevOwner owner(command.owner);
  if (owner.HasEnded()) {
    return Status::Usage("there is no process " + std::to_string(command.owner) +
                         "; give --owner the id of a running process, such as $$ in a shell");
  }
  DevSite site;
  CAIRN_RETURN_IF_ERROR(PrepareDevSite(command, &site));
  if (starter != nullptr) {
    CAIRN_RETURN_IF_ERROR(LogTo(site.log()));
  }
  return ServeDev(command, &site, &owner, starter);
}

}  // namespace

int RunDev(const DevCommand& command, const Streams& streams) {
  if (!command.background) {
    return Refuse(streams, false, "dev", BeginDev(command, nullptr));
  }
  const Result<std::string> started =
      RunInBackground([&command](DevStarter* starter) { return BeginDev(command, starter); });
  if (!started.ok()) {
    return Refuse(streams, command.json, "dev", started.status());
  }
  *(command.json ? streams.out : streams.err) << started.value();
  return Written(streams, Code::kOk);
}

}  // namespace cairn::cli
