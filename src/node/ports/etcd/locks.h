#pragma once
// Serves etcd's Lock and Election services. Both use a queue of keys (api/ops/wait_in_queue.h).

#include "node/ports/etcd/job.h"
#include "node/ports/etcd/rpc_status.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

/// Lock and Campaign respond once the caller's key is first. Ending the call earlier deletes it.
RpcStatus Serve(Job* job, const etcdserverpb::LockRequest& request,
                etcdserverpb::LockResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::CampaignRequest& request,
                etcdserverpb::CampaignResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::UnlockRequest& request,
                etcdserverpb::UnlockResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::ProclaimRequest& request,
                etcdserverpb::ProclaimResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::ResignRequest& request,
                etcdserverpb::ResignResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::LeaderRequest& request,
                etcdserverpb::LeaderResponse* response);
/// Sends a response for each new leader, and for each value that a leader proclaims.
RpcStatus Serve(Job* job, const etcdserverpb::ObserveRequest& request,
                etcdserverpb::LeaderResponse* response);

}  // namespace cairn::ports::etcd
