#pragma once
// Decides which calls a caller may make. The node that receives a call checks the permission.

#include <string>

#include "api/call.h"
#include "api/caller.h"
#include "base/common/status.h"

namespace cairn::api {

/// Returns true if the caller may read [from, to), where an empty `to` means no upper bound.
[[nodiscard]] bool MayRead(const Caller& caller, const std::string& from, const std::string& to);

/// Turns an unconditional write that puts keys in the caller's appendable ranges into a
/// transaction that requires these keys to be absent. Returns true if it changed the request.
bool AddAppendConditions(const Caller& caller, Request* request);

/// Returns kDenied, with a message that names the caller, the call and the caller's rights, if the
/// call is not allowed. A put in an appendable range must be conditional on its key being absent.
[[nodiscard]] Status CheckPermission(const Caller& caller, const CallBody& call);

/// Returns true if the request refers to an existing lease. See Caller::has_own_leases.
[[nodiscard]] bool RefersToLease(const Request& request);

/// Returns true if the caller may see this request in the chain: it may read all of the request's
/// keys, or is the author of a keyless request. Everybody may see the cluster's own requests,
/// and only admins see changes of users.
[[nodiscard]] bool MaySee(const Caller& caller, const Request& request);

}  // namespace cairn::api
