#pragma once
// The handlers of etcd's writes, leases and maintenance calls. methods.cc maps the calls to them,
// and job.h states the contract of Serve. `port` must outlive each returned receiver.

#include <memory>

#include "node/ports/etcd/channel.h"
#include "node/ports/etcd/job.h"
#include "node/ports/etcd/port_state.h"
#include "node/ports/etcd/rpc_status.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

/// Put, DeleteRange and Txn reject the same requests that etcd rejects.
RpcStatus Serve(Job* job, const etcdserverpb::TxnRequest& request,
                etcdserverpb::TxnResponse* response);
/// May move the key and the value out of the request.
RpcStatus Serve(Job* job, etcdserverpb::PutRequest& request, etcdserverpb::PutResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::DeleteRangeRequest& request,
                etcdserverpb::DeleteRangeResponse* response);

RpcStatus Serve(Job* job, const etcdserverpb::LeaseGrantRequest& request,
                etcdserverpb::LeaseGrantResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::LeaseRevokeRequest& request,
                etcdserverpb::LeaseRevokeResponse* response);
/// Reports a TTL of -1 for an unknown lease. Lists only the keys within the client's prefixes.
RpcStatus Serve(Job* job, const etcdserverpb::LeaseTimeToLiveRequest& request,
                etcdserverpb::LeaseTimeToLiveResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::LeaseLeasesRequest& request,
                etcdserverpb::LeaseLeasesResponse* response);

/// Returns the receiver for one Lease/LeaseKeepAlive stream, on which a client pipelines the
/// keep-alives of all its leases. Many are passed to the node at once, so that they share the
/// leader's round trips to a majority. Responses keep the order of the requests, and report a TTL
/// of 0 for an unknown lease.
[[nodiscard]] std::shared_ptr<Receiver> BeginKeepAlives(PortState* port,
                                                        std::shared_ptr<Channel> channel);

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

/// Returns the receiver for one Maintenance/Snapshot call, which sends the keys, leases and users
/// as a file that etcd restores (snapshot_file.h). The client needs permission to back up. The call
/// reads all keys, as fast as the disk can store them, before it sends anything. So a slow
/// client pins no state in the node, and can't lose its revision to compaction or pruning.
[[nodiscard]] std::shared_ptr<Receiver> BeginSnapshot(PortState* port,
                                                      std::shared_ptr<Channel> channel);

}  // namespace cairn::ports::etcd
