#pragma once
// Serves etcd's Lease service, except for keep-alives (keep_alives.h).

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

Refusal Serve(Job* job, const etcdserverpb::LeaseGrantRequest& request,
              etcdserverpb::LeaseGrantResponse* response);
Refusal Serve(Job* job, const etcdserverpb::LeaseRevokeRequest& request,
              etcdserverpb::LeaseRevokeResponse* response);
/// Reports a TTL of -1 for an unknown lease. Lists only the keys within the client's prefixes.
Refusal Serve(Job* job, const etcdserverpb::LeaseTimeToLiveRequest& request,
              etcdserverpb::LeaseTimeToLiveResponse* response);
Refusal Serve(Job* job, const etcdserverpb::LeaseLeasesRequest& request,
              etcdserverpb::LeaseLeasesResponse* response);

}  // namespace cairn::door::etcd
