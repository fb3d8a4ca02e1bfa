#include "node/door/etcd/methods.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "node/door/etcd/keep_alives.h"
#include "node/door/etcd/keys.h"
#include "node/door/etcd/leases.h"
#include "node/door/etcd/locks.h"
#include "node/door/etcd/maintenance.h"
#include "node/door/etcd/member_changes.h"
#include "node/door/etcd/members.h"
#include "node/door/etcd/probes.h"
#include "node/door/etcd/snapshot_call.h"
#include "node/door/etcd/writes.h"

namespace cairn::door::etcd {
namespace {

template <typename Made>
std::unique_ptr<Message> Make() {
  return std::make_unique<Made>();
}

template <typename Request, typename Response>
Refusal Call(Job* job, Message* request, Message* response) {
  return Serve(job, *static_cast<Request*>(request), static_cast<Response*>(response));
}

template <typename Request, typename Response>
constexpr Method Row(std::string_view path, std::string_view rpc,
                     Method::Kind kind = Method::Kind::kUnary) {
  return {path, rpc, kind, &Make<Request>, &Make<Response>, &Call<Request, Response>};
}

std::span<const Method> Methods() {
  using namespace etcdserverpb;  // NOLINT(google-build-using-namespace)
  static constexpr std::array kMethods = {
      Row<RangeRequest, RangeResponse>("kv/range", "KV/Range"),
      Row<RangeRequest, RangeStreamResponse>("", "KV/RangeStream", Method::Kind::kFeed),
      Row<PutRequest, PutResponse>("kv/put", "KV/Put"),
      Row<DeleteRangeRequest, DeleteRangeResponse>("kv/deleterange", "KV/DeleteRange"),
      Row<TxnRequest, TxnResponse>("kv/txn", "KV/Txn"),
      Row<CompactionRequest, CompactionResponse>("kv/compaction", "KV/Compact"),
      Row<LeaseGrantRequest, LeaseGrantResponse>("lease/grant", "Lease/LeaseGrant"),
      Method{"lease/keepalive", "Lease/LeaseKeepAlive", Method::Kind::kStream, nullptr, nullptr,
             nullptr, &BeginKeepAlives},
      Row<LeaseRevokeRequest, LeaseRevokeResponse>("lease/revoke", "Lease/LeaseRevoke"),
      Row<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>("lease/timetolive",
                                                           "Lease/LeaseTimeToLive"),
      Row<LeaseLeasesRequest, LeaseLeasesResponse>("lease/leases", "Lease/LeaseLeases"),
      // Older aliases, which clients still use.
      Row<LeaseRevokeRequest, LeaseRevokeResponse>("kv/lease/revoke", ""),
      Row<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>("kv/lease/timetolive", ""),
      Row<LeaseLeasesRequest, LeaseLeasesResponse>("kv/lease/leases", ""),
      Row<MemberListRequest, MemberListResponse>("cluster/member/list", "Cluster/MemberList"),
      Row<MemberAddRequest, MemberAddResponse>("cluster/member/add", "Cluster/MemberAdd"),
      Row<MemberPromoteRequest, MemberPromoteResponse>("cluster/member/promote",
                                                       "Cluster/MemberPromote"),
      Row<MemberUpdateRequest, MemberUpdateResponse>("cluster/member/update",
                                                     "Cluster/MemberUpdate"),
      Row<MemberRemoveRequest, MemberRemoveResponse>("cluster/member/remove",
                                                     "Cluster/MemberRemove"),
      Row<StatusRequest, StatusResponse>("maintenance/status", "Maintenance/Status"),
      Row<AlarmRequest, AlarmResponse>("maintenance/alarm", "Maintenance/Alarm"),
      Row<DefragmentRequest, DefragmentResponse>("maintenance/defragment",
                                                 "Maintenance/Defragment"),
      Row<MoveLeaderRequest, MoveLeaderResponse>("maintenance/transfer-leadership",
                                                 "Maintenance/MoveLeader"),
      Method{"maintenance/snapshot", "Maintenance/Snapshot", Method::Kind::kFeed, nullptr, nullptr,
             nullptr, &BeginSnapshot},
      Row<HashRequest, HashResponse>("maintenance/hash", "Maintenance/Hash"),
      Row<HashKVRequest, HashKVResponse>("maintenance/hashkv", "Maintenance/HashKV"),
      Row<AuthenticateRequest, AuthenticateResponse>("auth/authenticate", "Auth/Authenticate",
                                                     Method::Kind::kOpen),
      Row<AuthStatusRequest, AuthStatusResponse>("auth/status", "Auth/AuthStatus",
                                                 Method::Kind::kOpen),
      Row<AuthListRequest, AuthListResponse>("auth/user/list", "Auth/UserList",
                                             Method::Kind::kOpen),
      Row<AuthListRequest, AuthListResponse>("auth/role/list", "Auth/RoleList",
                                             Method::Kind::kOpen),
      Row<LockRequest, LockResponse>("lock/lock", "/v3lockpb.Lock/Lock"),
      Row<UnlockRequest, UnlockResponse>("lock/unlock", "/v3lockpb.Lock/Unlock"),
      Row<CampaignRequest, CampaignResponse>("election/campaign",
                                             "/v3electionpb.Election/Campaign"),
      Row<ProclaimRequest, ProclaimResponse>("election/proclaim",
                                             "/v3electionpb.Election/Proclaim"),
      Row<ResignRequest, ResignResponse>("election/resign", "/v3electionpb.Election/Resign"),
      Row<LeaderRequest, LeaderResponse>("election/leader", "/v3electionpb.Election/Leader"),
      Row<ObserveRequest, LeaderResponse>("election/observe", "/v3electionpb.Election/Observe",
                                          Method::Kind::kFeed),
      Row<HealthCheckRequest, HealthCheckResponse>("", "/grpc.health.v1.Health/Check",
                                                   Method::Kind::kOpen),
      Row<HealthWatchRequest, HealthCheckResponse>("", "/grpc.health.v1.Health/Watch",
                                                   Method::Kind::kFeed),
  };
  return kMethods;
}

const Method* Find(std::string_view name, std::string_view Method::* field) {
  const auto method = std::ranges::find(Methods(), name, field);
  return name.empty() || method == Methods().end() ? nullptr : &*method;
}

class MethodCall final : public Receiver {
 public:
  MethodCall(const Method* method, Port* port, std::shared_ptr<Channel> channel)
      : method_(method), port_(port), channel_(std::move(channel)) {}

  void Receive(Incoming incoming) override {
    if (job_) {
      return;  // The method takes one request.
    }
    room_ = std::move(incoming.room);
    std::unique_ptr<Message> response = method_->response();
    Message* const filled = response.get();
    job_.emplace(port_, channel_.get(), std::move(response));
    const std::unique_ptr<Message> request = method_->request();
    const Refusal refusal = channel_->context().needs_leader && port_->IsLeaderless()
                                ? port_->RefuseWithoutLeader(CountedName(method_))
                                : channel_->Parse(incoming, request.get());
    job_->Proceed(refusal.ok() ? method_->serve(&*job_, request.get(), filled) : refusal);
  }
  void ReceiveEnd() override {
    if (!job_) {
      channel_->End(Refuse(GrpcCode::kInvalidArgument, "there is no request"));
    }
  }
  void Cancel() override {
    job_.reset();
    room_.reset();
  }

 private:
  const Method* const method_;
  Port* const port_;
  const std::shared_ptr<Channel> channel_;
  std::shared_ptr<void> room_;  // Keeps the request counted against flow control.
  std::optional<Job> job_;
};

}  // namespace

Refusal AdmitStream(const Method* method, Port* port, Channel::Context* context) {
  if (method != nullptr && method->kind != Method::Kind::kStream) {
    return {};  // locks.cc counts the calls that wait for a lock or observe an election.
  }
  context->share = port->streams.Open(*context);
  return context->share == nullptr ? TooBusy() : Refusal();
}

std::shared_ptr<Receiver> BeginCall(const Method* method, Port* port,
                                    std::shared_ptr<Channel> channel) {
  return method->begin != nullptr ? method->begin(port, std::move(channel))
                                  : std::make_shared<MethodCall>(method, port, std::move(channel));
}

void AddMethodsTo(CallCounts* calls) {
  calls->Add(CountedName(nullptr), "bidi_stream");
  for (const Method& method : Methods()) {
    const bool feeds = method.kind == Method::Kind::kFeed;
    calls->Add(CountedName(&method), feeds                                  ? "server_stream"
                                     : method.kind == Method::Kind::kStream ? "bidi_stream"
                                                                            : "unary");
  }
}

std::string_view CountedName(const Method* method) {
  if (method == nullptr) {
    return "Watch/Watch";
  }
  // An alias comes after its main row, so the search finds the main row first.
  return method->rpc.empty() ? std::ranges::find(Methods(), method->serve, &Method::serve)->rpc
                             : method->rpc;
}

const Method* FindMethod(std::string_view path) { return Find(path, &Method::path); }

const Method* FindRpc(std::string_view rpc) { return Find(rpc, &Method::rpc); }

}  // namespace cairn::door::etcd
