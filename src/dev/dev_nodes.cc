#include "dev/dev_nodes.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <thread>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/signal_name.h"
#include "config/running_dev.h"
#include "node/observe/log_emphasis.h"

namespace cairn::dev {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kNodeExitTimeout{1};

/// Runs in the child between fork and exec, where only system calls are safe.
[[noreturn]] void ExecNode(char* const* argv, char* const* environment, int input, int output) {
  ::setpgid(0, 0);  // Only the parent gets Ctrl-C, and then stops the nodes cleanly.
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::dup2(input, STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  ::execve("/proc/self/exe", argv, environment);
  ::_exit(127);
}

std::string DescribeWaitStatus(int status) {
  return WIFSIGNALED(status)
             ? "was ended by " + system::SignalName(WTERMSIG(status)).value_or("a real-time signal")
             : "ended with exit code " + std::to_string(WEXITSTATUS(status));
}

Result<std::string> LargestLedgerFile(const std::string& directory) {
  std::error_code error;
  std::pair<std::uintmax_t, std::string> largest;
  for (fs::directory_iterator file(directory, error), end; !error && file != end;
       file.increment(error)) {
    const std::string extension = file->path().extension();
    if (extension == ".sst" || extension == ".log") {
      largest = std::max(largest, {file->file_size(error), file->path().string()});
    }
  }
  return largest.first > 0 ? Result<std::string>(largest.second)
                           : Status::NotFound("there is no file to damage in " + directory);
}

Result<std::string> FlipBit(const std::string& path) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const std::string bytes{std::istreambuf_iterator<char>(file), {}};
  // A write-ahead log is padded with zeros after its data.
  const std::size_t end = bytes.find_last_not_of('\0');
  if (!file || end == std::string::npos) {
    return Status::Other("can't read " + path);
  }
  const std::size_t offset = end / 2;
  file.clear();
  file.seekp(static_cast<std::streamoff>(offset));
  file.put(static_cast<char>(bytes[offset] ^ 0x10));
  file.close();
  return file.fail() ? Result<std::string>(Status::Other("can't write " + path))
                     : "a bit was flipped at byte " + std::to_string(offset) + " of " + path;
}

Status CheckFaultsAllowed(const config::Cluster& cluster) {
  return cluster.allow_faults
             ? Status::Ok()
             : Status::Denied(
                   "this cluster allows no faults; set allow_faults = true under [cluster] in " +
                   cluster.path);
}

}  // namespace

DevNodes::DevNodes(std::string cluster_file, std::vector<std::string> variables,
                   std::function<void(NodeId, const std::string&)> print, DevPower* power)
    : cluster_file_(std::move(cluster_file)),
      variables_(std::move(variables)),
      print_(std::move(print)),
      power_(power) {}

Status DevNodes::StopAll(int signal) {
  std::unique_lock lock(mutex_);
  is_stopping_ = true;
  std::vector<NodeId> stopped;
  for (const auto& [node, child] : children_) {
    if (child.pid > 0) {
      ::kill(child.pid, signal);
      stopped.push_back(node);
    }
  }
  changed_.wait(lock, [this] { return thread_count_ == 0; });
  lock.unlock();
  return CheckStopped(stopped);
}

Status DevNodes::CheckStopped(const std::vector<NodeId>& nodes) {
  const std::lock_guard lock(mutex_);
  for (const NodeId node : nodes) {
    if (const int status = wait_status_[node]; WIFEXITED(status) && WEXITSTATUS(status) != 0) {
      return {WEXITSTATUS(status) == ExitCode(Code::kIntegrity) ? Code::kIntegrity : Code::kOther,
              "node " + std::to_string(node) + " failed: " + exited_[node]};
    }
  }
  return Status::Ok();
}

Result<config::Cluster> DevNodes::LoadFileWithNode(NodeId node) const {
  Result<config::Cluster> file = config::LoadCluster(cluster_file_);
  if (file.ok() && file->Find(node) == nullptr) {
    return Status::Usage("there is no node " + std::to_string(node) + " in " + cluster_file_);
  }
  return file;
}

Status DevNodes::Start(NodeId node) {
  const Result<config::Cluster> file = LoadFileWithNode(node);
  CAIRN_RETURN_IF_ERROR(file.status());
  const std::lock_guard no_power_cut(power_mutex_);
  std::unique_lock lock(mutex_);
  // A node that a fault has killed closes its connections shortly before its process exits.
  changed_.wait_for(lock, kNodeExitTimeout, [&] { return children_[node].pid == 0; });
  if (is_stopping_ || children_[node].pid != 0) {
    return Status::Usage("node " + std::to_string(node) + " is already running");
  }
  exited_.erase(node);
  children_[node].pid = -1;  // Starting.
  ++thread_count_;
  const std::string journal = power_ == nullptr ? "" : power_->BeforeStart(file.value(), node);
  std::thread([this, node, journal] { Run(node, journal); }).detach();
  return Status::Ok();
}

Status DevNodes::StartStopped() {
  const Result<config::Cluster> file = config::LoadCluster(cluster_file_);
  CAIRN_RETURN_IF_ERROR(file.status());
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, kNodeExitTimeout, [this] { return thread_count_ == 0; });  // As in Start.
  lock.unlock();
  const std::map<NodeId, int> running = RunningPids();
  for (const config::NodeAddress& node : file->nodes) {
    CAIRN_RETURN_IF_ERROR(running.contains(node.id) ? Status::Ok() : Start(node.id));
  }
  return Status::Ok();
}

void DevNodes::Run(NodeId node, const std::string& journal) {
  std::array<int, 2> input{};
  std::array<int, 2> output{};
  int status = 127 << 8;
  std::string last_line;
  if (::pipe2(input.data(), O_CLOEXEC) == 0 && ::pipe2(output.data(), O_CLOEXEC) == 0) {
    std::array<std::string, 5> args = {"cairn", "server", std::to_string(node), "--config",
                                       cluster_file_};
    std::array<char*, args.size() + 1> argv{};
    std::ranges::transform(args, argv.begin(), [](std::string& arg) { return arg.data(); });
    std::vector<char*> variables;
    for (char** variable = environ; *variable != nullptr; ++variable) {
      if (std::strncmp(*variable, "CAIRN_", 6) != 0) {
        variables.push_back(*variable);
      }
    }
    for (std::string& variable : variables_) {
      variables.push_back(variable.data());
    }
    std::string journal_variable = config::kDevJournalVariable + ("=" + journal);
    if (!journal.empty()) {
      variables.push_back(journal_variable.data());
    }
    variables.push_back(nullptr);
    const int pid = ::fork();
    if (pid == 0) {
      ExecNode(argv.data(), variables.data(), input[0], output[1]);
    }
    ::close(input[0]);
    ::close(output[1]);
    if (pid > 0) {  // kill(-1) would signal all processes.
      {
        const std::lock_guard lock(mutex_);
        children_[node] = {pid, input[1]};
        changed_.notify_all();
        if (is_stopping_) {
          ::kill(pid, SIGTERM);
        }
      }
      last_line = ForwardOutput(node, output[0]);
      node::TakeEmphasis(&last_line);
      ::waitpid(pid, &status, 0);
    } else {
      ::close(input[1]);
    }
    ::close(output[0]);
  }
  print_(node, DescribeWaitStatus(status));
  if (power_ != nullptr) {
    power_->AfterExit(node);
  }
  const std::lock_guard lock(mutex_);
  ::close(std::exchange(children_[node], {}).input);
  exited_[node] = last_line.empty() ? DescribeWaitStatus(status) : last_line;
  wait_status_[node] = status;
  --thread_count_;
  changed_.notify_all();
}

std::string DevNodes::ForwardOutput(NodeId node, int output) {
  std::string line;
  std::string pending;
  std::array<char, 4096> buffer;
  for (;;) {
    const ssize_t count = ::read(output, buffer.data(), buffer.size());
    if (count < 0 && errno == EINTR) {
      continue;
    }
    if (count <= 0) {
      return line;
    }
    pending.append(buffer.data(), static_cast<std::size_t>(count));
    std::size_t begin = 0;
    for (std::size_t end = pending.find('\n'); end != std::string::npos;
         end = pending.find('\n', begin)) {
      line = pending.substr(begin, end - begin);
      print_(node, line);
      begin = end + 1;
    }
    pending.erase(0, begin);
  }
}

Status DevNodes::WriteToConsole(NodeId node, const std::string& line) {
  const std::lock_guard lock(mutex_);
  const auto child = children_.find(node);
  if (child == children_.end() || child->second.pid <= 0) {
    return Status::Usage("node " + std::to_string(node) + " is not running: start " +
                         std::to_string(node) + " starts it");
  }
  const std::string typed = line + "\n";
  return ::write(child->second.input, typed.data(), typed.size()) ==
                 static_cast<ssize_t>(typed.size())
             ? Status::Ok()
             : Status::Other("the console of node " + std::to_string(node) +
                             " does not accept input");
}

bool DevNodes::StopIfRunning(NodeId node, int signal) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return children_[node].pid >= 0; });
  const int pid = children_[node].pid;
  if (pid > 0) {
    ::kill(pid, signal);
    changed_.wait(lock, [&] { return children_[node].pid != pid; });
  }
  return pid > 0;
}

Status DevNodes::StopNode(NodeId node, int signal) {
  if (StopIfRunning(node, signal)) {
    return CheckStopped({node});
  }
  const Result<config::Cluster> file = LoadFileWithNode(node);
  const std::string id = std::to_string(node);
  return file.ok() ? Status::Usage("node " + id + " is not running; `cairn dev start " + id +
                                   "` starts it")
                   : file.status();
}

Status DevNodes::Restart(NodeId node) {
  const Result<config::Cluster> file =
      node == 0 ? config::LoadCluster(cluster_file_) : LoadFileWithNode(node);
  CAIRN_RETURN_IF_ERROR(file.status());
  std::vector<config::NodeAddress> chosen = file->nodes;
  std::erase_if(chosen,
                [node](const config::NodeAddress& each) { return node != 0 && each.id != node; });
  std::vector<NodeId> stopped;
  for (const config::NodeAddress& each : chosen) {
    if (StopIfRunning(each.id, SIGTERM)) {
      stopped.push_back(each.id);
    }
  }
  CAIRN_RETURN_IF_ERROR(CheckStopped(stopped));
  for (const config::NodeAddress& each : chosen) {
    CAIRN_RETURN_IF_ERROR(Start(each.id));
  }
  return Status::Ok();
}

std::map<NodeId, int> DevNodes::RunningPids() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] {
    return std::ranges::none_of(children_, [](const auto& each) { return each.second.pid < 0; });
  });
  std::map<NodeId, int> pids;
  for (const auto& [node, child] : children_) {
    if (child.pid > 0) {
      pids[node] = child.pid;
    }
  }
  return pids;
}

std::map<NodeId, std::string> DevNodes::ExitedNodes() {
  const std::lock_guard lock(mutex_);
  return exited_;
}

Result<std::string> DevNodes::Damage(NodeId node) {
  const Result<config::Cluster> cluster = LoadFileWithNode(node);
  CAIRN_RETURN_IF_ERROR(cluster.status());
  CAIRN_RETURN_IF_ERROR(CheckFaultsAllowed(cluster.value()));
  StopIfRunning(node, SIGKILL);
  const Result<std::string> file =
      LargestLedgerFile(config::DefaultDataDirectory(cluster.value(), node) + "/ledger");
  Result<std::string> result = file.ok() ? FlipBit(file.value()) : file;
  const Status started = Start(node);
  return result.ok() && !started.ok() ? Result<std::string>(started) : result;
}

Result<std::string> DevNodes::PowerOff(std::vector<NodeId> nodes) {
  const Result<config::Cluster> file = config::LoadCluster(cluster_file_);
  CAIRN_RETURN_IF_ERROR(file.status());
  CAIRN_RETURN_IF_ERROR(CheckFaultsAllowed(file.value()));
  if (nodes.empty()) {
    std::ranges::transform(file->nodes, std::back_inserter(nodes), &config::NodeAddress::id);
  }
  for (const NodeId node : nodes) {
    CAIRN_RETURN_IF_ERROR(LoadFileWithNode(node).status());
  }
  const std::lock_guard no_start(power_mutex_);
  for (const auto& [node, pid] : RunningPids()) {
    if (std::ranges::count(nodes, node) > 0) {
      ::kill(pid, SIGKILL);
    }
  }
  std::string lines;
  Code code = Code::kOk;
  for (const NodeId node : nodes) {
    StopIfRunning(node, SIGKILL);
    const Result<std::string> loss = power_->Discard(node);
    lines += (lines.empty() ? "" : "\n") + (loss.ok() ? loss.value() : loss.status().message());
    code = loss.ok() ? code : loss.status().code();
  }
  return code == Code::kOk ? Result<std::string>(lines) : Status(code, lines);
}

}  // namespace cairn::dev
