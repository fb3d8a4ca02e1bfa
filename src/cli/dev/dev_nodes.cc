#include "cli/dev/dev_nodes.h"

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
#include "cli/server/log.h"

namespace cairn::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kTimeToDie{1};

/// Runs in the child between fork and exec, where only system calls are safe.
[[noreturn]] void Become(char* const* words, char* const* environment, int input, int output) {
  ::setpgid(0, 0);  // Only the parent gets Ctrl-C, and then stops the nodes cleanly.
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::dup2(input, STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  ::execve("/proc/self/exe", words, environment);
  ::_exit(127);
}

std::string DescribeEnd(int status) {
  return WIFSIGNALED(status)
             ? "was ended by " + system::SignalName(WTERMSIG(status)).value_or("a real-time signal")
             : "ended with exit code " + std::to_string(WEXITSTATUS(status));
}

Result<std::string> LargestFile(const std::string& directory) {
  std::error_code error;
  std::pair<std::uintmax_t, std::string> largest;
  for (fs::directory_iterator file(directory, error), end; !error && file != end;
       file.increment(error)) {
    const std::string ending = file->path().extension();
    if (ending == ".sst" || ending == ".log") {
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
  const std::size_t at = end / 2;
  file.clear();
  file.seekp(static_cast<std::streamoff>(at));
  file.put(static_cast<char>(bytes[at] ^ 0x10));
  file.close();
  return file.fail() ? Result<std::string>(Status::Other("can't write " + path))
                     : "a bit was flipped at byte " + std::to_string(at) + " of " + path;
}

}  // namespace

DevNodes::DevNodes(std::string cluster_file, std::vector<std::string> variables,
                   std::function<void(NodeId, const std::string&)> print)
    : cluster_file_(std::move(cluster_file)),
      variables_(std::move(variables)),
      print_(std::move(print)) {}

void DevNodes::Stop(int signal) {
  std::unique_lock lock(mutex_);
  over_ = true;
  for (const auto& [node, child] : children_) {
    if (child.pid > 0) {
      ::kill(child.pid, signal);
    }
  }
  changed_.wait(lock, [this] { return threads_ == 0; });
}

Result<config::Cluster> DevNodes::FileWith(NodeId node) const {
  Result<config::Cluster> file = config::LoadCluster(cluster_file_);
  if (file.ok() && file->Find(node) == nullptr) {
    return Status::Usage("there is no node " + std::to_string(node) + " in " + cluster_file_);
  }
  return file;
}

Status DevNodes::Start(NodeId node) {
  if (const Result<config::Cluster> file = FileWith(node); !file.ok()) {
    return file.status();
  }
  std::unique_lock lock(mutex_);
  // A node that a fault has killed closes its connections shortly before its process exits.
  changed_.wait_for(lock, kTimeToDie, [&] { return children_[node].pid == 0; });
  if (over_ || children_[node].pid != 0) {
    return Status::Usage("node " + std::to_string(node) + " is already running");
  }
  ended_.erase(node);
  children_[node].pid = -1;  // Starting.
  ++threads_;
  std::thread([this, node] { Run(node); }).detach();
  return Status::Ok();
}

void DevNodes::Run(NodeId node) {
  std::array<int, 2> input{};
  std::array<int, 2> output{};
  int status = 127 << 8;
  std::string last_line;
  if (::pipe2(input.data(), O_CLOEXEC) == 0 && ::pipe2(output.data(), O_CLOEXEC) == 0) {
    std::array<std::string, 5> words = {"cairn", "server", std::to_string(node), "--config",
                                        cluster_file_};
    std::array<char*, words.size() + 1> arguments{};
    std::ranges::transform(words, arguments.begin(), [](std::string& word) { return word.data(); });
    std::vector<char*> variables;
    for (char** variable = environ; *variable != nullptr; ++variable) {
      if (std::strncmp(*variable, "CAIRN_", 6) != 0) {
        variables.push_back(*variable);
      }
    }
    for (std::string& variable : variables_) {
      variables.push_back(variable.data());
    }
    variables.push_back(nullptr);
    const int pid = ::fork();
    if (pid == 0) {
      Become(arguments.data(), variables.data(), input[0], output[1]);
    }
    ::close(input[0]);
    ::close(output[1]);
    if (pid > 0) {  // kill(-1) would signal all processes.
      {
        const std::lock_guard lock(mutex_);
        children_[node] = {pid, input[1]};
        changed_.notify_all();
        if (over_) {
          ::kill(pid, SIGTERM);
        }
      }
      last_line = PassOn(node, output[0]);
      TakeEmphasis(&last_line);
      ::waitpid(pid, &status, 0);
    } else {
      ::close(input[1]);
    }
    ::close(output[0]);
  }
  print_(node, DescribeEnd(status));
  const std::lock_guard lock(mutex_);
  ::close(std::exchange(children_[node], {}).input);
  ended_[node] = last_line.empty() ? DescribeEnd(status) : last_line;
  --threads_;
  changed_.notify_all();
}

std::string DevNodes::PassOn(NodeId node, int output) {
  std::string line;
  std::string held;
  std::array<char, 4096> buffer;
  for (;;) {
    const ssize_t count = ::read(output, buffer.data(), buffer.size());
    if (count < 0 && errno == EINTR) {
      continue;
    }
    if (count <= 0) {
      return line;
    }
    held.append(buffer.data(), static_cast<std::size_t>(count));
    std::size_t begin = 0;
    for (std::size_t end = held.find('\n'); end != std::string::npos;
         end = held.find('\n', begin)) {
      line = held.substr(begin, end - begin);
      print_(node, line);
      begin = end + 1;
    }
    held.erase(0, begin);
  }
}

Status DevNodes::Type(NodeId node, const std::string& line) {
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

bool DevNodes::End(NodeId node, int signal) {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return children_[node].pid >= 0; });
  const int pid = children_[node].pid;
  if (pid > 0) {
    ::kill(pid, signal);
    changed_.wait(lock, [&] { return children_[node].pid != pid; });
  }
  return pid > 0;
}

Status DevNodes::EndRunning(NodeId node, int signal) {
  if (End(node, signal)) {
    return Status::Ok();
  }
  const Result<config::Cluster> file = FileWith(node);
  const std::string id = std::to_string(node);
  return file.ok() ? Status::Usage("node " + id + " is not running; `cairn dev start " + id +
                                   "` starts it")
                   : file.status();
}

Status DevNodes::Restart(NodeId node) {
  const Result<config::Cluster> file =
      node == 0 ? config::LoadCluster(cluster_file_) : FileWith(node);
  CAIRN_RETURN_IF_ERROR(file.status());
  std::vector<config::NodeAddress> chosen = file->nodes;
  std::erase_if(chosen,
                [node](const config::NodeAddress& each) { return node != 0 && each.id != node; });
  for (const config::NodeAddress& each : chosen) {
    End(each.id, SIGTERM);
  }
  for (const config::NodeAddress& each : chosen) {
    CAIRN_RETURN_IF_ERROR(Start(each.id));
  }
  return Status::Ok();
}

std::map<NodeId, int> DevNodes::Running() {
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

std::map<NodeId, std::string> DevNodes::Ended() {
  const std::lock_guard lock(mutex_);
  return ended_;
}

Result<std::string> DevNodes::Damage(NodeId node) {
  const Result<config::Cluster> cluster = FileWith(node);
  CAIRN_RETURN_IF_ERROR(cluster.status());
  if (!cluster->allow_faults) {
    return Status::Denied(
        "this cluster allows no faults; set allow_faults = true under [cluster] in " +
        cluster->path);
  }
  End(node, SIGKILL);
  const Result<std::string> file =
      LargestFile(config::DefaultDataDirectory(cluster.value(), node) + "/ledger");
  Result<std::string> done = file.ok() ? FlipBit(file.value()) : file;
  const Status started = Start(node);
  return done.ok() && !started.ok() ? Result<std::string>(started) : done;
}

}  // namespace cairn::cli
