#include "crashtest/run_driver.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdlib>
#include <filesystem>

#include "base/system/clock.h"
#include "base/text/text.h"
#include "dev/background.h"

namespace cairn::crashtest {
namespace {

/// The node holds each call that may be the point until the next poll, so busy polls must be fast.
constexpr useconds_t kBusyPollInterval = 200;
constexpr useconds_t kIdlePollInterval = 10'000;
constexpr Micros kMarkTimeout = 600 * kSecond;
/// Names the run's folder. A mark is a file in its $CAIRN_RUN_DIR, which the application can write
/// whatever its user. The run deletes the file once it is recorded.
constexpr char kMarksVariable[] = "CAIRN_CRASHTEST_MARKS";

std::string MarkFile(const std::string& folder, bool is_begin) {
  return folder + (is_begin ? "/files/.cairn-begin" : "/files/.cairn-end");
}

bool IsPresent(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

}  // namespace

RunDriver::RunDriver(const RunOptions& run_options, const std::string& folder)
    : options(run_options),
      log(&run, !options.prefix.empty()),
      cluster(&log),
      application(folder),
      folder_(folder) {
  std::error_code ignored;
  std::filesystem::remove_all(folder, ignored);
  const std::string files = folder + "/files";
  status_ = storage::MakeDirectories(files);
  ::chmod(folder.c_str(), kSearchableMode);
  ::setenv("CAIRN_RUN_DIR", files.c_str(), 1);
  ::setenv(kMarksVariable, folder.c_str(), 1);
  cluster.plan.set_prefix(options.prefix);
  log.process_names = options.services.size() > 1 ? &application.process_names() : nullptr;
  Try([&] { return cluster.Start(folder, options.etcd_port, options.endpoints); });
}

RunDriver::~RunDriver() { ::chmod(folder_.c_str(), S_IRWXU); }

void RunDriver::Poll() {
  Try([this] { return cluster.Poll(); });
}

std::vector<api::LeaseState> RunDriver::ListLeases() {
  std::vector<api::LeaseState> leases;
  Try([&] {
    auto listed = cluster.ListLeases();
    leases = listed.ok() ? listed.value() : leases;
    return listed.status();
  });
  return leases;
}

void RunDriver::StartCommand() {
  ::unlink(MarkFile(folder_, false).c_str());  // A killed command may have left it.
  has_end_mark_ = false;
  Try([this] {
    return application.Start(options.command, kCommandOutputFile,
                             system::MonotonicNow() + options.timeout);
  });
}

void RunDriver::Intervene(const std::string& act) {
  log.AddNote(act);
  run.add_interventions(act);
}

void RunDriver::Revoke(const std::vector<api::LeaseState>& leases, const std::string& reason) {
  for (const api::LeaseState& lease : leases) {
    Intervene(fmt::format("the test revokes a lease of {} s {}", lease.seconds, reason));
    Try([&] { return cluster.Revoke(lease.id); });
    Poll();
  }
}

int RunDriver::RunShell(const std::string& command, const char* output, Micros deadline) {
  if (command.empty()) {
    return 0;
  }
  Try([&] { return application.Start({"sh", "-c", command}, output, deadline); });
  PollUntil([this] { return !application.is_running(); });
  return application.exit_code();
}

void RunDriver::Tick() {
  const bool has_begin_mark = IsPresent(MarkFile(folder_, true));
  has_end_mark_ = IsPresent(MarkFile(folder_, false));
  Poll();  // Logs all calls that were made before these marks.
  if (has_end_mark_ && !is_injecting) {
    HandleMark(false);
  }
  if (has_begin_mark) {
    HandleMark(true);
  }
  if (const Status polled = application.Poll(); !polled.ok()) {
    status_ = polled;
  }
  for (const auto& [index, code] : application.TakeServiceExits()) {
    Intervene(
        fmt::format("service {} exits with {}, and the test starts it again", index + 1, code));
    run.set_has_restarted_service(true);
    if (!may_service_exit && status_.ok()) {
      run.set_has_service_exited(true);
      status_ =
          Status::Usage(fmt::format("--service exited with {} even without a crash; it must run in "
                                    "the foreground until it gets SIGTERM",
                                    code));
    }
  }
  if (!status_.ok()) {
    application.Abort();
  }
}

void RunDriver::HandleMark(bool is_begin) {
  if (log.is_recording) {
    run.set_has_misplaced_mark(run.has_misplaced_mark() || is_begin == (log.mark() != 0));
    run.set_marks(run.marks() + (is_begin ? 1 : 0));
    log.SetMark(is_begin ? run.marks() : 0);
  }
  ::unlink(MarkFile(folder_, is_begin).c_str());
}

void RunDriver::PollUntil(const Condition& is_done) {
  for (useconds_t pause = kBusyPollInterval;;) {
    const std::uint64_t received = cluster.plan.received();
    Tick();
    if (status_.ok() ? is_done()
                     : !application.is_running() && !application.has_running_service()) {
      return;
    }
    const bool is_busy = cluster.plan.received() != received && cluster.plan.held_kinds() != 0;
    pause = is_busy ? kBusyPollInterval : std::min(2 * pause, kIdlePollInterval);
    ::usleep(pause);
  }
}

void RunDriver::Wait(Micros time, const Condition& is_done) {
  const Micros deadline = system::MonotonicNow() + time;
  application.SuspendDeadline();
  PollUntil([&] { return system::MonotonicNow() >= deadline || (is_done && is_done()); });
  application.ResumeDeadline();
}

void RunDriver::WaitForApplication(Micros time, const Condition& is_done) {
  Wait(time,
       [&] { return (is_done && is_done()) || (options.services.empty() && HasCommandEnded()); });
}

Status SendMark(bool is_begin) {
  const char* const folder = std::getenv(kMarksVariable);
  if (folder == nullptr || !IsPresent(folder)) {
    return Status::Ok();
  }
  const std::string mark = MarkFile(folder, is_begin);
  if (!dev::OpenLogForAppend(mark).valid()) {
    return storage::SystemError("create", mark, errno);
  }
  for (const Micros deadline = system::MonotonicNow() + kMarkTimeout; IsPresent(mark);) {
    if (system::MonotonicNow() >= deadline) {
      return Status::Unavailable("no crash test is running in " + text::Quote(folder, PATH_MAX) +
                                 "; unset " + kMarksVariable);
    }
    ::usleep(kIdlePollInterval);
  }
  return Status::Ok();
}

}  // namespace cairn::crashtest
