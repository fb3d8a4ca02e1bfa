#pragma once
// Serves KV/Compact, and the alarm, defragment and hash calls of etcd's Maintenance service.

#include "node/ports/etcd/job.h"
#include "node/ports/etcd/rpc_status.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

RpcStatus Serve(Job* job, const etcdserverpb::CompactionRequest& request,
                etcdserverpb::CompactionResponse* response);
/// Lists NOSPACE for each full disk. The alarm clears itself, so deactivating it has no effect.
RpcStatus Serve(Job* job, const etcdserverpb::AlarmRequest& request,
                etcdserverpb::AlarmResponse* response);
/// Does nothing, because the space of pruned blocks is freed automatically.
RpcStatus Serve(Job* job, const etcdserverpb::DefragmentRequest& request,
                etcdserverpb::DefragmentResponse* response);
/// Hashes all keys in this node's store. Nodes with equal keys at a revision get the same hash.
RpcStatus Serve(Job* job, const etcdserverpb::HashRequest& request,
                etcdserverpb::HashResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::HashKVRequest& request,
                etcdserverpb::HashKVResponse* response);

}  // namespace cairn::ports::etcd
