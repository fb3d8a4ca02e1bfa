#pragma once
// Serves etcd's Put, DeleteRange and Txn, and rejects the same requests that etcd rejects.

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

Refusal Serve(Job* job, const etcdserverpb::TxnRequest& request,
              etcdserverpb::TxnResponse* response);
/// May move the key and the value out of the request.
Refusal Serve(Job* job, etcdserverpb::PutRequest& request, etcdserverpb::PutResponse* response);
Refusal Serve(Job* job, const etcdserverpb::DeleteRangeRequest& request,
              etcdserverpb::DeleteRangeResponse* response);

}  // namespace cairn::door::etcd
