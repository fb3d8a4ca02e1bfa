#pragma once
// What etcd's API tells about the cluster, its nodes and its clients.

#include "door/etcd/job.h"
#include "door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

/// The version of etcd's API, as three numbers: clients choose their paths by it.
inline constexpr char kVersion[] = "3.4.23";
inline constexpr char kClusterVersion[] = "3.4.0";

Refusal Serve(Job* job, const etcdserverpb::MemberListRequest& request,
              etcdserverpb::MemberListResponse* response);
Refusal Serve(Job* job, const etcdserverpb::StatusRequest& request,
              etcdserverpb::StatusResponse* response);
/// Unlike in etcd, any node takes this call.
Refusal Serve(Job* job, const etcdserverpb::MoveLeaderRequest& request,
              etcdserverpb::MoveLeaderResponse* response);
/// What a client calls first if it has a name and a password. Its token is the password.
Refusal Serve(Job* job, const etcdserverpb::AuthenticateRequest& request,
              etcdserverpb::AuthenticateResponse* response);

}  // namespace cairn::door::etcd
