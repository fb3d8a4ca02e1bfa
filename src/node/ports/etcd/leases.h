#pragma once
// Serves etcd's Lease service, except for keep-alives (keep_alives.h).

#include "node/ports/etcd/job.h"
#include "node/ports/etcd/rpc_status.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

RpcStatus Serve(Job* job, const etcdserverpb::LeaseGrantRequest& request,
                etcdserverpb::LeaseGrantResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::LeaseRevokeRequest& request,
                etcdserverpb::LeaseRevokeResponse* response);
/// Reports a TTL of -1 for an unknown lease. Lists only the keys within the client's prefixes.
RpcStatus Serve(Job* job, const etcdserverpb::LeaseTimeToLiveRequest& request,
                etcdserverpb::LeaseTimeToLiveResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::LeaseLeasesRequest& request,
                etcdserverpb::LeaseLeasesResponse* response);

}  // namespace cairn::ports::etcd
