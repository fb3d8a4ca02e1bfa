#pragma once
// etcd's calls that change the members. Each finds the node and the address that the request means, gives
// the leader one api::ManageCall, and answers with the table after it. Refusals have etcd's codes and texts.

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

/// Takes the node that has the peer URL in this node's cluster file. If there is none and links have no
/// keys, the new member gets the lowest free id.
Refusal Serve(Job* job, const etcdserverpb::MemberAddRequest& request,
              etcdserverpb::MemberAddResponse* response);
Refusal Serve(Job* job, const etcdserverpb::MemberPromoteRequest& request,
              etcdserverpb::MemberPromoteResponse* response);
/// Takes the member's entry in the cluster file if that has the peer URL. Otherwise only host and peer port change.
Refusal Serve(Job* job, const etcdserverpb::MemberUpdateRequest& request,
              etcdserverpb::MemberUpdateResponse* response);
Refusal Serve(Job* job, const etcdserverpb::MemberRemoveRequest& request,
              etcdserverpb::MemberRemoveResponse* response);

}  // namespace cairn::door::etcd
