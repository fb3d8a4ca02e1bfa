#pragma once
// etcd's services Lock and Election. Both are queues of keys (api/ops/queue.h).

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

/// Lock and Campaign answer when the caller is first. A call that ends before that deletes its key.
Refusal Serve(Job* job, const etcdserverpb::LockRequest& request,
              etcdserverpb::LockResponse* response);
Refusal Serve(Job* job, const etcdserverpb::CampaignRequest& request,
              etcdserverpb::CampaignResponse* response);
Refusal Serve(Job* job, const etcdserverpb::UnlockRequest& request,
              etcdserverpb::UnlockResponse* response);
Refusal Serve(Job* job, const etcdserverpb::ProclaimRequest& request,
              etcdserverpb::ProclaimResponse* response);
Refusal Serve(Job* job, const etcdserverpb::ResignRequest& request,
              etcdserverpb::ResignResponse* response);
Refusal Serve(Job* job, const etcdserverpb::LeaderRequest& request,
              etcdserverpb::LeaderResponse* response);
/// Sends a response for each leader, and for each value that it proclaims.
Refusal Serve(Job* job, const etcdserverpb::ObserveRequest& request,
              etcdserverpb::LeaderResponse* response);

}  // namespace cairn::door::etcd
