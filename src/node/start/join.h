#pragma once
// How a node without a chain finds the cluster whose key its file has (M6). Such a node never forms a
// cluster. It asks the other nodes of its file, as their client, until one of them has that key and counts
// it as a member. It takes the genesis block and the hash of block 1 from there. The running node then
// learns the chain like any that is behind, and only from peers with that block 1.
//
// The key names a later block, so blocks 0 and 1 can't prove it. The node takes its peer's word at first,
// and stops if the chain that it learns has another key (node/joined_key.h).

#include <functional>
#include <string>

#include "base/common/block.h"
#include "client/client.h"
#include "config/cluster.h"

namespace cairn::start {

/// Who a cluster is.
struct Founding {
  BlockPtr genesis = nullptr;
  Hash formed = {};      ///< The hash of block 1.
  NodeId from = 0;       ///< The node that has told it.
  Slot decided = 0;      ///< At that node.
  std::string key = {};  ///< The cluster key, by that node's word.
};

/// Asks the nodes once. An error says what the node waits for. Requires: the client's file has a cluster key.
[[nodiscard]] Result<Founding> AskForFounding(client::Client* client, NodeId self);

/// Asks until it succeeds. Meanwhile `say` gets the reason now and then, and so do clients at the node's port.
/// `between_tries` may be null. Usage if the file has no other node; else the errors of ClientDoor::Open.
[[nodiscard]] Result<Founding> AwaitFounding(const config::Cluster& cluster, NodeId self,
                                             const std::function<void(const std::string&)>& say,
                                             const std::function<void()>& between_tries);

}  // namespace cairn::start
