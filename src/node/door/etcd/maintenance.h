#pragma once
// Serves KV/Compact, and the alarm, defragment and hash calls of etcd's Maintenance service.

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

Refusal Serve(Job* job, const etcdserverpb::CompactionRequest& request,
              etcdserverpb::CompactionResponse* response);
/// Lists NOSPACE for each full disk. The alarm clears itself, so deactivating it has no effect.
Refusal Serve(Job* job, const etcdserverpb::AlarmRequest& request,
              etcdserverpb::AlarmResponse* response);
/// Does nothing, because the space of pruned blocks is freed automatically.
Refusal Serve(Job* job, const etcdserverpb::DefragmentRequest& request,
              etcdserverpb::DefragmentResponse* response);
/// Hashes all keys in this node's store. Nodes with equal keys at a revision get the same hash.
Refusal Serve(Job* job, const etcdserverpb::HashRequest& request,
              etcdserverpb::HashResponse* response);
Refusal Serve(Job* job, const etcdserverpb::HashKVRequest& request,
              etcdserverpb::HashKVResponse* response);

}  // namespace cairn::door::etcd
