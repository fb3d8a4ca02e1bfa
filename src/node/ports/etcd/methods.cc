#include "node/ports/etcd/methods.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "node/ports/etcd/auth.h"
#include "node/ports/etcd/handlers.h"
#include "node/ports/etcd/locks.h"
#include "node/ports/etcd/member_changes.h"
#include "node/ports/etcd/members.h"
#include "node/ports/etcd/probes.h"
#include "node/ports/etcd/ranges.h"

namespace cairn::ports::etcd {
namespace {

template <typename Type>
std::unique_ptr<Message> NewMessage() {
  return std::make_unique<Type>();
}

template <typename Request, typename Response>
RpcStatus InvokeHandler(Job* job, Message* request, Message* response) {
  return Serve(job, *static_cast<Request*>(request), static_cast<Response*>(response));
}

template <typename Request, typename Response>
constexpr Method MakeMethod(std::string_view path, std::string_view rpc,
                            Method::Kind kind = Method::Kind::kUnary) {
  return {path,
          rpc,
          kind,
          &NewMessage<Request>,
          &NewMessage<Response>,
          &InvokeHandler<Request, Response>};
}

namespace table {
using namespace etcdserverpb;  // NOLINT(google-build-using-namespace)
constexpr std::array kMethods = {
    MakeMethod<RangeRequest, RangeResponse>("kv/range", "KV/Range"),
    MakeMethod<RangeRequest, RangeStreamResponse>("", "KV/RangeStream",
                                                  Method::Kind::kServerStream),
    MakeMethod<PutRequest, PutResponse>("kv/put", "KV/Put"),
    MakeMethod<DeleteRangeRequest, DeleteRangeResponse>("kv/deleterange", "KV/DeleteRange"),
    MakeMethod<TxnRequest, TxnResponse>("kv/txn", "KV/Txn"),
    MakeMethod<CompactionRequest, CompactionResponse>("kv/compaction", "KV/Compact"),
    MakeMethod<LeaseGrantRequest, LeaseGrantResponse>("lease/grant", "Lease/LeaseGrant"),
    Method{"lease/keepalive", "Lease/LeaseKeepAlive", Method::Kind::kBidiStream, nullptr, nullptr,
           nullptr, &BeginKeepAlives},
    MakeMethod<LeaseRevokeRequest, LeaseRevokeResponse>("lease/revoke", "Lease/LeaseRevoke"),
    MakeMethod<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>("lease/timetolive",
                                                                "Lease/LeaseTimeToLive"),
    MakeMethod<LeaseLeasesRequest, LeaseLeasesResponse>("lease/leases", "Lease/LeaseLeases"),
    // Older aliases, which clients still use.
    MakeMethod<LeaseRevokeRequest, LeaseRevokeResponse>("kv/lease/revoke", ""),
    MakeMethod<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>("kv/lease/timetolive", ""),
    MakeMethod<LeaseLeasesRequest, LeaseLeasesResponse>("kv/lease/leases", ""),
    MakeMethod<MemberListRequest, MemberListResponse>("cluster/member/list", "Cluster/MemberList"),
    MakeMethod<MemberAddRequest, MemberAddResponse>("cluster/member/add", "Cluster/MemberAdd"),
    MakeMethod<MemberPromoteRequest, MemberPromoteResponse>("cluster/member/promote",
                                                            "Cluster/MemberPromote"),
    MakeMethod<MemberUpdateRequest, MemberUpdateResponse>("cluster/member/update",
                                                          "Cluster/MemberUpdate"),
    MakeMethod<MemberRemoveRequest, MemberRemoveResponse>("cluster/member/remove",
                                                          "Cluster/MemberRemove"),
    MakeMethod<StatusRequest, StatusResponse>("maintenance/status", "Maintenance/Status"),
    MakeMethod<AlarmRequest, AlarmResponse>("maintenance/alarm", "Maintenance/Alarm"),
    MakeMethod<DefragmentRequest, DefragmentResponse>("maintenance/defragment",
                                                      "Maintenance/Defragment"),
    MakeMethod<MoveLeaderRequest, MoveLeaderResponse>("maintenance/transfer-leadership",
                                                      "Maintenance/MoveLeader"),
    Method{"maintenance/snapshot", "Maintenance/Snapshot", Method::Kind::kServerStream, nullptr,
           nullptr, nullptr, &BeginSnapshot},
    MakeMethod<HashRequest, HashResponse>("maintenance/hash", "Maintenance/Hash"),
    MakeMethod<HashKVRequest, HashKVResponse>("maintenance/hashkv", "Maintenance/HashKV"),
    MakeMethod<AuthenticateRequest, AuthenticateResponse>("auth/authenticate", "Auth/Authenticate",
                                                          Method::Kind::kPublic),
    MakeMethod<AuthStatusRequest, AuthStatusResponse>("auth/status", "Auth/AuthStatus",
                                                      Method::Kind::kPublic),
    MakeMethod<AuthEnableRequest, AuthChangeResponse>("auth/enable", "Auth/AuthEnable"),
    MakeMethod<AuthDisableRequest, AuthChangeResponse>("auth/disable", "Auth/AuthDisable"),
    MakeMethod<AuthUserAddRequest, AuthChangeResponse>("auth/user/add", "Auth/UserAdd"),
    MakeMethod<AuthUserGetRequest, AuthRoleListResponse>("auth/user/get", "Auth/UserGet"),
    MakeMethod<AuthUserListRequest, AuthUserListResponse>("auth/user/list", "Auth/UserList"),
    MakeMethod<AuthUserDeleteRequest, AuthChangeResponse>("auth/user/delete", "Auth/UserDelete"),
    MakeMethod<AuthUserChangePasswordRequest, AuthChangeResponse>("auth/user/changepw",
                                                                  "Auth/UserChangePassword"),
    MakeMethod<AuthUserGrantRoleRequest, AuthChangeResponse>("auth/user/grant",
                                                             "Auth/UserGrantRole"),
    MakeMethod<AuthUserRevokeRoleRequest, AuthChangeResponse>("auth/user/revoke",
                                                              "Auth/UserRevokeRole"),
    MakeMethod<AuthRoleAddRequest, AuthChangeResponse>("auth/role/add", "Auth/RoleAdd"),
    MakeMethod<AuthRoleGetRequest, AuthRoleGetResponse>("auth/role/get", "Auth/RoleGet"),
    MakeMethod<AuthRoleListRequest, AuthRoleListResponse>("auth/role/list", "Auth/RoleList"),
    MakeMethod<AuthRoleDeleteRequest, AuthChangeResponse>("auth/role/delete", "Auth/RoleDelete"),
    MakeMethod<AuthRoleGrantPermissionRequest, AuthChangeResponse>("auth/role/grant",
                                                                   "Auth/RoleGrantPermission"),
    MakeMethod<AuthRoleRevokePermissionRequest, AuthChangeResponse>("auth/role/revoke",
                                                                    "Auth/RoleRevokePermission"),
    MakeMethod<LockRequest, LockResponse>("lock/lock", "/v3lockpb.Lock/Lock"),
    MakeMethod<UnlockRequest, UnlockResponse>("lock/unlock", "/v3lockpb.Lock/Unlock"),
    MakeMethod<CampaignRequest, CampaignResponse>("election/campaign",
                                                  "/v3electionpb.Election/Campaign"),
    MakeMethod<ProclaimRequest, ProclaimResponse>("election/proclaim",
                                                  "/v3electionpb.Election/Proclaim"),
    MakeMethod<ResignRequest, ResignResponse>("election/resign", "/v3electionpb.Election/Resign"),
    MakeMethod<LeaderRequest, LeaderResponse>("election/leader", "/v3electionpb.Election/Leader"),
    MakeMethod<ObserveRequest, LeaderResponse>("election/observe", "/v3electionpb.Election/Observe",
                                               Method::Kind::kServerStream),
    MakeMethod<HealthCheckRequest, HealthCheckResponse>("", "/grpc.health.v1.Health/Check",
                                                        Method::Kind::kPublic),
    MakeMethod<HealthWatchRequest, HealthCheckResponse>("", "/grpc.health.v1.Health/Watch",
                                                        Method::Kind::kServerStream),
};
}  // namespace table

std::span<const Method> Methods() { return table::kMethods; }

const Method* FindMethodBy(std::string_view name, std::string_view Method::* field) {
  const auto method = std::ranges::find(Methods(), name, field);
  return name.empty() || method == Methods().end() ? nullptr : &*method;
}

class MethodCall final : public Receiver {
 public:
  MethodCall(const Method* method, PortState* port, std::shared_ptr<Channel> channel)
      : method_(method), port_(port), channel_(std::move(channel)) {}

  void Receive(RawRequest raw_request) override {
    if (job_) {
      return;  // The method takes one request.
    }
    request_reservation_ = std::move(raw_request.reservation);
    std::unique_ptr<Message> response = method_->new_response();
    Message* const response_ptr = response.get();
    job_.emplace(port_, channel_.get(), std::move(response));
    const std::unique_ptr<Message> request = method_->new_request();
    const RpcStatus status = channel_->context().needs_leader && port_->IsLeaderless()
                                 ? port_->RejectWithoutLeader(RpcName(method_))
                                 : channel_->Parse(raw_request, request.get());
    job_->HandleResult(status.ok() ? method_->serve(&*job_, request.get(), response_ptr) : status);
  }
  void ReceiveEnd() override {
    if (!job_) {
      channel_->End(EtcdError(GrpcCode::kInvalidArgument, "there is no request"));
    }
  }
  void Cancel() override {
    job_.reset();
    request_reservation_.reset();
  }

 private:
  const Method* const method_;
  PortState* const port_;
  const std::shared_ptr<Channel> channel_;
  std::shared_ptr<void> request_reservation_;  // Keeps the request counted against flow control.
  std::optional<Job> job_;
};

}  // namespace

RpcStatus AdmitStream(const Method* method, PortState* port, Channel::Context* context) {
  if (method != nullptr && method->kind != Method::Kind::kBidiStream) {
    return {};  // locks.cc counts the calls that wait for a lock or observe an election.
  }
  context->stream_permit = port->stream_limiter.Acquire(*context);
  return context->stream_permit == nullptr ? TooBusyError() : RpcStatus();
}

std::shared_ptr<Receiver> BeginCall(const Method* method, PortState* port,
                                    std::shared_ptr<Channel> channel) {
  return method->new_receiver != nullptr
             ? method->new_receiver(port, std::move(channel))
             : std::make_shared<MethodCall>(method, port, std::move(channel));
}

void RegisterMethods(CallMetrics* metrics) {
  metrics->Register(RpcName(nullptr), "bidi_stream");
  for (const Method& method : Methods()) {
    const bool is_server_stream = method.kind == Method::Kind::kServerStream;
    metrics->Register(RpcName(&method), is_server_stream                           ? "server_stream"
                                        : method.kind == Method::Kind::kBidiStream ? "bidi_stream"
                                                                                   : "unary");
  }
}

std::string_view RpcName(const Method* method) {
  if (method == nullptr) {
    return "Watch/Watch";
  }
  // An alias comes after its main row, so the search finds the main row first.
  return method->rpc.empty() ? std::ranges::find(Methods(), method->serve, &Method::serve)->rpc
                             : method->rpc;
}

const Method* FindMethodByPath(std::string_view path) { return FindMethodBy(path, &Method::path); }

const Method* FindMethodByRpc(std::string_view rpc) { return FindMethodBy(rpc, &Method::rpc); }

}  // namespace cairn::ports::etcd
