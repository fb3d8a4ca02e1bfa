#include "cli/server/server.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <iterator>
#include <sstream>
#include <thread>
#include <utility>

#include "base/common/fatal.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/log_context.h"
#include "base/text/text.h"
#include "cli/server/console_channel.h"
#include "cli/server/log.h"
#include "cli/server/server_console.h"
#include "cli/server/service_manager.h"
#include "cli/server/signals.h"
#include "cli/server/startup_log.h"
#include "cli/terminal/job_control.h"
#include "cli/terminal/line_editor.h"
#include "config/cluster.h"
#include "config/listen.h"
#include "config/members_file.h"
#include "config/own_key.h"
#include "config/running_dev.h"
#include "node/checkpoints/archive.h"
#include "node/faults/sync_faults.h"
#include "node/node.h"
#include "node/start/resource_checks.h"
#include "node/start/restart.h"
#include "node/start/start_up.h"
#include "storage/files/files.h"
#include "storage/files/lost_files.h"
#include "storage/files/tracked_files.h"

namespace cairn::cli {
namespace {

/// Signals to the restarted process that an injected fault has wiped the data directory.
constexpr char kWipedVariable[] = "CAIRN_WIPED";

int PrintServerError(const Status& status) {
  std::cerr << "cairn: " << status.message() << std::endl;
  return ExitCode(status.code());
}

/// Shows a progress bar after the first second, or logs every five seconds if there is no terminal.
class ProgressBar {
 public:
  void Show(Slot done, Slot total) {
    const Micros now = system::MonotonicNow();
    if (::isatty(STDERR_FILENO) == 0) {
      if (now - logged_at_ >= 5 * kSecond) {
        logged_at_ = now;
        spdlog::info("verifying the chain: {} of {} blocks", done, total);
      }
      return;
    }
    if (now - start_time_ < 1'000'000 || now - shown_at_ < 100'000) {
      return;
    }
    shown_at_ = now;
    const auto width = static_cast<int>(40 * done / total);
    std::fprintf(stderr, "\rverifying the chain [%.*s%*s] %llu of %llu blocks", width,
                 "########################################", 40 - width, "",
                 static_cast<unsigned long long>(done), static_cast<unsigned long long>(total));
  }
  ~ProgressBar() {
    if (shown_at_ != 0) {
      std::fprintf(stderr, "\n");
    }
  }

 private:
  Micros start_time_ = system::MonotonicNow();
  Micros shown_at_ = 0;
  Micros logged_at_ = start_time_;
};

/// Starts the console thread. It is detached, because it may block on its terminal forever.
void StartConsole(ConsoleChannel* channel, NodeId id) {
  // Never freed, because the log draws through the editor until the process exits.
  auto* const editor = new terminal::LineEditor("server " + std::to_string(id) + "> ",
                                                ServerConsole::CommandNames());
  AttachLogEditor(editor);
  std::thread([channel, id, editor] {
    while (const auto line = editor->Next()) {
      ConsolePage page = channel->Send(*line);
      std::cout << page.text << std::flush;
      while (page.more) {
        page = channel->Next();
        std::cout << page.text << std::flush;
      }
    }
    if (editor->error().code() == Code::kUsage) {
      std::cout << "the console is closed: " << editor->error().message() << std::endl;
    }
    if (editor->interactive()) {
      std::cout << "\nGoodbye: the console is closed, and node " << id
                << " keeps serving (Ctrl-C stops it).\n"
                << std::flush;
    }
  }).detach();
}

/// Handles the console's pending request, if any. Returns true if the command was to quit.
bool HandleConsoleRequest(ConsoleChannel* channel, ServerConsole* console) {
  const auto request = channel->TakeRequest();
  if (!request) {
    return false;
  }
  (void)TakeLastDrawnLine();
  ConsolePage page = request->next ? console->NextPage() : console->Execute(request->line);
  if (page.text == TakeLastDrawnLine() + "\n") {
    page.text.clear();  // The log has just printed this on the same terminal.
  }
  const bool quit = page.quit;
  if (!quit) {
    channel->Reply(std::move(page));
  }
  return quit;
}

/// Returns the port of the web page of `cairn dev`, or 0 if that did not start this process.
std::uint16_t DevPort() {
  const char* const port = std::getenv(config::kDevPortVariable);
  return port == nullptr ? 0 : static_cast<std::uint16_t>(std::strtoul(port, nullptr, 10));
}

std::optional<std::vector<std::uint16_t>> CrashTestPorts() {
  const char* const variable = std::getenv(config::kCrashTestNodeVariable);
  if (variable == nullptr) {
    return std::nullopt;
  }
  std::istringstream ports(variable);
  return std::vector(std::istream_iterator<std::uint16_t>(ports), {});
}

std::string DevListen() {
  const char* const address = std::getenv(config::kDevListenVariable);
  return address == nullptr || DevPort() == 0 ? "" : address;
}

/// Loads the cluster file, and applies the node's --key and --listen.
Result<config::Cluster> LoadServerCluster(const ServerArgs& args) {
  const auto file = config::FindClusterFile(args.config);
  CAIRN_RETURN_IF_ERROR(file.status());
  auto cluster = config::LoadCluster(file.value());
  CAIRN_RETURN_IF_ERROR(cluster.status());
  if (cluster->Find(args.id) == nullptr) {
    std::vector<NodeId> known;
    for (const config::NodeAddress& node : cluster->nodes) {
      known.push_back(node.id);
    }
    return Status::Usage("there is no node " + std::to_string(args.id) + " in " + cluster->path +
                         ": choose one of its nodes, " + text::JoinWords(known, "or") +
                         ", or name another file with --config");
  }
  cluster = config::WithNodeKey(std::move(cluster).value(), args.id, args.key);
  CAIRN_RETURN_IF_ERROR(cluster.status());
  CAIRN_RETURN_IF_ERROR(config::CheckListen(cluster.value(), args.id, args.listen));
  config::Cluster result = std::move(cluster).value();
  result.listen = args.listen;
  return result;
}

/// Restarts a node that waits to join when a relevant part of its cluster file changes.
class JoinFileMonitor {
 public:
  /// `args` must outlive this object.
  JoinFileMonitor(const ServerArgs& args, const config::Cluster& cluster)
      : args_(args), initial_text_(Format(cluster)), last_text_(initial_text_) {}

  void Poll() {
    const Result<config::Cluster> file = LoadServerCluster(args_);
    const std::string text = file.ok() ? Format(file.value()) : file.status().message();
    // A file that is being written may be incomplete, so two reads must agree.
    const bool is_stable = std::exchange(last_text_, text) == text;
    if (!is_stable || text == initial_text_) {
      return;
    }
    if (file.ok()) {
      start::RestartAfterProgress("the cluster file " + file->path + " has changed");
    }
    if (std::exchange(logged_text_, text) != text) {
      spdlog::warn("keeps the cluster file as it was at the start: {}", text);
    }
  }

 private:
  static std::string Format(const config::Cluster& file) {
    return config::FormatCluster(file, {.entries = config::ToMemberEntries(file)},
                                 file.cluster_key);
  }

  const ServerArgs& args_;
  const std::string initial_text_;
  std::string last_text_;
  std::string logged_text_;
};

Result<node::DurableState> StartUpWithLogging(const ServerArgs& args,
                                              const config::Cluster& cluster, Signals& signals,
                                              ServiceManager* manager) {
  const StartupSignalHandler signal_handler(signals, manager);
  const std::string directory =
      args.data.empty() ? config::DefaultDataDirectory(cluster, args.id) : args.data;
  if (const char* const journal = std::getenv(config::kDevJournalVariable)) {
    node::JournalSyncs(directory, journal);
  }
  storage::TrackDirectory(storage::AbsolutePath(directory), [manager] { manager->PingWatchdog(); });
  ProgressBar bar;
  JoinFileMonitor monitor(args, cluster);
  return start::StartUp(directory, cluster, args.id,
                        {[](const std::string& line) { spdlog::warn(line); },
                         [&bar](Slot done, Slot total) { bar.Show(done, total); },
                         [](const std::string& why) { start::RestartNow(why); },
                         [](const std::string& line) { spdlog::info(line); },
                         [manager](const std::string& line) { manager->NotifyWaiting(line); },
                         [&monitor] { monitor.Poll(); }});
}

void LogConsoleTrace(node::Node* node) {
  for (const api::TraceEvent& event : node->trace().TakeConsoleEvents()) {
    LogTrace(event);
  }
}

/// Runs the node until it is asked to stop or must restart. Returns true for a stop, which wins.
bool Serve(node::Node* node, NodeId id, Signals& signals, ServiceManager* manager) {
  // Never freed, because the console thread may be waiting on it.
  auto* const channel = new ConsoleChannel;
  ServerConsole console(node);
  StartConsole(channel, id);
  bool quit = false;
  while (!quit && !node->restart_reason()) {
    const bool woken = node->RunOnce({signals.fd(), channel->fd()});
    manager->NotifyServing([node] { return node->Report(); });
    quit = woken && (signals.TakeStop() || HandleConsoleRequest(channel, &console));
    if (signals.TakeReload()) {                      // The SIGHUP may have arrived during startup.
      manager->NotifyReloaded(node->Reload().ok());  // Reload logs its own result.
    }
    LogConsoleTrace(node);
  }
  return quit;
}

[[noreturn]] void RestartServer(const node::Node& node, const std::string& why) {
  terminal::RestoreTerminal();
  if (node.is_wiped()) {
    ::setenv(kWipedVariable, "1", 1);
  }
  if (node.is_wiped() || node.has_new_base() || node.has_lost_files()) {
    start::RestartAfterProgress(why);
  }
  const auto& reason = node.exit_reason();
  const system::ScopedLogPeers about{reason ? reason->peer : 0};
  start::RestartNow(why);
}

/// Runs the node until it has handed over and finished its calls, or a second stop signal arrives.
void DrainNode(node::Node* node, Signals& signals) {
  node->BeginShutdown();
  for (bool forced = false; !forced && !node->IsShutdownDone() && !node->restart_reason();) {
    forced = node->RunOnce({signals.fd()}) && signals.TakeStop();
    LogConsoleTrace(node);
  }
}

/// Ends the process without closing its databases, which must write nothing more.
[[noreturn]] void RestoreFilesAndExit() {
  const Status restored = storage::RestoreLostFiles();
  terminal::RestoreTerminal();
  if (!restored.ok()) {
    StopNow(Status::Integrity("this node stops without its lost files, which it can't restore: " +
                              restored.message()));
  }
  ::_exit(0);
}

/// Leaves no block only in a log. Does not return if files are lost.
Status FlushForStop(const node::DurableState& durable) {
  const Status flushed = storage::IsLost(durable.directory.Sub("ledger"))
                             ? Status::Ok()
                             : durable.ledger->FlushForStop();
  if (const std::string lost = storage::FindLostFile(); !lost.empty()) {
    spdlog::warn("stops, and tries to save its data after the loss of {}", lost);
    RestoreFilesAndExit();
  }
  spdlog::info("stops cleanly");
  return flushed.ok() ? durable.state->Flush() : flushed;
}

void WarnIfOldClusterVersion(const ServerArgs& args) {
  if (args.cluster_version < kNewestVersion) {
    spdlog::warn(
        "--cluster-version and CAIRN_CLUSTER_VERSION have no effect, because a new cluster forms "
        "at "
        "version {} if all its nodes support it: remove the setting",
        kNewestVersion);
  }
}

}  // namespace

int RunServer(const ServerArgs& args) {
  const auto trace = api::ParseTraceKinds({args.trace});
  if (!args.trace.empty() && !trace.ok()) {
    return PrintServerError(trace.status());
  }
  const auto cluster = LoadServerCluster(args);
  if (!cluster.ok()) {
    return PrintServerError(cluster.status());
  }
  if (const Status known = start::CheckUsersCanBeIdentified(cluster.value()); !known.ok()) {
    return PrintServerError(known);
  }
  const bool was_wiped = std::getenv(kWipedVariable) != nullptr;
  ::unsetenv(kWipedVariable);
  Signals signals;  // before any thread starts
  LogStyle style = args.log;
  style.force_emphasis =
      std::getenv(config::kDevPortVariable) != nullptr;  // `cairn dev` reads the log from a pipe.
  InitLog(args.id, style);
  WarnIfOldClusterVersion(args);
  if (!args.archive.empty()) {
    if (const Status writable = node::PrepareArchiveFolder(args.archive); !writable.ok()) {
      return PrintServerError(writable);
    }
  }
  ServiceManager manager;
  auto started = StartUpWithLogging(args, cluster.value(), signals, &manager);
  if (!started.ok()) {
    return PrintServerError(started.status());
  }
  node::DurableState durable = std::move(started).value();
  auto node = node::Node::Open(cluster.value(), args.id, &durable,
                               {.read_log = RecentLog,
                                .on_status = SetLogState,
                                .dev_port = DevPort(),
                                .dev_listen = DevListen(),
                                .crash_test_ports = CrashTestPorts(),
                                .checkpoint_bytes = args.checkpoint_bytes,
                                .archive = args.archive});
  if (!node.ok()) {
    return PrintServerError(node.status());
  }
  LogStartup(cluster.value(), args.id, durable, was_wiped, /*is_dev=*/DevPort() != 0);
  node.value()->trace().SetConsoleKinds(args.trace.empty() ? 0 : trace.value());
  const bool must_stop = Serve(node->get(), args.id, signals, &manager);
  if (const auto& why = node.value()->restart_reason(); why && !must_stop) {
    node.value()->DeliverLastReplies(node.value()->is_wiped() ? "wipe" : "restart");
    RestartServer(*node.value(), *why);
  }
  manager.NotifyStopping();
  DrainNode(node->get(), signals);
  if (const auto& why = node.value()->restart_reason()) {
    spdlog::warn("stopping; the next start handles this: {}", *why);
    RestoreFilesAndExit();
  }
  node.value()->DeliverLastReplies("stop");
  {
    // Close the ports before the flush, so that no client waits on a port that nobody serves.
    const std::unique_ptr<node::Node> closed = std::move(node).value();
  }
  const Status flushed = FlushForStop(durable);
  terminal::RestoreTerminal();
  return flushed.ok() ? 0 : PrintServerError(flushed);
}

}  // namespace cairn::cli
