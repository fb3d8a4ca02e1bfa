#pragma once
// Puts, deletes and transactions of etcd's API. They refuse what etcd refuses.

#include "node/door/etcd/job.h"
#include "node/door/etcd/refusal.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

Refusal Serve(Job* job, const etcdserverpb::TxnRequest& request,
              etcdserverpb::TxnResponse* response);
/// Takes the key and the value out of the request.
Refusal Serve(Job* job, etcdserverpb::PutRequest& request, etcdserverpb::PutResponse* response);
Refusal Serve(Job* job, const etcdserverpb::DeleteRangeRequest& request,
              etcdserverpb::DeleteRangeResponse* response);

}  // namespace cairn::door::etcd
