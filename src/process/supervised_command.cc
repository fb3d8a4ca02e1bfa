#include "process/supervised_command.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "base/system/clock.h"
#include "process/interrupt.h"

namespace cairn::process {
namespace {

/// How often the supervisor checks the deadline and its parent.
constexpr timespec kSupervisorPollInterval = {0, 20'000'000};

Status SpawnError() {
  return Status::Other(std::string("can't start a process: ") + std::strerror(errno));
}

int ExitCodeOf(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/// Maps each process of the machine to its children (proc(5)).
std::multimap<pid_t, pid_t> ReadProcessTree() {
  std::multimap<pid_t, pid_t> children;
  std::error_code error;
  for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end;
       at.increment(error)) {
    std::string stat;
    std::getline(std::ifstream(at->path() / "stat"), stat, '\0');
    pid_t process = 0;
    pid_t parent = 0;
    char state = 0;
    if (std::istringstream(at->path().filename()) >> process &&
        std::istringstream(stat.substr(stat.rfind(')') + 1)) >> state >> parent) {
      children.emplace(parent, process);
    }
  }
  return children;
}

void SignalDescendants(int signal) {
  std::multimap<pid_t, pid_t> children = ReadProcessTree();
  for (std::vector<pid_t> parents = {::getpid()}; !parents.empty();) {
    if (const auto child = children.extract(parents.back())) {
      ::kill(child.mapped(), signal);
      parents.push_back(child.mapped());
    } else {
      parents.pop_back();
    }
  }
}

/// Waits up to one poll interval for a child to exit or a signal to arrive. Returns at once if
/// `child` has already exited.
void AwaitChild(pid_t child = 0) {
  sigset_t sigchld_set;
  ::sigemptyset(&sigchld_set);
  ::sigaddset(&sigchld_set, SIGCHLD);
  ::pthread_sigmask(SIG_BLOCK, &sigchld_set, nullptr);
  siginfo_t ended{};
  if (child == 0 ||
      ::waitid(P_PID, static_cast<id_t>(child), &ended, WEXITED | WNOHANG | WNOWAIT) != 0 ||
      ended.si_pid == 0) {
    ::sigtimedwait(&sigchld_set, nullptr, &kSupervisorPollInterval);
  }
}

/// Sends SIGTERM, then SIGKILL at `kill_at` or once `must_kill` is set. Returns when all are gone.
void TerminateDescendants(Micros kill_at, const std::atomic<bool>& must_kill) {
  SignalDescendants(SIGTERM);
  for (pid_t ended = 0; (ended = ::waitpid(-1, nullptr, WNOHANG)) >= 0;) {
    if (ended > 0) {
      continue;
    }
    if (system::MonotonicNow() >= kill_at || must_kill) {
      SignalDescendants(SIGKILL);
    }
    AwaitChild();
  }
}

bool HasControllingTerminal() {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_CLOEXEC);
  return terminal >= 0 && ::close(terminal) == 0;
}

/// Starts the command in the process group `group`, or in a new group if that is 0. Returns the
/// target for kill(2), which is the new group or else the process alone, or 0 on failure.
pid_t Spawn(const std::vector<std::string>& command, pid_t group) {
  std::vector<char*> argv;
  for (const std::string& argument : command) {
    argv.push_back(const_cast<char*>(argument.c_str()));  // NOLINT: execvp does not change them
  }
  argv.push_back(nullptr);
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child == 0) {
    ::setpgid(0, group);
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (::getppid() == parent && TakeInterrupt() == 0) {
      ::execvp(argv[0], argv.data());
    }
    ::_exit(SupervisedCommand::kCannotRun);
  }
  if (child < 0) {
    return 0;
  }
  ::setpgid(child, group);  // The child does this too, because either process may run first.
  return group == 0 ? -child : child;
}

}  // namespace

struct SupervisedCommand::Shared {
  std::atomic<Micros> deadline;
  std::atomic<bool> overdue;
  std::atomic<int> interrupt_signal;
  std::atomic<bool> got_ctrl_c;  // A Ctrl-C that the supervisor has not handled yet.
  std::atomic<bool> must_kill;
};

Result<SupervisedCommand> SupervisedCommand::Start(const std::vector<std::string>& command,
                                                   Micros deadline, Micros grace, int output) {
  if (::access("/proc/self/stat", R_OK) != 0) {
    return Status::Other("can't find the processes of a command without /proc: mount it");
  }
  void* const memory =
      ::mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) {
    return SpawnError();
  }
  SupervisedCommand started;
  started.grace_ = grace;
  started.is_unattended_ = output >= 0;
  started.shared_.reset(new (memory) Shared{deadline, false, 0, false, false},
                        [](Shared* shared) { ::munmap(shared, sizeof(Shared)); });
  // This process takes over if the supervisor is killed.
  started.adopts_orphans_ = ::prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;
  std::signal(SIGCHLD, SIG_DFL);  // Exit codes are lost if SIGCHLD is ignored.
  const pid_t parent = ::getpid();
  // Only this process group may read the terminal, which ssh and sudo do whatever their stdin is.
  const pid_t group = !started.is_unattended_ && HasControllingTerminal() ? ::getpgrp() : 0;
  started.supervisor_ = ::fork();
  if (started.supervisor_ == 0) {  // Other threads are gone, but the allocator is fork-safe.
    ::setpgid(0, 0);               // Escapes signals that stop or kill the parent's group.
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (started.is_unattended_) {
      ::dup2(::open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
      ::dup2(output, STDOUT_FILENO);
      ::dup2(output, STDERR_FILENO);
    }
    const pid_t child = Spawn(command, group);
    ::_exit(child == 0 ? kCannotRun : started.Supervise(parent, child));
  }
  return started.supervisor_ < 0 ? Result<SupervisedCommand>(SpawnError()) : started;
}

int SupervisedCommand::Supervise(pid_t parent, pid_t command) const {
  for (;;) {
    if (shared_->must_kill.exchange(false)) {
      SignalDescendants(SIGSTOP);
      SignalDescendants(SIGKILL);
    }
    int status = 0;
    const pid_t ended = ::waitpid(-1, &status, WNOHANG);
    const Micros now = system::MonotonicNow();
    const Micros deadline = shared_->deadline;
    shared_->overdue = now >= deadline || ::getppid() != parent;
    if (overdue() || ended == std::abs(command)) {
      // A command that ends by itself may leave a daemon on purpose.
      if (is_unattended_ || overdue() || interrupt_signal() != 0 || WIFSIGNALED(status)) {
        TerminateDescendants(std::min(now, deadline) + grace_, shared_->must_kill);
      }
      return ExitCodeOf(status);
    }
    if (const int signal = TakeInterrupt(); signal != 0) {
      shared_->interrupt_signal = signal;
      ::kill(command, signal);
    }
    // A command in the parent's group has already received the Ctrl-C, and many programs skip their
    // cleanup on a second one.
    if (shared_->got_ctrl_c.exchange(false) && ::getpgid(std::abs(command)) != ::getpgid(parent)) {
      ::kill(command, SIGINT);
    }
    if (ended == 0) {
      AwaitChild(std::abs(command));
    }
  }
}

void SupervisedCommand::Await() const { AwaitChild(supervisor_); }

void SupervisedCommand::SetDeadline(Micros deadline) const { shared_->deadline = deadline; }

void SupervisedCommand::Kill() const { shared_->must_kill = true; }

bool SupervisedCommand::overdue() const { return shared_->overdue; }

int SupervisedCommand::interrupt_signal() const { return shared_->interrupt_signal; }

std::optional<int> SupervisedCommand::TakeExitCode() const {
  int status = 0;
  // waitpid fails if this process reaped all its children when another command was interrupted.
  const bool ended = ::waitpid(supervisor_, &status, WNOHANG) != 0;
  if (const int signal = TakeInterrupt(); signal != 0) {
    shared_->interrupt_signal = signal;
    if (InterruptWasCtrlC()) {
      shared_->got_ctrl_c = true;
    } else if (!ended) {
      ::kill(supervisor_, signal);
    }
  }
  if (!ended) {
    return std::nullopt;
  }
  if (WIFSIGNALED(status)) {
    TerminateDescendants(0, shared_->must_kill);
  } else if (interrupt_signal() != 0) {  // The command may have exited before the supervisor knew.
    TerminateDescendants(std::min<Micros>(system::MonotonicNow(), shared_->deadline) + grace_,
                         shared_->must_kill);
  }
  return ExitCodeOf(status);
}

}  // namespace cairn::process
