#pragma once
// The words for the stops of a node (node/faults/stops.h). They are the same in a server's console, in a
// client's console and after `cairn fault`.

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "api/call.h"
#include "base/common/status.h"

namespace cairn::cli {

struct StopVerb {
  const char* name;
  const char* arguments;  ///< "MS [PEER]"; empty: none.
  const char* what;
  /// The values of the first argument and their kinds. An empty value: there is no such argument,
  /// or it is a number.
  std::vector<std::pair<const char*, api::FaultCall::Kind>> kinds;
  bool has_ms = false;
  bool has_peer = false;       ///< It may have one.
  const char* word_help = "";  ///< For the help: one line for each word of `kinds`.
};

[[nodiscard]] std::span<const StopVerb> StopVerbs();
/// Null if there is none; case is ignored.
[[nodiscard]] const StopVerb* FindStop(const std::string& name);
/// Usage, with the right form, if the arguments don't fit the verb.
[[nodiscard]] Result<api::FaultCall> ParseStop(const StopVerb& verb,
                                               const std::vector<std::string>& arguments);

}  // namespace cairn::cli
