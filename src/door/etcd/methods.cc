#include "door/etcd/methods.h"

#include <algorithm>
#include <array>
#include <span>

#include "door/etcd/keys.h"
#include "door/etcd/leases.h"
#include "door/etcd/maintenance.h"
#include "door/etcd/members.h"
#include "door/etcd/writes.h"

namespace cairn::door::etcd {
namespace {

using google::protobuf::Message;

template <typename Made>
std::unique_ptr<Message> Make() {
  return std::make_unique<Made>();
}

template <typename Request, typename Response>
Refusal Call(Backend* backend, const Message& request, Message* response) {
  return Serve(backend, static_cast<const Request&>(request), static_cast<Response*>(response));
}

template <typename Request, typename Response>
constexpr Method Row(std::string_view path, std::string_view rpc, bool stream = false) {
  return {path, rpc, stream, &Make<Request>, &Make<Response>, &Call<Request, Response>};
}

std::span<const Method> Methods() {
  using namespace etcdserverpb;  // NOLINT(google-build-using-namespace)
  static constexpr std::array kMethods = {
      Row<RangeRequest, RangeResponse>("kv/range", "KV/Range"),
      Row<PutRequest, PutResponse>("kv/put", "KV/Put"),
      Row<DeleteRangeRequest, DeleteRangeResponse>("kv/deleterange", "KV/DeleteRange"),
      Row<TxnRequest, TxnResponse>("kv/txn", "KV/Txn"),
      Row<CompactionRequest, CompactionResponse>("kv/compaction", "KV/Compact"),
      Row<LeaseGrantRequest, LeaseGrantResponse>("lease/grant", "Lease/LeaseGrant"),
      Row<LeaseKeepAliveRequest, LeaseKeepAliveResponse>("lease/keepalive", "Lease/LeaseKeepAlive",
                                                         true),
      Row<LeaseRevokeRequest, LeaseRevokeResponse>("lease/revoke", "Lease/LeaseRevoke"),
      Row<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>("lease/timetolive",
                                                           "Lease/LeaseTimeToLive"),
      Row<LeaseLeasesRequest, LeaseLeasesResponse>("lease/leases", "Lease/LeaseLeases"),
      // Older names, which clients still use.
      Row<LeaseRevokeRequest, LeaseRevokeResponse>("kv/lease/revoke", ""),
      Row<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>("kv/lease/timetolive", ""),
      Row<LeaseLeasesRequest, LeaseLeasesResponse>("kv/lease/leases", ""),
      Row<MemberListRequest, MemberListResponse>("cluster/member/list", "Cluster/MemberList"),
      Row<StatusRequest, StatusResponse>("maintenance/status", "Maintenance/Status"),
      Row<AlarmRequest, AlarmResponse>("maintenance/alarm", "Maintenance/Alarm"),
      Row<DefragmentRequest, DefragmentResponse>("maintenance/defragment",
                                                 "Maintenance/Defragment"),
      Row<HashRequest, HashResponse>("maintenance/hash", "Maintenance/Hash"),
      Row<HashKVRequest, HashKVResponse>("maintenance/hashkv", "Maintenance/HashKV"),
  };
  return kMethods;
}

const Method* Find(std::string_view name, std::string_view Method::* field) {
  const auto method = std::ranges::find(Methods(), name, field);
  return name.empty() || method == Methods().end() ? nullptr : &*method;
}

}  // namespace

const Method* FindMethod(std::string_view path) { return Find(path, &Method::path); }

const Method* FindRpc(std::string_view rpc) { return Find(rpc, &Method::rpc); }

}  // namespace cairn::door::etcd
