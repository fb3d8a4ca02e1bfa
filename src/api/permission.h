#pragma once
// Decides which calls a client may make. The client's key identifies it (config/cluster.h has the
// table of clients), and the node that receives a call checks the permission.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::api {

enum class Role : std::uint8_t {
  kReader,  ///< Reads and watches keys, and sees the status and the trace.
  kWriter,  ///< Also changes keys and leases.
  kAdmin,   ///< Also manages the cluster, injects faults and reloads the clients.
};
/// Returns "reader", "writer" or "admin".
[[nodiscard]] std::string_view NameOf(Role role);

struct Caller {
  std::string name;
  Role role = Role::kReader;
  /// Limits a reader or writer to the keys with one of these prefixes; see is_limited().
  std::vector<std::string> prefixes = {};
  Author author = {};
  Hash token_hash = {};  ///< SHA-256 of the caller's HTTP token; zero if it has no token.
  std::vector<std::string> read_prefixes = {};    ///< Further keys that it may only read.
  std::vector<std::string> append_prefixes = {};  ///< Further keys that it may read and create.

  /// Returns false if all three prefix lists are empty, which gives access to all keys.
  [[nodiscard]] bool is_limited() const {
    return !prefixes.empty() || !read_prefixes.empty() || !append_prefixes.empty();
  }
  /// Returns the prefixes of all three lists, sorted.
  [[nodiscard]] std::vector<std::string> ReadablePrefixes() const;

  friend bool operator==(const Caller&, const Caller&) = default;
};

/// Returns true if the caller may read [from, to), where an empty `to` means no upper bound. A
/// single prefix must cover the whole range.
[[nodiscard]] bool MayRead(const Caller& caller, const std::string& from, const std::string& to);
/// Like MayRead, for overwriting and deleting. Does not check the role.
[[nodiscard]] bool MayChange(const Caller& caller, const std::string& from, const std::string& to);

/// Turns an unconditional write that puts keys under the caller's `append_prefixes` into a
/// transaction that requires these keys to be absent. Returns true if it changed the request.
bool AddAppendConditions(const Caller& caller, Request* request);

/// Returns kDenied, with a message that names the caller, the call and the caller's rights, if the
/// call is not allowed. A put under `append_prefixes` must be conditional on its key being absent.
[[nodiscard]] Status CheckPermission(const Caller& caller, const CallBody& call);

/// Returns true if the request refers to an existing lease. Limited callers may only use their own.
[[nodiscard]] bool RefersToLease(const Request& request);

/// Returns true if the caller may see this request in the chain: it may read all of the request's
/// keys, or is the author of a keyless request. Everybody may see the cluster's own requests.
[[nodiscard]] bool MaySee(const Caller& caller, const Request& request);

}  // namespace cairn::api
