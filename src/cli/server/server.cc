#include "cli/server/server.h"

#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <iterator>
#include <sstream>
#include <thread>
#include <utility>

#include "base/common/check.h"
#include "base/common/fatal.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/log_context.h"
#include "base/system/signal_name.h"
#include "base/text/text.h"
#include "cli/server/console_channel.h"
#include "cli/server/log.h"
#include "cli/server/server_console.h"
#include "cli/server/service_manager.h"
#include "cli/terminal/line_editor.h"
#include "config/cluster.h"
#include "config/host.h"
#include "config/listen.h"
#include "config/members_file.h"
#include "config/own_key.h"
#include "config/running_dev.h"
#include "net/wire/endpoint.h"
#include "net/wire/tcp.h"
#include "node/checkpoints/archive.h"
#include "node/connections.h"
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

/// Delivers signals through a descriptor, and blocks them in all threads that start later, so that
/// no catchable signal except a crash ends the server without a log line.
class Signals {
 public:
  Signals() {
    sigset_t set;
    sigemptyset(&set);
    for (const int number : {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2, SIGALRM, SIGVTALRM,
                             SIGPROF, SIGIO, SIGPWR, SIGSTKFLT, SIGXCPU}) {
      sigaddset(&set, number);
    }
    for (int number = SIGRTMIN; number <= SIGRTMAX; ++number) {
      sigaddset(&set, number);
    }
    pthread_sigmask(SIG_BLOCK, &set, nullptr);
    terminal::BlockTerminalSignals();
    std::signal(SIGPIPE, SIG_IGN);
    fd_ = ::signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
  }

  /// Returns a descriptor that is readable while a signal is pending.
  [[nodiscard]] int fd() const { return fd_; }
  /// Handles the pending signals. Returns true if the server must stop.
  [[nodiscard]] bool TakeStop() {
    signalfd_siginfo info{};
    while (::read(fd_, &info, sizeof info) == sizeof info) {
      const auto number = static_cast<int>(info.ssi_signo);
      const std::string sender = info.ssi_pid == 0 ? std::string("the kernel or a terminal")
                                                   : fmt::format("process {}", info.ssi_pid);
      const std::string name = system::SignalName(number).value_or("");
      if (number == SIGTERM || number == SIGINT) {
        spdlog::info("{} came from {}", name, sender);
        return true;
      }
      if (number == SIGHUP) {
        files_.Reopen();
        reload_ = true;
        continue;
      }
      spdlog::warn(
          "signal {}{} came from {} and is ignored: this node keeps running (SIGTERM stops it; "
          "SIGHUP reloads keys and clients, and reopens the log)",
          number, name.empty() ? "" : fmt::format(" ({})", name), sender);
    }
    return false;
  }
  /// Returns true if TakeStop has seen a SIGHUP since the last call.
  [[nodiscard]] bool TakeReload() { return std::exchange(reload_, false); }

 private:
  int fd_;
  bool reload_ = false;
  LogFiles files_;
};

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

/// Handles signals on its own thread while the node starts. Exiting at once is safe, because
/// startup tolerates kill -9 at any point. Also pings the watchdog: startup may salvage a ledger or
/// wait for other nodes, so no time limit would be right.
class StartupSignalHandler {
 public:
  StartupSignalHandler(Signals& signals, ServiceManager* manager)
      : done_fd_(::eventfd(0, EFD_CLOEXEC)) {
    CAIRN_CHECK(done_fd_ >= 0, "a start has descriptors to spare");
    thread_ = std::thread([this, &signals, manager] {
      std::array<pollfd, 2> items = {{{signals.fd(), POLLIN, 0}, {done_fd_, POLLIN, 0}}};
      while (::poll(items.data(), items.size(), manager->poll_timeout_ms()) < 0 ||
             items[1].revents == 0) {
        manager->PingWatchdog();
        if (signals.TakeStop()) {
          spdlog::info("stops cleanly, before its start-up finished");
          ::_exit(0);
        }
      }
    });
  }
  ~StartupSignalHandler() {
    CAIRN_CHECK(::eventfd_write(done_fd_, 1) == 0, "the event is open");
    thread_.join();
    ::close(done_fd_);
  }
  StartupSignalHandler(const StartupSignalHandler&) = delete;
  StartupSignalHandler& operator=(const StartupSignalHandler&) = delete;

 private:
  int done_fd_;
  std::thread thread_;
};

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

/// Anyone who can edit the cluster file can grant access to the cluster.
void WarnIfClusterFileWritable(const config::Cluster& cluster) {
  struct stat info {};
  if (cluster.has_keys() && ::stat(cluster.path.c_str(), &info) == 0 &&
      (info.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
    spdlog::warn(
        "other users may write {}, and could grant themselves access: run chmod go-w on it",
        cluster.path);
  }
}

/// Describes how the links are protected, for the startup log.
std::string LinksText(const config::Cluster& cluster) {
  if (cluster.has_keys()) {
    return cluster.plain_links
               ? "; links have keys, but links without keys are accepted, too, and a client "
                 "without a key may do everything (plain_links in the cluster file)"
               : "; links have keys";
  }
  return cluster.insecure
             ? "; links have no keys: anybody who reaches this node can read and change "
               "everything (insecure in the cluster file; run `cairn keys init` to secure it)"
             : "";
}

void LogListenAddresses(const config::Cluster& cluster, NodeId id, const std::string& directory) {
  const config::NodeAddress& node = *cluster.Find(id);
  const std::string host = config::ListenHost(cluster, id);
  const Result<std::string> resolved = net::ResolveAddress(host);
  const std::string address = resolved.ok() ? resolved.value() : host;
  const auto endpoint = [](const std::string& name, std::uint16_t port) {
    return name.find(':') == std::string::npos ? fmt::format("{}:{}", name, port)
                                               : fmt::format("[{}]:{}", name, port);
  };
  const std::string page = node.http_port == 0 ? ""
                                               : fmt::format("; the page is at {}://{}/",
                                                             node.tls.enabled() ? "https" : "http",
                                                             endpoint(node.host, node.http_port));
  if (DevPort() == 0) {  // `cairn dev` prints one summary for all its nodes.
    const system::ScopedLogEmphasis summary(system::Emphasis::kSummary);
    spdlog::info("data in {}{}{}; --verbose shows the whole log", directory, page,
                 LinksText(cluster));
  }
  const system::ScopedLogEmphasis dim(system::Emphasis::kDim);
  spdlog::info(
      "listens on {} for clients and {} for nodes{}{}{}{}", endpoint(address, node.client_port),
      endpoint(address, node.peer_port), address == node.host ? "" : ", as " + node.host, page,
      LinksText(cluster),
      cluster.allow_faults ? "; faults are allowed (allow_faults in the cluster file)" : "");
  spdlog::info(node::DescribeConnectionLimits(node, net::FileLimit()));
  if (node.etcd_port != 0 && config::IsUnprotected(node, host)) {
    spdlog::warn("serves etcd's API on {} without {} (insecure in the cluster file)",
                 endpoint(address, node.etcd_port),
                 node.key ? "TLS: anybody on the network can read passwords and data"
                          : "keys: anybody who reaches that port can read and change everything");
  }
  if (config::IsLoopback(address) && !config::IsLoopback(host)) {
    spdlog::warn(
        "{} is the loopback address {} on this machine, so no other machine reaches this node: "
        "correct /etc/hosts, or start it with --listen 0.0.0.0",
        host, address);
  }
}

void LogLostChain(const node::DurableState& durable, bool was_wiped) {
  if (was_wiped) {
    spdlog::info("starts empty after the wipe, and copies the chain from the other nodes");
  } else if (const std::string message = node::DescribeLostChain(durable); !message.empty()) {
    spdlog::error(message);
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
    for (const api::TraceEvent& event : node->trace().TakeConsoleEvents()) {
      LogTrace(event);
    }
  }
  return quit;
}

[[noreturn]] void RestartServer(const node::Node& node, const std::string& why) {
  terminal::RestoreTerminal();
  if (node.has_new_base() || node.has_lost_files()) {
    start::RestartAfterProgress(why);
  }
  if (node.is_wiped()) {
    ::setenv(kWipedVariable, "1", 1);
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
  if (args.cluster_version < kFloorVersion) {
    spdlog::warn(
        "--cluster-version and CAIRN_CLUSTER_VERSION have no effect, because this release runs "
        "every cluster at version {}: remove the setting",
        kFloorVersion);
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
  LogLostChain(durable, was_wiped);
  LogListenAddresses(cluster.value(), args.id, durable.directory.path());
  WarnIfClusterFileWritable(cluster.value());
  if (const std::string warning = config::WildcardWarning(cluster->clients); !warning.empty()) {
    spdlog::warn(warning);
  }
  node.value()->trace().SetConsoleKinds(args.trace.empty() ? 0 : trace.value());
  const bool must_stop = Serve(node->get(), args.id, signals, &manager);
  if (const auto& why = node.value()->restart_reason(); why && !must_stop) {
    node.value()->EndTrace();
    RestartServer(*node.value(), *why);
  }
  manager.NotifyStopping();
  DrainNode(node->get(), signals);
  if (const auto& why = node.value()->restart_reason()) {
    spdlog::warn("stopping; the next start handles this: {}", *why);
    RestoreFilesAndExit();
  }
  {
    // Close the ports before the flush, so that no client waits on a port that nobody serves.
    const std::unique_ptr<node::Node> closed = std::move(node).value();
  }
  const Status flushed = FlushForStop(durable);
  terminal::RestoreTerminal();
  return flushed.ok() ? 0 : PrintServerError(flushed);
}

}  // namespace cairn::cli
