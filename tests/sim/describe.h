#pragma once
// Messages as one line of text, for traces and text scenarios.

#include <string>

#include "core/replica/peer_message.h"

namespace cairn::sim {

[[nodiscard]] std::string Describe(const replica::Message& message);

inline std::string NodeInWords(NodeId node) { return "node " + std::to_string(node); }

}  // namespace cairn::sim
