#pragma once
// Leases of etcd's API, except keep-alives (keep_alives.h). Each function translates one message.

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

Refusal Serve(Job* job, const etcdserverpb::LeaseGrantRequest& request,
              etcdserverpb::LeaseGrantResponse* response);
Refusal Serve(Job* job, const etcdserverpb::LeaseRevokeRequest& request,
              etcdserverpb::LeaseRevokeResponse* response);
/// An unknown lease has a TTL of -1. A client with prefixes gets the keys within these.
Refusal Serve(Job* job, const etcdserverpb::LeaseTimeToLiveRequest& request,
              etcdserverpb::LeaseTimeToLiveResponse* response);
Refusal Serve(Job* job, const etcdserverpb::LeaseLeasesRequest& request,
              etcdserverpb::LeaseLeasesResponse* response);

}  // namespace cairn::door::etcd
