#pragma once
// Serves etcd's calls for the member list, status and leader transfer.

#include <cstdint>

#include "api/status_report.h"
#include "node/ports/etcd/job.h"
#include "node/ports/etcd/rpc_status.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

/// The etcd version that cairn reports. Clients choose their URL paths by it, and Kubernetes
/// decides by it whether to trust watch progress notifications.
inline constexpr char kEtcdVersion[] = "3.6.5";
inline constexpr char kEtcdClusterVersion[] = "3.6.0";

/// Returns the member with this etcd id, or null.
[[nodiscard]] const Member* FindMember(const PortState& port, const Members& table,
                                       std::uint64_t id);
/// Returns a node's etcd id. The node may be missing from `table` while this node catches up.
[[nodiscard]] std::uint64_t LookUpMemberId(const PortState& port, const Members& table,
                                           NodeId node);
/// Fills `message` from `member`. `report` is the status of the serving node.
void FillMember(const PortState& port, const api::StatusReport& report, const Member& member,
                etcdserverpb::Member* message);
/// Fills the header and the members of a response.
template <typename Response>
RpcStatus FillMemberList(Job* job, const api::StatusReport& report, Response* response) {
  job->FillHeader(job->port().bridge().facts().revision, response->mutable_header());
  for (const Member& member : report.members.table.entries) {
    FillMember(job->port(), report, member, response->add_members());
  }
  return {};
}
/// Calls `callback` with the node's status. Fails on a removed node, whose member table is stale.
template <typename Callback>
RpcStatus FetchMembers(Job* job, const Callback& callback) {
  return job->CallNode<api::StatusReport>(
      api::StatusCall{}, [callback](const api::StatusReport& report) {
        return report.replica.removed == 0 ? callback(report)
                                           : EtcdError(GrpcCode::kUnavailable, "server stopped");
      });
}

RpcStatus Serve(Job* job, const etcdserverpb::MemberListRequest& request,
                etcdserverpb::MemberListResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::StatusRequest& request,
                etcdserverpb::StatusResponse* response);
/// Unlike in etcd, any node accepts this call.
RpcStatus Serve(Job* job, const etcdserverpb::MoveLeaderRequest& request,
                etcdserverpb::MoveLeaderResponse* response);

}  // namespace cairn::ports::etcd
