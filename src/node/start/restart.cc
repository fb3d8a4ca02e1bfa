#include "node/start/restart.h"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <vector>

#include "base/common/fatal.h"
#include "base/system/clock.h"
#include "storage/files/lost_files.h"

namespace cairn::start {
namespace {

constexpr const char* kRestartsVariable = "CAIRN_RESTARTS";  // Holds "COUNT SINCE".
constexpr Micros kRestartWindow = 60'000'000;
constexpr int kMaxRestarts = 5;

std::vector<std::string> ReadCommandLine() {
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  const std::string content((std::istreambuf_iterator<char>(file)),
                            std::istreambuf_iterator<char>());
  std::vector<std::string> arguments;
  for (std::size_t at = 0; at < content.size();) {
    const std::size_t end = std::min(content.find('\0', at), content.size());
    arguments.push_back(content.substr(at, end - at));
    at = end + 1;
  }
  return arguments;
}

/// Counts this restart. Returns false if there were too many recently.
bool TryCountRestart() {
  int count = 0;
  Micros since = system::WallNow();
  if (const char* previous = std::getenv(kRestartsVariable)) {
    char* rest = nullptr;
    const auto value = static_cast<int>(std::strtol(previous, &rest, 10));
    const Micros previous_since = std::strtoull(rest, nullptr, 10);
    if (since - previous_since < kRestartWindow) {
      count = value;
      since = previous_since;
    }
  }
  const std::string value = std::to_string(count + 1) + " " + std::to_string(since);
  return count < kMaxRestarts && ::setenv(kRestartsVariable, value.c_str(), 1) == 0;
}

[[noreturn]] void ExecuteAgain(const std::vector<std::string>& arguments,
                               const std::string& reason) {
  if (const Status restored = storage::RestoreLostFiles(); !restored.ok()) {
    StopNow(Status::Integrity(reason + ". It can't restore its lost files: " + restored.message()));
  }
  std::vector<char*> argv;
  argv.reserve(arguments.size() + 1);
  for (const std::string& argument : arguments) {
    argv.push_back(const_cast<char*>(argument.c_str()));
  }
  argv.push_back(nullptr);
  if (!arguments.empty()) {
    ::execv("/proc/self/exe", argv.data());
  }
  StopNow(Status::Integrity(reason + ". It could not restart by itself: start it again"));
}

}  // namespace

void RestartNow(const std::string& message) {
  const std::string reason = message.substr(0, message.find_last_not_of('.') + 1);
  const std::vector<std::string> arguments = ReadCommandLine();
  if (!TryCountRestart() || arguments.empty()) {
    StopNow(Status::Integrity(reason + ". Several restarts did not fix it: keep "
                                       "the data directory as it is, and start this node with an "
                                       "empty one"));
  }
  spdlog::warn("{}. This node restarts.", reason);
  ExecuteAgain(arguments, reason);
}

void RestartAfterProgress(const std::string& message) {
  spdlog::info("{}. This node restarts.", message);
  ExecuteAgain(ReadCommandLine(), message);
}

}  // namespace cairn::start
