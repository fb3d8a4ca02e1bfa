#include "node/door/etcd/leases.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "api/lease.h"
#include "api/ops/scan.h"
#include "base/system/clock.h"

namespace cairn::door::etcd {
namespace {

using etcdserverpb::LeaseTimeToLiveResponse;

constexpr std::int64_t kMostSeconds = 9'000'000'000;

/// Responds with the fields of `lease_info`, followed by the keys of the lease.
Refusal ListKeys(Job* job, api::LeaseId lease, const LeaseTimeToLiveResponse& head) {
  auto* const scan = job->Make<ops::Scan>(ops::Query{.shape = {.keys_only = true}, .lease = lease});
  return job->Stream(scan, nullptr, [scan, head](Job::Stage stage, Outline* outline) {
    auto* const piece = outline->Piece<LeaseTimeToLiveResponse>();
    if (stage == Job::Stage::kHead) {
      *piece = head;
    } else if (stage == Job::Stage::kOutput) {
      for (api::Entry& entry : scan->entries()) {
        piece->add_keys(std::move(entry.key));
      }
    }
  });
}

Refusal RefusalOfGrant(const Status& status) {
  if (status.code() == Code::kConditionFailed) {
    return Refuse(GrpcCode::kFailedPrecondition, "lease already exists");
  }
  return status.code() == Code::kTooLarge ? Refuse(GrpcCode::kResourceExhausted, "too many leases")
                                          : RefusalOf(status);
}

}  // namespace

Refusal Serve(Job* job, const etcdserverpb::LeaseGrantRequest& request,
              etcdserverpb::LeaseGrantResponse* response) {
  if (request.ttl() > kMostSeconds) {
    return Refuse(GrpcCode::kOutOfRange, "too large lease TTL");
  }
  const auto id = request.id() != 0 ? static_cast<api::LeaseId>(request.id())
                                    : api::LeaseIdFrom(system::RandomBits());
  const auto seconds = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(request.ttl(), api::kMinLeaseSeconds, api::kMaxLeaseSeconds));
  response->set_id(static_cast<std::int64_t>(id));
  response->set_ttl(seconds);
  return job->Write(Op::kLease, {}, api::EncodeGrant({id, seconds}), response->mutable_header(),
                    RefusalOfGrant);
}

Refusal Serve(Job* job, const etcdserverpb::LeaseRevokeRequest& request,
              etcdserverpb::LeaseRevokeResponse* response) {
  if (request.id() == 0) {
    return Refuse(GrpcCode::kNotFound, "requested lease not found");
  }
  return job->Write(Op::kRevoke, {},
                    api::EncodeRevoke({static_cast<api::LeaseId>(request.id()), 0}),
                    response->mutable_header());
}

Refusal Serve(Job* job, const etcdserverpb::LeaseTimeToLiveRequest& request,
              LeaseTimeToLiveResponse* response) {
  response->set_id(request.id());
  response->set_ttl(-1);
  if (request.id() == 0) {  // No lease has id 0, and a LeaseCall for it would list all leases.
    return job->HeadNow(response->mutable_header());
  }
  const api::LeaseCall call{static_cast<api::LeaseId>(request.id())};
  return job->Ask<api::Answer>(
      call, [job, response, keys = request.keys()](const api::Answer& answer) {
        job->Head(answer.revision, response->mutable_header());
        const std::vector<api::LeaseState> leases = api::DecodeLeases(answer.value);
        if (leases.empty()) {
          return Refusal();
        }
        response->set_ttl(static_cast<std::int64_t>(leases.front().left / kSecond));
        response->set_grantedttl(leases.front().seconds);
        return keys ? ListKeys(job, leases.front().id, *response) : Refusal();
      });
}

Refusal Serve(Job* job, const etcdserverpb::LeaseLeasesRequest& /*request*/,
              etcdserverpb::LeaseLeasesResponse* response) {
  return job->Ask<api::Answer>(api::LeaseCall{}, [job, response](const api::Answer& answer) {
    job->Head(answer.revision, response->mutable_header());
    for (const api::LeaseState& lease : api::DecodeLeases(answer.value)) {
      response->add_leases()->set_id(static_cast<std::int64_t>(lease.id));
    }
    return Refusal();
  });
}

}  // namespace cairn::door::etcd
