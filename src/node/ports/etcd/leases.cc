#include <algorithm>
#include <utility>
#include <vector>

#include "api/lease.h"
#include "api/ops/scan.h"
#include "base/system/clock.h"
#include "node/ports/etcd/handlers.h"

namespace cairn::ports::etcd {
namespace {

using etcdserverpb::LeaseTimeToLiveResponse;

/// Responds with the fields of `lease_info`, followed by the keys of the lease.
RpcStatus ListLeaseKeys(Job* job, api::LeaseId lease, const LeaseTimeToLiveResponse& lease_info) {
  auto* const scan =
      job->MakeOp<ops::Scan>(ops::ScanQuery{.shape = {.keys_only = true}, .lease = lease});
  return job->StreamResponse(scan, nullptr,
                             [scan, lease_info](Job::Stage stage, ResponseBuilder* builder) {
                               auto* const chunk = builder->CurrentChunk<LeaseTimeToLiveResponse>();
                               if (stage == Job::Stage::kBegin) {
                                 *chunk = lease_info;
                               } else if (stage == Job::Stage::kOutput) {
                                 for (api::Entry& entry : scan->entries()) {
                                   chunk->add_keys(std::move(entry.key));
                                 }
                               }
                             });
}

RpcStatus GrantToRpcStatus(const Status& status) {
  if (status.code() == Code::kConditionFailed) {
    return EtcdError(GrpcCode::kFailedPrecondition, "lease already exists");
  }
  return status.code() == Code::kTooLarge
             ? EtcdError(GrpcCode::kResourceExhausted, "too many leases")
             : ToRpcStatus(status);
}

}  // namespace

RpcStatus Serve(Job* job, const etcdserverpb::LeaseGrantRequest& request,
                etcdserverpb::LeaseGrantResponse* response) {
  if (request.ttl() > api::kMaxLeaseSeconds) {
    return EtcdError(GrpcCode::kOutOfRange, "too large lease TTL");
  }
  const auto id = request.id() != 0 ? static_cast<api::LeaseId>(request.id())
                                    : api::LeaseIdFromRandom(system::RandomBits());
  // In etcd's API, a TTL of 0 or less asks for the shortest lease.
  const auto seconds =
      static_cast<std::uint32_t>(std::max<std::int64_t>(request.ttl(), api::kMinLeaseSeconds));
  response->set_id(static_cast<std::int64_t>(id));
  response->set_ttl(seconds);
  return job->Write(Op::kLease, {}, api::EncodeGrant({id, seconds}), response->mutable_header(),
                    GrantToRpcStatus);
}

RpcStatus Serve(Job* job, const etcdserverpb::LeaseRevokeRequest& request,
                etcdserverpb::LeaseRevokeResponse* response) {
  if (request.id() == 0) {
    return EtcdError(GrpcCode::kNotFound, "requested lease not found");
  }
  return job->Write(Op::kRevoke, {},
                    api::EncodeRevoke({static_cast<api::LeaseId>(request.id()), 0}),
                    response->mutable_header());
}

RpcStatus Serve(Job* job, const etcdserverpb::LeaseTimeToLiveRequest& request,
                LeaseTimeToLiveResponse* response) {
  response->set_id(request.id());
  response->set_ttl(-1);
  if (request.id() == 0) {  // No lease has id 0, and a LeaseCall for it would list all leases.
    return job->FillCurrentHeader(response->mutable_header());
  }
  const api::LeaseCall call{static_cast<api::LeaseId>(request.id())};
  return job->CallNode<api::Answer>(
      call, [job, response, keys = request.keys()](const api::Answer& answer) {
        job->FillHeader(answer.revision, response->mutable_header());
        const std::vector<api::LeaseState> leases = api::DecodeLeases(answer.value);
        if (leases.empty()) {
          return RpcStatus();
        }
        // etcd rounds down, so it never reports the full time, even right after the grant.
        const Micros remaining =
            std::min(leases.front().remaining, leases.front().seconds * kSecond - 1);
        response->set_ttl(static_cast<std::int64_t>(remaining / kSecond));
        response->set_grantedttl(leases.front().seconds);
        return keys ? ListLeaseKeys(job, leases.front().id, *response) : RpcStatus();
      });
}

RpcStatus Serve(Job* job, const etcdserverpb::LeaseLeasesRequest& /*request*/,
                etcdserverpb::LeaseLeasesResponse* response) {
  return job->CallNode<api::Answer>(api::LeaseCall{}, [job, response](const api::Answer& answer) {
    job->FillHeader(answer.revision, response->mutable_header());
    std::vector<api::LeaseState> leases = api::DecodeLeases(answer.value);
    std::ranges::stable_sort(leases, {}, &api::LeaseState::remaining);  // As in etcd.
    for (const api::LeaseState& lease : leases) {
      response->add_leases()->set_id(static_cast<std::int64_t>(lease.id));
    }
    return RpcStatus();
  });
}

}  // namespace cairn::ports::etcd
