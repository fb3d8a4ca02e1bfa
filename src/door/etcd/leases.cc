#include "door/etcd/leases.h"

#include <algorithm>
#include <string>
#include <vector>

#include "api/lease.h"
#include "api/lease_id.h"
#include "door/asker.h"
#include "door/etcd/script.h"

namespace cairn::door::etcd {
namespace {

constexpr std::int64_t kMostSeconds = 9'000'000'000;

/// Asks the leader, and fills the header.
Refusal AskLeases(Backend* backend, const api::LeaseCall& call,
                  etcdserverpb::ResponseHeader* header, std::vector<api::LeaseState>* leases) {
  api::Answer answer;
  Refusal refusal = backend->Get(call, &answer);
  refusal = refusal.ok() ? RefusalOf(answer) : refusal;
  if (refusal.ok()) {
    *leases = api::DecodeLeases(answer.value);
    backend->Head(answer.revision, header);
  }
  return refusal;
}

Refusal AskLease(Backend* backend, std::int64_t id, bool renew,
                 etcdserverpb::ResponseHeader* header, std::vector<api::LeaseState>* leases) {
  // No lease has the number 0, which asks for all.
  return id == 0 ? backend->HeadNow(header)
                 : AskLeases(backend, {static_cast<api::LeaseId>(id), renew}, header, leases);
}

/// Of the keys that the client may read: in order, and none within another.
std::vector<std::string> PrefixesOfAsker() {
  const auto& caller = Asker::Now();
  if (caller == nullptr || caller->prefixes.empty()) {
    return {""};
  }
  std::vector<std::string> sorted = caller->prefixes;
  std::ranges::sort(sorted);
  std::vector<std::string> outer;
  for (const std::string& prefix : sorted) {
    if (outer.empty() || !prefix.starts_with(outer.back())) {
      outer.push_back(prefix);
    }
  }
  return outer;
}

}  // namespace

Refusal Serve(Backend* backend, const etcdserverpb::LeaseGrantRequest& request,
              etcdserverpb::LeaseGrantResponse* response) {
  if (request.ttl() > kMostSeconds) {
    return Refuse(GrpcCode::kOutOfRange, "too large lease TTL");
  }
  const auto id = request.id() != 0 ? static_cast<api::LeaseId>(request.id())
                                    : api::LeaseIdFrom(Script::RandomBits());
  const auto seconds = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(request.ttl(), api::kMinLeaseSeconds, api::kMaxLeaseSeconds));
  api::Answer answer;
  Refusal refusal = backend->Write(Op::kLease, api::EncodeGrant({id, seconds}), &answer);
  if (answer.code == Code::kConditionFailed) {
    return Refuse(GrpcCode::kFailedPrecondition, "lease already exists");
  }
  if (answer.code == Code::kTooLarge) {
    return Refuse(GrpcCode::kResourceExhausted, "too many leases");
  }
  if (refusal.ok()) {
    backend->Head(answer.revision, response->mutable_header());
    response->set_id(static_cast<std::int64_t>(id));
    response->set_ttl(seconds);
  }
  return refusal;
}

Refusal Serve(Backend* backend, const etcdserverpb::LeaseRevokeRequest& request,
              etcdserverpb::LeaseRevokeResponse* response) {
  if (request.id() == 0) {
    return Refuse(GrpcCode::kNotFound, "requested lease not found");
  }
  api::Answer answer;
  Refusal refusal = backend->Write(
      Op::kRevoke, api::EncodeRevoke({static_cast<api::LeaseId>(request.id()), 0}), &answer);
  if (refusal.ok()) {
    backend->Head(answer.revision, response->mutable_header());
  }
  return refusal;
}

Refusal Serve(Backend* backend, const etcdserverpb::LeaseKeepAliveRequest& request,
              etcdserverpb::LeaseKeepAliveResponse* response) {
  std::vector<api::LeaseState> leases;
  Refusal refusal = AskLease(backend, request.id(), true, response->mutable_header(), &leases);
  response->set_id(request.id());
  response->set_ttl(leases.empty() ? 0 : leases.front().seconds);
  return refusal;
}

Refusal Serve(Backend* backend, const etcdserverpb::LeaseTimeToLiveRequest& request,
              etcdserverpb::LeaseTimeToLiveResponse* response) {
  std::vector<api::LeaseState> leases;
  Refusal refusal = AskLease(backend, request.id(), false, response->mutable_header(), &leases);
  response->set_id(request.id());
  response->set_ttl(-1);
  if (!refusal.ok() || leases.empty()) {
    return refusal;
  }
  response->set_ttl(static_cast<std::int64_t>(leases.front().left / kSecond));
  response->set_grantedttl(leases.front().seconds);
  if (!request.keys()) {
    return {};
  }
  const auto add = [&](const api::RangePart& part) {
    for (const api::Entry& entry : part.entries) {
      if (entry.lease == leases.front().id) {
        response->add_keys(entry.key);
      }
    }
    return true;
  };
  for (const std::string& prefix : PrefixesOfAsker()) {
    refusal =
        backend->Visit({.from = prefix, .to = api::EndOfPrefix(prefix), .keys_only = true}, add);
    if (!refusal.ok()) {
      break;
    }
  }
  return refusal;
}

Refusal Serve(Backend* backend, const etcdserverpb::LeaseLeasesRequest& /*request*/,
              etcdserverpb::LeaseLeasesResponse* response) {
  std::vector<api::LeaseState> leases;
  Refusal refusal = AskLeases(backend, {}, response->mutable_header(), &leases);
  for (const api::LeaseState& lease : leases) {
    response->add_leases()->set_id(static_cast<std::int64_t>(lease.id));
  }
  return refusal;
}

}  // namespace cairn::door::etcd
