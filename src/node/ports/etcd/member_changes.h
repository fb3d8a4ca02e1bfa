#pragma once
// Serves etcd's membership changes. Each handler resolves the node and its address, sends an
// api::ManageCall to the leader, and responds with the new members. Errors match etcd's.

#include "node/ports/etcd/job.h"
#include "node/ports/etcd/rpc_status.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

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
