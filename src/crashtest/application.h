#pragma once
// Runs the user's processes in one run of a crash test: the services, and one foreground process
// (the set-up, the command or the check). A service that exits is restarted.

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "process/supervised_command.h"

namespace cairn::crashtest {

/// The exit code that is reported for a process that timed out.
inline constexpr int kTimedOutExitCode = -1;
// The files in a run's folder that receive each process's standard output and error.
inline constexpr char kSetupOutputFile[] = "/setup.log";
inline constexpr char kCommandOutputFile[] = "/output.log";
inline constexpr char kCheckOutputFile[] = "/check.log";
[[nodiscard]] std::string ServiceOutputFile(std::size_t index);

/// Requires: process::CatchInterrupts has been called.
class Application {
 public:
  explicit Application(std::string folder) : folder_(std::move(folder)) {}

  /// Starts the foreground process, which is terminated at `deadline`. Requires: none is running.
  Status Start(const std::vector<std::string>& argv, const char* output, Micros deadline);
  /// Stops the foreground process's timeout from running until ResumeDeadline.
  void SuspendDeadline();
  void ResumeDeadline();
  /// Adds a shell command that Poll keeps running. After SIGTERM it has `grace` to exit.
  void AddService(const std::string& command, Micros grace);
  /// Sends SIGTERM to the services, and stops restarting them.
  void StopServices();
  /// Sends SIGKILL to the services, or to the foreground process if there are none. The services
  /// stay down until RestartServices.
  void Kill();
  void RestartServices() { are_services_stopped_ = aborted_at_.has_value(); }
  /// Sends SIGTERM to all processes. A call at least a second after the first also calls Kill.
  void Abort();

  /// Reaps exited processes, and starts services. Returns an error after an interrupt signal.
  Status Poll();

  [[nodiscard]] bool is_running() const { return foreground_.has_value(); }
  [[nodiscard]] bool has_running_service() const;
  /// Returns a name such as "service 2" for the id of each supervisor that was ever started.
  [[nodiscard]] const auto& process_names() const { return process_names_; }
  /// Returns the exit code of the last foreground process.
  [[nodiscard]] int exit_code() const { return exit_code_; }
  /// Returns when the last foreground process ended.
  [[nodiscard]] Micros exit_time() const { return exit_time_; }
  /// Returns the index and exit code of each service that exited by itself since the previous call.
  [[nodiscard]] std::map<std::size_t, int> TakeServiceExits() {
    return std::exchange(service_exits_, {});
  }

 private:
  struct Service {
    std::string command;
    Micros grace = 0;
    Micros starts_at = 0;
    std::optional<process::SupervisedCommand> process = std::nullopt;
  };

  Status Spawn(const std::string& name, const std::vector<std::string>& argv,
               const std::string& output, Micros deadline, Micros grace,
               std::optional<process::SupervisedCommand>* process);
  /// If the process has exited, resets `process` and returns the exit code.
  std::optional<int> Reap(std::optional<process::SupervisedCommand>* process);

  const std::string folder_;
  std::optional<process::SupervisedCommand> foreground_;
  Micros deadline_ = 0;
  Micros suspended_at_ = 0;
  int exit_code_ = 0;
  Micros exit_time_ = 0;
  std::vector<Service> services_;
  std::map<std::size_t, int> service_exits_;
  std::map<pid_t, std::string> process_names_;
  bool are_services_stopped_ = false;
  std::optional<Micros> aborted_at_;
  bool is_interrupted_ = false;
};

}  // namespace cairn::crashtest
