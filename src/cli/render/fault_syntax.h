#pragma once
// Defines and parses the commands that inject faults into a node (node/faults/fault_injector.h).
// The server's console, the client's console and `cairn fault` share them.

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "api/call.h"
#include "base/common/status.h"

namespace cairn::cli {

struct FaultCommand {
  const char* name;
  const char* arguments;  ///< Such as "MS [PEER]"; empty if there are none.
  const char* description;
  /// Maps each choice of the first argument to its fault. The choice is empty if the command takes
  /// no argument, or a number.
  std::vector<std::pair<const char*, api::FaultCall::Kind>> kinds;
  bool has_ms = false;
  bool has_peer = false;         ///< Accepts an optional PEER argument.
  const char* choice_help = "";  ///< One line of help for each choice in `kinds`.
};

[[nodiscard]] std::span<const FaultCommand> AllFaultCommands();
/// Returns the command with this name, ignoring case, or null if there is none.
[[nodiscard]] const FaultCommand* FindFaultCommand(const std::string& name);
/// Returns kUsage, with the correct syntax in the message, if the arguments don't fit the command.
[[nodiscard]] Result<api::FaultCall> ParseFaultCommand(const FaultCommand& command,
                                                       const std::vector<std::string>& arguments);

}  // namespace cairn::cli
