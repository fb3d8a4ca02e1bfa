#pragma once
// The incarnation of each node, according to the chain (R7). The value of a kForm request names
// every node's incarnation, that of a kReadmit request the new one of a node that lost its memory,
// that of a kRecover request the new ones of all nodes after an operator's decision.

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/block.h"
#include "base/common/types.h"

namespace cairn {

using Incarnations = std::map<NodeId, Incarnation>;

/// Sixteen hexadecimal digits.
[[nodiscard]] std::string FormatIncarnation(Incarnation incarnation);
/// u8 version=1, u32 count, then u32 node and u64 incarnation each, ascending.
[[nodiscard]] std::string EncodeIncarnations(const Incarnations& incarnations);
/// Nothing if the bytes are not such a list.
[[nodiscard]] std::optional<Incarnations> DecodeIncarnations(std::string_view bytes);
/// The request that makes block 1.
[[nodiscard]] Request MakeFormRequest(const Incarnations& incarnations);
/// The request that gives a node a vote again, under its new incarnation.
[[nodiscard]] Request MakeReadmitRequest(NodeId node, Incarnation incarnation);
/// The operator's request that gives all nodes new incarnations after the loss of a majority.
[[nodiscard]] Request MakeRecoverRequest(const Incarnations& incarnations);
/// Whether the request is the cluster's own and names incarnations.
[[nodiscard]] bool NamesIncarnations(const Request& request);
/// The incarnations that a block names; none for nearly all blocks.
[[nodiscard]] Incarnations IncarnationsIn(const Block& block);

}  // namespace cairn
