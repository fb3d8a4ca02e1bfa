#pragma once
// Serves etcd's Lock and Election services. Both are built on a queue of keys (api/ops/queue.h).

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

/// Lock and Campaign respond once the caller's key is first. Ending the call earlier deletes it.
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
/// Sends a response for each new leader, and for each value that a leader proclaims.
Refusal Serve(Job* job, const etcdserverpb::ObserveRequest& request,
              etcdserverpb::LeaderResponse* response);

}  // namespace cairn::door::etcd
