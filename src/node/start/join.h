#pragma once
// Finds the cluster for a node that has no chain but has a cluster key in its file (M6). Such a
// node never forms a cluster. It polls the other nodes of its file, as a client, until one has that
// key and lists it as a member, and takes the genesis block and the hash of block 1 from there. The
// running node then catches up like any other, but only from peers with that block 1.
//
// The key names a later block, so blocks 0 and 1 can't prove it. The node trusts its peer at first,
// and stops if the chain turns out to have another key (node/joined_key.h).

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "base/common/block.h"
#include "client/client.h"
#include "config/cluster.h"
#include "node/ports/client_port.h"

namespace cairn::start {

/// The client port of a node that is waiting to join. Its own thread answers each call with the
/// reason, so that `cairn status` can distinguish a waiting node from a dead one.
class StartupPort {
 public:
  /// Answers all calls with kUnavailable and `reason`. Returns the errors of NativePort::Open.
  static Result<std::unique_ptr<StartupPort>> Open(const config::Cluster& cluster, NodeId self,
                                                   std::string reason);
  /// Closes the port before it returns.
  ~StartupPort();
  StartupPort(const StartupPort&) = delete;
  StartupPort& operator=(const StartupPort&) = delete;

 private:
  StartupPort(std::unique_ptr<ports::ClientPort> port, std::string reason);
  void Serve();

  std::unique_ptr<ports::ClientPort> port_;
  const std::string reason_;
  std::atomic<bool> is_closing_ = false;
  std::thread thread_;  // Must be last, because the thread uses the other members.
};

/// The identity of a cluster, as one of its nodes reports it.
struct ClusterInfo {
  BlockPtr genesis = nullptr;
  Hash formed = {};        ///< The hash of block 1.
  NodeId source_node = 0;  ///< The node that reported it.
  Slot decided = 0;        ///< That node's decided slot.
  std::string key = {};    ///< The cluster key, not yet verified.
};

/// Asks the nodes once. An error explains what this node is waiting for. Requires: the client's
/// cluster file has a cluster key.
[[nodiscard]] Result<ClusterInfo> FetchClusterInfo(client::Client* client, NodeId self);

/// Retries FetchClusterInfo until it succeeds. Meanwhile it periodically passes the reason to
/// `warn`, and keeps a StartupPort open. `on_retry` may be null. Returns kUsage if the file lists
/// no other node, or an error of NativePort::Open.
[[nodiscard]] Result<ClusterInfo> AwaitClusterInfo(
    const config::Cluster& cluster, NodeId self,
    const std::function<void(const std::string&)>& warn, const std::function<void()>& on_retry);

}  // namespace cairn::start
