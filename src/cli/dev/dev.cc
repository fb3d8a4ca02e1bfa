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

/// The lines of the nodes and the prompt on one terminal.
class Screen {
 public:
  /// `log` gets a copy of the nodes' lines, if it is valid.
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
    // The log names its node; what its console prints does not.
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

/// The client's console. It begins anew when the cluster file has changed, because none of the nodes that it
/// knew may be left.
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
  /// Requires: Open has succeeded once.
  client::Client* client() { return client_.get(); }
  /// False if it was the command to leave. Requires: Open has succeeded once.
  bool Execute(const std::string& line) {
    (void)Open();  // While the file has a mistake, the old client serves.
    return shell_->Execute(line, screen_->editor().line_number());
  }

 private:
  const std::string cluster_file_;
  Screen* const screen_;
  std::filesystem::file_time_type written_;
  std::unique_ptr<client::Client> client_;
  std::optional<Shell> shell_;
};

/// "start 3": the number; nothing if the line is another command.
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

/// What a prompt, a page or another command orders.
struct DevCluster {
  DevNodes* nodes = nullptr;
  DevMembers* members = nullptr;
};

/// The work for a line such as "start 3", which returns a sentence or nothing. Null: it is another command.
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

/// Like DevOrderForOneNode, but also takes a list of nodes, as in "kill 1,2" or "kill 1 2".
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

/// What the prompt understands beside the commands of the client's console. False: nothing of it.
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

/// The signals that end this process. Blocks them in this thread, and in those that it starts.
sigset_t TakeEndSignals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    sigaddset(&set, signal);
  }
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  return set;
}

/// Stops everything at the first signal, whatever the prompt waits for. A cluster in the background also stops
/// with its owner, and when its folder is deleted, because no command could reach it any more.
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

/// Carries out the order of another command.
Result<std::string> ObeyDevOrder(const std::string& line, const DevSite& site, DevCluster cluster) {
  if (line == kDevStatus) {
    const Result<text::Json> status = DevStatusJson(site, cluster.nodes->Running());
    return status.ok() ? Result<std::string>(text::Dump(status.value())) : status.status();
  }
  if (line == kStopAll) {
    ::kill(::getpid(), SIGTERM);
    for (;;) {
      ::pause();  // The end of this process is the answer.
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
  // The end of the input ends the prompt only.
  for (;;) {
    ::pause();
  }
}

/// Waits until all nodes serve and have one tip. Fails as soon as one of them ends.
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

/// Repeats the address of the page below the log lines of the start.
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

/// Runs the cluster to the end of the process. Returns only if it can't begin. `starter`: null in the foreground.
Status ServeDev(const DevCommand& command, DevSite* site, const DevOwner* owner,
                DevStarter* starter) {
  std::signal(SIGPIPE, SIG_IGN);
  const sigset_t signals = TakeEndSignals();  // before any thread starts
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
      nodes.Stop(SIGKILL);  // A new cluster may have the path by now, so nothing there is touched.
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

/// Returns only if the cluster can't begin.
Status BeginDev(const DevCommand& command, DevStarter* starter) {
  const DevOwner owner(command.owner);
  if (owner.HasEnded()) {
    return Status::Usage("there is no process " + std::to_string(command.owner) +
                         "; give --owner the id of a running process, such as $$ in a shell");
  }
  DevSite site;
  Status status = PrepareDevSite(command, &site);
  if (status.ok() && starter != nullptr) {
    status = LogTo(site.log());
  }
  return status.ok() ? ServeDev(command, &site, &owner, starter) : status;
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
