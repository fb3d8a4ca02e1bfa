#include "dev/background.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <string_view>
#include <utility>

#include "base/system/file.h"
#include "storage/files/files.h"

namespace cairn::dev {
namespace {

constexpr std::size_t kMaxStartupMessageBytes = 64 * 1024;

/// Starts a new session, points the standard descriptors to /dev/null, and closes all others except
/// `kept_fd`.
void DetachFromCaller(int kept_fd) {
  ::setsid();
  const int dev_null = ::open("/dev/null", O_RDWR);
  for (const int standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    ::dup2(dev_null, standard);
  }
  // glibc has closefrom only from version 2.34.
  int highest = kept_fd;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", ignored)) {
    highest = std::max(highest, std::stoi(entry.path().filename().string()));
  }
  for (int other = STDERR_FILENO + 1; other <= highest; ++other) {
    if (other != kept_fd) {
      ::close(other);
    }
  }
}

}  // namespace

bool StartupNotifier::Send(Code code, const std::string& payload) {
  const std::string message = static_cast<char>(code) + payload;
  const bool is_sent =
      ::write(pipe_, message.data(), message.size()) == static_cast<ssize_t>(message.size());
  ::close(std::exchange(pipe_, -1));
  return is_sent;
}

bool StartupNotifier::NotifyReady(const std::string& payload) { return Send(Code::kOk, payload); }

void StartupNotifier::FailAndExit(const Status& status) {
  (void)Send(status.code(), status.message());
  ::_exit(ExitCode(status.code()));
}

Result<std::string> RunInBackground(const std::function<Status(StartupNotifier*)>& work) {
  std::array<int, 2> pipe_fds = {-1, -1};
  const int pid = ::pipe2(pipe_fds.data(), O_CLOEXEC) == 0 ? ::fork() : -1;
  if (pid == 0) {
    DetachFromCaller(pipe_fds[1]);
    StartupNotifier notifier(pipe_fds[1]);
    notifier.FailAndExit(work(&notifier));
  }
  const int error = errno;
  const storage::FileDescriptor input(pipe_fds[0]);
  ::close(pipe_fds[1]);
  if (pid < 0) {
    return Status::Other("can't start a process: " + storage::ErrnoText(error));
  }
  const Result<std::string> message = system::ReadAll(input.get(), kMaxStartupMessageBytes);
  if (!message.ok() || message->empty()) {
    return Status::Other("the cluster was stopped before it was ready; see dev.log in its folder");
  }
  const auto code = static_cast<Code>(message->front());
  if (code == Code::kOk) {
    return message->substr(1);
  }
  ::waitpid(pid, nullptr, 0);  // The child's ports are free once it has exited.
  return Status(code, message->substr(1));
}

OwnerProcess::OwnerProcess(int pid)
    : pid_(pid),
      stat_(::open(("/proc/" + std::to_string(pid) + "/stat").c_str(), O_RDONLY | O_CLOEXEC)) {}

bool OwnerProcess::HasExited() const {
  // Fits the pid, the name in parentheses and the state; see proc(5).
  std::array<char, 128> start{};
  const ssize_t size = pid_ == 0 ? 0 : ::pread(stat_.get(), start.data(), start.size(), 0);
  const std::string_view stat(start.data(), size < 0 ? 0 : static_cast<std::size_t>(size));
  return size < 0 || (size > 0 && stat.substr(stat.rfind(')')).starts_with(") Z"));
}

storage::FileDescriptor OpenLogForAppend(const std::string& path) {
  return storage::FileDescriptor(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0600));
}

Status RedirectOutputTo(const std::string& path) {
  const storage::FileDescriptor file = OpenLogForAppend(path);
  return file.valid() && ::dup2(file.get(), STDOUT_FILENO) >= 0 &&
                 ::dup2(file.get(), STDERR_FILENO) >= 0
             ? Status::Ok()
             : storage::SystemError("write", path, errno);
}

}  // namespace cairn::dev
