#pragma once
// Decides who sent a frame and whether to accept it. No other code of a node decides that.

#include <string>
#include <vector>

#include "base/common/status.h"
#include "net/codec/wire.h"

namespace cairn::net {

/// What a node knows of itself and its cluster when it checks a sender.
struct Membership {
  NodeId self = 0;
  ClusterTag cluster;
  std::vector<NodeId> peers;
};

/// Returns the node that sent the frame with this header. Usage, naming both sides, if the sender
/// has another version of the protocol, belongs to another cluster (by its cluster file, or by
/// block 1 if both sides know it), is no peer, or meant another node. `remote` is the address that
/// the frame came from, for the message.
///
/// `proved`: the node whose key the sender has proved. Usage, too, if the header names another one.
/// 0: the link has no keys, and the header is trusted.
[[nodiscard]] Result<NodeId> SenderOf(const PeerHeader& header, const std::string& remote,
                                      const Membership& membership, NodeId proved = 0);

/// Ok if a client's frame is for this node's cluster, and has kWireVersion; else Usage, naming
/// both sides. It must have the cluster's name or genesis block, and no other block 1.
[[nodiscard]] Status ClientAllowed(const ClientHeader& header, const Membership& membership);

}  // namespace cairn::net
