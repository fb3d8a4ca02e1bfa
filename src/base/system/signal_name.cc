#include "base/system/signal_name.h"

#include <array>
#include <csignal>

namespace cairn::system {

std::optional<std::string> SignalName(int number) {
  static constexpr std::array kNames = {
      "HUP",  "INT",  "QUIT", "ILL",    "TRAP",   "ABRT",  "BUS",  "FPE",  "KILL", "USR1", "SEGV",
      "USR2", "PIPE", "ALRM", "TERM",   "STKFLT", "CHLD",  "CONT", "STOP", "TSTP", "TTIN", "TTOU",
      "URG",  "XCPU", "XFSZ", "VTALRM", "PROF",   "WINCH", "POLL", "PWR",  "SYS"};
  static_assert(kNames.size() == SIGSYS, "this architecture numbers its signals differently");
  if (number < 1 || number > SIGSYS) {
    return std::nullopt;
  }
  return std::string("SIG") + kNames.at(number - 1);
}

}  // namespace cairn::system
