#include "crashtest/application.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "dev/background.h"
#include "process/interrupt.h"

namespace cairn::crashtest {
namespace {

/// Longer than any run.
constexpr Micros kUnlimitedRunTime = 7 * 24 * 3600 * kSecond;
constexpr Micros kServiceRestartDelay = kSecond / 2;

}  // namespace

std::string ServiceOutputFile(std::size_t index) {
  return "/service" + std::to_string(index + 1) + ".log";
}

Status Application::Spawn(const std::string& name, const std::vector<std::string>& argv,
                          const std::string& output, Micros deadline, Micros grace,
                          std::optional<process::SupervisedCommand>* process) {
  const storage::FileDescriptor file = dev::OpenLogForAppend(folder_ + output);
  if (!file.valid()) {
    return storage::SystemError("create", folder_ + output, errno);
  }
  const auto started = process::SupervisedCommand::Start(argv, deadline, grace, file.get());
  CAIRN_RETURN_IF_ERROR(started.status());
  *process = started.value();
  process_names_[started->supervisor()] = name;
  return Status::Ok();
}

Status Application::Start(const std::vector<std::string>& argv, const char* output,
                          Micros deadline) {
  deadline_ = deadline;
  const bool is_check = std::string_view(output) == kCheckOutputFile;
  return Spawn(is_check ? "check" : "command", argv, output, deadline, kSecond, &foreground_);
}

void Application::SuspendDeadline() {
  suspended_at_ = system::MonotonicNow();
  if (foreground_) {
    foreground_->SetDeadline(suspended_at_ + kUnlimitedRunTime);
  }
}

void Application::ResumeDeadline() {
  deadline_ += system::MonotonicNow() - suspended_at_;
  if (foreground_) {
    foreground_->SetDeadline(deadline_);
  }
}

void Application::AddService(const std::string& command, Micros grace) {
  services_.push_back({command, grace});
}

void Application::StopServices() {
  are_services_stopped_ = true;
  for (const Service& service : services_) {
    if (service.process) {
      service.process->SetDeadline(system::MonotonicNow());
    }
  }
}

void Application::Kill() {
  are_services_stopped_ = true;
  for (const Service& service : services_) {
    if (service.process) {
      service.process->Kill();
    }
  }
  if (services_.empty() && foreground_) {
    foreground_->Kill();
  }
}

void Application::Abort() {
  const Micros now = system::MonotonicNow();
  aborted_at_ = aborted_at_.value_or(now);
  StopServices();
  if (foreground_) {
    foreground_->SetDeadline(*aborted_at_);
  }
  if (now >= *aborted_at_ + kSecond) {
    Kill();
  }
}

bool Application::has_running_service() const {
  return std::ranges::any_of(services_,
                             [](const Service& each) { return each.process.has_value(); });
}

std::optional<int> Application::Reap(std::optional<process::SupervisedCommand>* process) {
  std::optional<int> code;
  if (*process) {
    code = (*process)->TakeExitCode();
    is_interrupted_ = is_interrupted_ || (*process)->interrupt_signal() != 0;
    if (code) {
      code = (*process)->overdue() ? kTimedOutExitCode : *code;
      process->reset();
    }
  }
  return code;
}

Status Application::Poll() {
  is_interrupted_ = process::TakeInterrupt() != 0 || is_interrupted_;
  const Micros now = system::MonotonicNow();
  exit_time_ = foreground_ ? now : exit_time_;
  exit_code_ = Reap(&foreground_).value_or(exit_code_);
  for (std::size_t i = 0; i < services_.size(); ++i) {
    Service& service = services_[i];
    if (const std::optional<int> code = Reap(&service.process); code && !are_services_stopped_) {
      service_exits_[i] = *code;
      service.starts_at = now + kServiceRestartDelay;
    }
    if (!service.process && !are_services_stopped_ && now >= service.starts_at) {
      CAIRN_RETURN_IF_ERROR(Spawn("service " + std::to_string(i + 1), {"sh", "-c", service.command},
                                  ServiceOutputFile(i), now + kUnlimitedRunTime, service.grace,
                                  &service.process));
    }
  }
  return is_interrupted_ ? Status::Other("interrupted") : Status::Ok();
}

}  // namespace cairn::crashtest
