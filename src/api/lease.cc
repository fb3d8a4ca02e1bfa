#include "api/lease.h"

#include "base/common/coding.h"

namespace cairn::api {

std::string EncodeGrant(const LeaseGrant& grant) {
  return Writer().U64(grant.id).U32(grant.seconds).Take();
}

std::optional<LeaseGrant> DecodeGrant(std::string_view bytes) {
  Reader r(bytes);
  LeaseGrant grant;
  grant.id = r.U64();
  grant.seconds = r.U32();
  const bool valid = r.AtEnd() && grant.id != 0 && grant.seconds >= kMinLeaseSeconds &&
                     grant.seconds <= kMaxLeaseSeconds;
  return valid ? std::optional(grant) : std::nullopt;
}

std::string EncodeRevoke(const LeaseRevoke& revoke) {
  return Writer().U64(revoke.id).U64(revoke.granted).Take();
}

std::optional<LeaseRevoke> DecodeRevoke(std::string_view bytes) {
  Reader r(bytes);
  LeaseRevoke revoke;
  revoke.id = r.U64();
  revoke.granted = r.U64();
  return r.AtEnd() && revoke.id != 0 ? std::optional(revoke) : std::nullopt;
}

std::string EncodeLeases(const std::vector<LeaseState>& leases) {
  Writer w;
  for (const LeaseState& lease : leases) {
    w.U64(lease.id).U32(lease.seconds).U64(lease.remaining);
  }
  return w.Take();
}

std::vector<LeaseState> DecodeLeases(std::string_view bytes) {
  std::vector<LeaseState> leases;
  Reader r(bytes);
  while (r.ok() && !r.AtEnd()) {
    LeaseState lease;
    lease.id = r.U64();
    lease.seconds = r.U32();
    lease.remaining = r.U64();
    if (r.ok()) {
      leases.push_back(lease);
    }
  }
  return leases;
}

}  // namespace cairn::api
