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
#include "cli/common/command.h"
#include "cli/render/colours.h"
#include "cli/render/safe_output.h"
#include "cli/server/log.h"
#include "cli/shell/shell.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/job_control.h"
#include "cli/terminal/line_editor.h"
#include "config/running_dev.h"
#include "dev/background.h"
#include "dev/dev_control.h"
#include "dev/dev_file.h"
#include "dev/dev_members.h"
#include "dev/dev_nodes.h"
#include "dev/dev_page_server.h"
#include "dev/dev_setup.h"
#include "health/wait_conditions.h"

namespace cairn::cli {
namespace {

/// Shares one terminal between the nodes' output and the prompt.
class DevScreen {
 public:
  /// If `log` is valid, it receives a copy of the nodes' output.
  DevScreen(const std::vector<std::string>& commands, storage::FileDescriptor log, bool verbose)
      : editor_("cairn> ", commands),
        log_(std::move(log)),
        coloured_(::isatty(STDOUT_FILENO) == 1),
        is_brief_(coloured_ && !verbose) {}

  void Print(const std::string& text) {
    editor_.PrintAbovePrompt([&] { std::cout << text << std::flush; });
  }
  void PrintNodeLine(NodeId node, std::string line) {
    const system::Emphasis emphasis = node::TakeEmphasis(&line);
    // Log lines already name their node, but console output does not.
    const std::string name = "node " + std::to_string(node);
    const std::string labelled = NodeOfLogLine(line) == node ? line : name + " " + line;
    if (const std::string copy = labelled + "\n";
        log_.valid() && IsShown(emphasis, /*is_brief=*/false)) {
      [[maybe_unused]] const ssize_t written = ::write(log_.get(), copy.data(), copy.size());
    }
    if (IsShown(emphasis, is_brief_)) {
      const std::string style =
          std::string(NodeColour(node)).append(node::EmphasisEscape(emphasis));
      editor_.PrintAbovePrompt([&] {
        coloured_ ? PrintStyled(style, labelled) : void(std::cout << labelled);
        std::cout << '\n' << std::flush;
      });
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

Result<std::unique_ptr<client::Client>> OpenDevClient(const std::string& cluster_file) {
  GlobalOptions global;
  global.config = cluster_file;
  return OpenClient({&global, nullptr, RealStreams()}, 0);
}

/// Runs client commands from the prompt. Recreates its client when the cluster file changes,
/// because all the nodes that the old client knew may be gone.
class DevConsole {
 public:
  DevConsole(std::string cluster_file, DevScreen* screen)
      : cluster_file_(std::move(cluster_file)), screen_(screen) {}

  Status OpenIfChanged() {
    std::error_code error;
    const auto modified_time = std::filesystem::last_write_time(cluster_file_, error);
    if (shell_ && modified_time == modified_time_) {
      return Status::Ok();
    }
    Result<std::unique_ptr<client::Client>> opened = OpenDevClient(cluster_file_);
    CAIRN_RETURN_IF_ERROR(opened.status());
    modified_time_ = modified_time;
    client_ = std::move(opened).value();
    const auto print = [screen = screen_](const std::string& text) { screen->Print(text); };
    shell_.emplace(client_.get(), false, print, print, ::isatty(STDOUT_FILENO) == 1);
    return Status::Ok();
  }
  /// Requires: OpenIfChanged has succeeded once.
  client::Client* client() { return client_.get(); }
  /// Returns false if the command was to quit. Requires: OpenIfChanged has succeeded once.
  bool Execute(const std::string& line) {
    (void)OpenIfChanged();  // Keep the old client while the file is invalid.
    return shell_->Execute(line, screen_->editor().line_number());
  }

 private:
  const std::string cluster_file_;
  DevScreen* const screen_;
  std::filesystem::file_time_type modified_time_;
  std::unique_ptr<client::Client> client_;
  std::optional<Shell> shell_;
};

/// Returns the node id after `prefix`, as in "start 3", or nullopt if the line does not match.
std::optional<NodeId> ParseNodeAfter(const std::string& prefix, const std::string& line) {
  NodeId node = 0;
  if (!line.starts_with(prefix)) {
    return std::nullopt;
  }
  const auto [at, error] =
      std::from_chars(line.data() + prefix.size(), line.data() + line.size(), node);
  return error == std::errc() && (at == line.data() + line.size() || *at == ' ')
             ? std::optional(node)
             : std::nullopt;
}

/// The targets of commands from the prompt, the page and the control socket.
struct DevCluster {
  dev::DevNodes* nodes = nullptr;
  dev::DevMembers* members = nullptr;
};

/// Returns the action for a line such as "start 3", or null if the line is another command.
dev::DevAction ParseSingleNodeAction(const std::string& line, DevCluster cluster) {
  const auto without_message = [](const Status& result) {
    return result.ok() ? Result<std::string>("") : result;
  };
  if (const auto node = ParseNodeAfter("start ", line)) {
    return [=] { return without_message(cluster.nodes->Start(*node)); };
  }
  if (const auto node = ParseNodeAfter("kill ", line)) {
    return [=] { return without_message(cluster.nodes->StopNode(*node, SIGKILL)); };
  }
  if (const auto node = ParseNodeAfter("stop ", line)) {
    return [=] { return without_message(cluster.nodes->StopNode(*node, SIGTERM)); };
  }
  if (const auto node = ParseNodeAfter("restart ", line);
      node.value_or(0) != 0 || line == "restart") {
    return [=] { return without_message(cluster.nodes->Restart(node.value_or(0))); };
  }
  if (const auto node = ParseNodeAfter("damage ", line)) {
    return [=] { return cluster.nodes->Damage(*node); };
  }
  if (const auto node = ParseNodeAfter("add ", line); node || line == "add") {
    return [=] { return cluster.members->Add(node.value_or(0)); };
  }
  if (const auto node = ParseNodeAfter("remove ", line)) {
    return [=] { return cluster.members->Remove(*node); };
  }
  return nullptr;
}

/// Like ParseSingleNodeAction, but also accepts a list of nodes, as in "kill 1,2" or "kill 1 2".
dev::DevAction ParseDevAction(const std::string& line, DevCluster cluster) {
  const std::string command = line.substr(0, line.find(' '));
  const std::string rest = line.substr(command.size());
  const std::string list(text::Trim(rest.substr(0, rest.find('#'))));
  const Result<std::vector<NodeId>> nodes =
      list == dev::kAllDevNodes ? std::vector<NodeId>() : terminal::ParseNodeIds({list});
  if (command == dev::kDevPowerOffRequest) {
    return [=]() -> Result<std::string> {
      if (!nodes.ok() || (nodes->empty() && list != dev::kAllDevNodes)) {
        return Status::Usage("name the nodes, as in power-off 1,2 or power-off all");
      }
      return cluster.nodes->PowerOff(nodes.value());
    };
  }
  if (command == "start" && (list.empty() || list == dev::kAllDevNodes)) {
    return [=]() -> Result<std::string> {
      CAIRN_RETURN_IF_ERROR(cluster.nodes->StartStopped());
      return std::string();
    };
  }
  if (list.find_first_of(", ") == std::string::npos || (nodes.ok() && nodes->empty()) ||
      !ParseSingleNodeAction(command + " 1", cluster)) {
    return ParseSingleNodeAction(line, cluster);
  }
  return [=] {
    const auto run = [cluster](const std::string& node_line) {
      return ParseSingleNodeAction(node_line, cluster)();
    };
    return nodes.ok() ? dev::RunForEachNode(command, nodes.value(), run) : nodes.status();
  };
}

/// Executes a command from kDevPromptHelp. Returns false if the line is no such command.
bool ExecuteDevCommand(const std::string& line, DevCluster cluster, DevScreen* screen) {
  std::string message;
  if (const dev::DevAction action = ParseDevAction(line, cluster)) {
    const Result<std::string> result = action();
    message = result.ok() ? result.value() : result.status().message();
  } else if (const auto node = ParseNodeAfter("", line);
             node && line.find(' ') != std::string::npos) {
    message = cluster.nodes->WriteToConsole(*node, line.substr(line.find(' ') + 1)).message();
  } else {
    return false;
  }
  screen->Print(message.empty() ? "" : message + "\n");
  return true;
}

constexpr char kDevPromptHelp[] =
    "kill N\n    kills node N, as kill -9 does; N may be a list, as in kill 1,2 or start 1 2\n"
    "stop N\n    stops node N cleanly\n"
    "power-off N|all\n    kills nodes, and discards what they have not synced\n"
    "start [N]\n    starts node N, or all stopped nodes, again\n"
    "restart [N]\n    stops node N, or all nodes, cleanly and starts them again\n"
    "damage N\n    kills node N, flips a bit in its ledger, and starts it again\n"
    "add [N]\n    starts a new node, and makes it a member\n"
    "remove N\n    takes node N out of the cluster, and stops it\n"
    "N COMMAND\n    types a command at the console of node N, such as 3 printQueue; 3 help lists "
    "them\n";

/// Blocks the stop signals in this thread and in the threads that it starts, and returns them.
sigset_t BlockStopSignals() {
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
void StartShutdownThread(const sigset_t& set, const dev::DevSetup* setup,
                         const dev::OwnerProcess* owner, std::function<void()> stop) {
  std::thread([set, setup, owner, stop = std::move(stop)] {
    const timespec interval{.tv_sec = 0, .tv_nsec = 200'000'000};
    while (::sigtimedwait(&set, nullptr, &interval) < 0 &&
           !(setup->background && setup->registration->IsDeleted()) && !owner->HasExited()) {
    }
    stop();
    ::_exit(0);
  }).detach();
}

/// Handles a request from the control socket.
Result<std::string> HandleDevRequest(const std::string& line, const dev::DevSetup& setup,
                                     DevCluster cluster) {
  if (line == dev::kDevStatusRequest) {
    const Result<text::Json> status = dev::DevStatusJson(setup, cluster.nodes->RunningPids());
    return status.ok() ? Result<std::string>(text::Dump(status.value())) : status.status();
  }
  if (line == dev::kDevStopRequest) {
    CAIRN_RETURN_IF_ERROR(cluster.nodes->StopAll());
    return std::string();
  }
  const dev::DevAction action = ParseDevAction(line, cluster);
  return action ? action() : Status::Usage("`cairn dev` has no command " + text::Quote(line));
}

[[noreturn]] void RunDevPrompt(DevScreen* screen, DevConsole* console, DevCluster cluster) {
  while (const std::optional<std::string> line = screen->editor().Next()) {
    const std::string trimmed(text::Trim(*line));
    if (!ExecuteDevCommand(trimmed, cluster, screen) && !console->Execute(*line)) {
      ::kill(::getpid(), SIGTERM);
      break;
    }
    if (trimmed == "help") {
      screen->Print(kDevPromptHelp);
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
Status AwaitDevNodes(const dev::DevSetup& setup, dev::DevNodes* nodes, client::Client* client,
                     Micros timeout) {
  const auto check_alive = [nodes] {
    const std::map<NodeId, std::string> ended = nodes->ExitedNodes();
    return ended.empty() ? Status::Ok()
                         : Status::Other("node " + std::to_string(ended.begin()->first) +
                                         " did not start: " + ended.begin()->second);
  };
  const Status status =
      health::WaitForConditions(client, {.same_tip = true, .has_cluster_key = setup.is_new},
                                timeout, check_alive)
          .status;
  return status.ok() ? status
                     : Status(status.code(), status.message() + "; the log is " + setup.log_path());
}

/// Prints the page's address again after the nodes' startup logs.
void AnnounceDevPage(const dev::DevSetup* setup, dev::DevNodes* nodes, DevScreen* screen,
                     Micros timeout) {
  constexpr std::chrono::milliseconds kLogDrainDelay{300};
  DevConsole console(setup->cluster.path,
                     screen);  // The prompt's client belongs to another thread.
  Status ready = console.OpenIfChanged();
  ready = ready.ok() ? AwaitDevNodes(*setup, nodes, console.client(), timeout) : ready;
  std::this_thread::sleep_for(kLogDrainDelay);
  screen->Print(
      (ready.ok() ? "\nThe cluster is ready" : "\nThe start is incomplete: " + ready.message()) +
      ". Open the page at " + setup->page_url() + "\n");
}

/// Runs the cluster until the process exits. Returns only if the start fails. `notifier` is null in
/// the foreground.
Status ServeDev(const dev::DevOptions& options, dev::DevSetup* setup,
                const dev::OwnerProcess* owner, dev::StartupNotifier* notifier) {
  std::signal(SIGPIPE, SIG_IGN);
  const sigset_t signals = BlockStopSignals();  // Before any thread starts.
  // In the background, standard output already goes to the log.
  DevScreen screen(
      Shell::CommandNames(),
      setup->background ? storage::FileDescriptor() : dev::OpenLogForAppend(setup->log_path()),
      options.verbose);
  DevConsole console(setup->cluster.path, &screen);
  CAIRN_RETURN_IF_ERROR(console.OpenIfChanged());
  dev::DevPower power(setup->folder);
  dev::DevNodes nodes(
      setup->cluster.path,
      {config::kDevPortVariable + ("=" + std::to_string(setup->port)),
       config::kDevListenVariable + ("=" + setup->listen)},
      [&screen](NodeId node, const std::string& line) { screen.PrintNodeLine(node, line); },
      &power);
  const auto print_line = [&screen](const std::string& line) { screen.Print(line + "\n"); };
  dev::DevMembers members([setup] { return OpenDevClient(setup->cluster.path); }, &nodes,
                          &setup->ports, print_line);
  const DevCluster cluster{&nodes, &members};
  const Status control_status =
      dev::StartDevControlServer(setup->folder, [setup, cluster](const std::string& line) {
        return HandleDevRequest(line, *setup, cluster);
      });
  if (!control_status.ok() && notifier != nullptr) {
    return control_status;
  }
  const auto stop = [&] {
    if (setup->registration->IsDeleted()) {
      (void)nodes.StopAll(SIGKILL);  // Leave the path alone: a new cluster may be using it.
    } else {
      (void)nodes.StopAll();  // The log has each node's errors.
      dev::RemoveDevSocket(setup->folder);
      power.RemoveJournals();
    }
    setup->registration->Withdraw();
    terminal::RestoreTerminal();
  };
  StartShutdownThread(signals, setup, owner, stop);
  dev::DevPageServer page(
      setup, &power, [cluster](const std::string& line) { return ParseDevAction(line, cluster); },
      print_line);
  screen.Print(dev::DevSetupText(*setup) +
               (control_status.ok() ? "" : control_status.message() + "\n"));
  if (screen.is_brief()) {
    print_line("The whole log is in " + setup->log_path() + ", and --verbose shows it here.");
  }
  for (const config::NodeAddress& node : setup->cluster.nodes) {
    (void)nodes.Start(node.id);
  }
  if (notifier != nullptr) {
    const Status ready = AwaitDevNodes(*setup, &nodes, console.client(), options.timeout);
    const std::string banner =
        options.json ? text::Dump(dev::DevSetupJson(*setup)) + "\n" : dev::DevSetupText(*setup);
    if (!ready.ok() || !notifier->NotifyReady(banner)) {
      stop();
      notifier->FailAndExit(ready.ok() ? Status::Other("the start was interrupted") : ready);
    }
  } else {
    std::thread(AnnounceDevPage, setup, &nodes, &screen, options.timeout).detach();
  }
  RunDevPrompt(&screen, &console, cluster);
}

/// Returns only if the start fails.
Status SetUpAndServeDev(const dev::DevOptions& options, dev::StartupNotifier* notifier) {
  const dev::OwnerProcess owner(options.owner);
  if (owner.HasExited()) {
    return Status::Usage("there is no process " + std::to_string(options.owner) +
                         "; give --owner the id of a running process, such as $$ in a shell");
  }
  dev::DevSetup setup;
  CAIRN_RETURN_IF_ERROR(dev::PrepareDevSetup(options, &setup));
  if (notifier != nullptr) {
    CAIRN_RETURN_IF_ERROR(dev::RedirectOutputTo(setup.log_path()));
  }
  return ServeDev(options, &setup, &owner, notifier);
}

}  // namespace

int RunDev(const dev::DevOptions& options, const Streams& streams) {
  if (!options.background) {
    return ReportError(streams, false, "dev", SetUpAndServeDev(options, nullptr));
  }
  const Result<std::string> started = dev::RunInBackground(
      [&options](dev::StartupNotifier* notifier) { return SetUpAndServeDev(options, notifier); });
  if (!started.ok()) {
    return ReportError(streams, options.json, "dev", started.status());
  }
  *(options.json ? streams.out : streams.err) << started.value();
  return FinishOutput(streams, Code::kOk);
}

}  // namespace cairn::cli
