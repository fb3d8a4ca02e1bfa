#pragma once
// Serves etcd's membership changes. Each handler resolves the node and its address, sends an
// api::ManageCall to the leader, and responds with the new members. Errors match etcd's.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/ports/etcd/job.h"
#include "node/ports/etcd/rpc_status.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

/// The address of a member, as etcd's clients give it.
struct PeerUrl {
  std::string host = {};  ///< In lower case, and without brackets.
  std::uint16_t port = 0;

  friend bool operator==(const PeerUrl&, const PeerUrl&) = default;
};

/// Parses "http://HOST:PORT", or returns nullopt if the port is missing or anything follows it.
/// "https" is accepted but has no effect: the nodes' keys decide whether links are encrypted.
[[nodiscard]] std::optional<PeerUrl> ParsePeerUrl(std::string_view url);

/// Adds the node that has the peer URL in this node's cluster file. If there is none and the
/// cluster has no keys, the new member gets the lowest free id.
RpcStatus Serve(Job* job, const etcdserverpb::MemberAddRequest& request,
                etcdserverpb::MemberAddResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::MemberPromoteRequest& request,
                etcdserverpb::MemberPromoteResponse* response);
/// Uses the member's entry in the cluster file if that entry has the peer URL. Otherwise changes
/// only the host and the peer port.
RpcStatus Serve(Job* job, const etcdserverpb::MemberUpdateRequest& request,
                etcdserverpb::MemberUpdateResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::MemberRemoveRequest& request,
                etcdserverpb::MemberRemoveResponse* response);

}  // namespace cairn::ports::etcd
