#pragma once
// What etcd's API tells about the cluster, its nodes and its clients.

#include <cstdint>

#include "api/status_report.h"
#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

/// The version of etcd's API, as three numbers. Clients choose their paths by it, and Kubernetes whether it
/// trusts the progress of watches.
inline constexpr char kVersion[] = "3.6.5";
inline constexpr char kClusterVersion[] = "3.6.0";

/// The member that has this id of etcd; null if there is none.
[[nodiscard]] const Member* FindMember(const Port& port, const Members& table, std::uint64_t id);
/// Returns etcd's id of a node, which the table may lack while this node catches up.
[[nodiscard]] std::uint64_t MemberIdByTable(const Port& port, const Members& table, NodeId node);
/// `report`: the status of the serving node.
void DescribeMember(const Port& port, const api::StatusReport& report, const Member& member,
                    etcdserverpb::Member* message);
/// Fills the header and the members of a response.
template <typename Response>
Refusal ListMembers(Job* job, const api::StatusReport& report, Response* response) {
  job->Head(job->port().bridge().facts().revision, response->mutable_header());
  for (const Member& member : report.members.table.all) {
    DescribeMember(job->port(), report, member, response->add_members());
  }
  return {};
}
/// Gives `then` the node's status. A removed node refuses, because its table gets old.
template <typename Then>
Refusal AskForMembers(Job* job, const Then& then) {
  return job->Ask<api::StatusReport>(api::StatusCall{}, [then](const api::StatusReport& report) {
    return report.replica.removed == 0 ? then(report)
                                       : Refuse(GrpcCode::kUnavailable, "server stopped");
  });
}

Refusal Serve(Job* job, const etcdserverpb::MemberListRequest& request,
              etcdserverpb::MemberListResponse* response);
Refusal Serve(Job* job, const etcdserverpb::StatusRequest& request,
              etcdserverpb::StatusResponse* response);
/// Unlike in etcd, any node takes this call.
Refusal Serve(Job* job, const etcdserverpb::MoveLeaderRequest& request,
              etcdserverpb::MoveLeaderResponse* response);
/// Whether the cluster has keys. Anybody may ask, as from etcd 3.7 on.
Refusal Serve(Job* job, const etcdserverpb::AuthStatusRequest& request,
              etcdserverpb::AuthStatusResponse* response);
/// Lists no users or roles if the cluster has no keys, and is refused otherwise.
Refusal Serve(Job* job, const etcdserverpb::AuthListRequest& request,
              etcdserverpb::AuthListResponse* response);
/// What a client calls first if it has a name and a password. Its token is the password.
Refusal Serve(Job* job, const etcdserverpb::AuthenticateRequest& request,
              etcdserverpb::AuthenticateResponse* response);

}  // namespace cairn::door::etcd
