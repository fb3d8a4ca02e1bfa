#pragma once
// Compaction, and what operators of etcd ask a member for.

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

Refusal Serve(Job* job, const etcdserverpb::CompactionRequest& request,
              etcdserverpb::CompactionResponse* response);
/// Lists NOSPACE for full disks. The alarm ends by itself, so a request to deactivate it changes nothing.
Refusal Serve(Job* job, const etcdserverpb::AlarmRequest& request,
              etcdserverpb::AlarmResponse* response);
/// Frees nothing: the space of pruned blocks comes back by itself.
Refusal Serve(Job* job, const etcdserverpb::DefragmentRequest& request,
              etcdserverpb::DefragmentResponse* response);
/// A number for all keys as this node has them. Two nodes with equal keys have the same at the same
/// revision.
Refusal Serve(Job* job, const etcdserverpb::HashRequest& request,
              etcdserverpb::HashResponse* response);
Refusal Serve(Job* job, const etcdserverpb::HashKVRequest& request,
              etcdserverpb::HashKVResponse* response);

}  // namespace cairn::door::etcd
