#pragma once
// Serves etcd's Put, DeleteRange and Txn, and rejects the same requests that etcd rejects.

#include "node/ports/etcd/job.h"
#include "node/ports/etcd/rpc_status.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

RpcStatus Serve(Job* job, const etcdserverpb::TxnRequest& request,
                etcdserverpb::TxnResponse* response);
/// May move the key and the value out of the request.
RpcStatus Serve(Job* job, etcdserverpb::PutRequest& request, etcdserverpb::PutResponse* response);
RpcStatus Serve(Job* job, const etcdserverpb::DeleteRangeRequest& request,
                etcdserverpb::DeleteRangeResponse* response);

}  // namespace cairn::ports::etcd
