#include "cli/dev/background.h"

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

namespace cairn::cli {
namespace {

constexpr std::size_t kMostStarterBytes = 64 * 1024;

/// Starts a new session, points the standard descriptors to /dev/null, and closes all others except
/// `kept_fd`.
void LeaveTheCaller(int kept) {
  ::setsid();
  const int nothing = ::open("/dev/null", O_RDWR);
  for (const int standard : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    ::dup2(nothing, standard);
  }
  // glibc has closefrom only from version 2.34.
  int highest = kept;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd", ignored)) {
    highest = std::max(highest, std::stoi(entry.path().filename().string()));
  }
  for (int other = STDERR_FILENO + 1; other <= highest; ++other) {
    if (other != kept) {
      ::close(other);
    }
  }
}

}  // namespace

bool DevStarter::Send(Code code, const std::string& words) {
  const std::string message = static_cast<char>(code) + words;
  const bool whole =
      ::write(pipe_, message.data(), message.size()) == static_cast<ssize_t>(message.size());
  ::close(std::exchange(pipe_, -1));
  return whole;
}

bool DevStarter::Tell(const std::string& words) { return Send(Code::kOk, words); }

void DevStarter::Fail(const Status& why) {
  (void)Send(why.code(), why.message());
  ::_exit(ExitCode(why.code()));
}

Result<std::string> RunInBackground(const std::function<Status(DevStarter*)>& work) {
  std::array<int, 2> ends = {-1, -1};
  const int pid = ::pipe2(ends.data(), O_CLOEXEC) == 0 ? ::fork() : -1;
  if (pid == 0) {
    LeaveTheCaller(ends[1]);
    DevStarter starter(ends[1]);
    starter.Fail(work(&starter));
  }
  const int error = errno;
  const storage::FileDescriptor input(ends[0]);
  ::close(ends[1]);
  if (pid < 0) {
    return Status::Other("can't start a process: " + storage::ErrnoText(error));
  }
  const Result<std::string> told = system::ReadAll(input.get(), kMostStarterBytes);
  if (!told.ok() || told->empty()) {
    return Status::Other("the cluster was stopped before it was ready; see dev.log in its folder");
  }
  const auto code = static_cast<Code>(told->front());
  if (code == Code::kOk) {
    return told->substr(1);
  }
  ::waitpid(pid, nullptr, 0);  // The child's ports are free once it has exited.
  return Status(code, told->substr(1));
}

DevOwner::DevOwner(int pid)
    : pid_(pid),
      stat_(::open(("/proc/" + std::to_string(pid) + "/stat").c_str(), O_RDONLY | O_CLOEXEC)) {}

bool DevOwner::HasEnded() const {
  // Fits the pid, the name in parentheses and the state; see proc(5).
  std::array<char, 128> start{};
  const ssize_t size = pid_ == 0 ? 0 : ::pread(stat_.get(), start.data(), start.size(), 0);
  const std::string_view stat(start.data(), size < 0 ? 0 : static_cast<std::size_t>(size));
  return size < 0 || (size > 0 && stat.substr(stat.rfind(')')).starts_with(") Z"));
}

storage::FileDescriptor OpenDevLog(const std::string& path) {
  return storage::FileDescriptor(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0600));
}

Status LogTo(const std::string& path) {
  const storage::FileDescriptor file = OpenDevLog(path);
  return file.valid() && ::dup2(file.get(), STDOUT_FILENO) >= 0 &&
                 ::dup2(file.get(), STDERR_FILENO) >= 0
             ? Status::Ok()
             : storage::SystemError("write", path, errno);
}

}  // namespace cairn::cli
