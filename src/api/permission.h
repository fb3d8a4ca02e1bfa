#pragma once
// What a client may ask for. Its key says who it is (config/cluster.h has the table of clients), and
// the node that takes a call decides.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/call.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::api {

enum class Role : std::uint8_t {
  kReader,  ///< Reads keys, watches them, and sees status and trace.
  kWriter,  ///< The same, and changes keys and leases.
  kAdmin,   ///< Everything: faults, and reloading the clients, too.
};
/// "reader", "writer" or "admin".
[[nodiscard]] std::string_view NameOf(Role role);

struct Caller {
  std::string name;
  Role role = Role::kReader;
  /// Readers and writers have access to the keys that begin with one of these; see is_limited().
  std::vector<std::string> prefixes = {};
  Author author = {};
  Hash token = {};  ///< SHA-256 of what proves over HTTP who it is; zero: it has no access there.
  std::vector<std::string> read_prefixes = {};    ///< It may also read these keys.
  std::vector<std::string> append_prefixes = {};  ///< It may also read these, and create them.

  /// A caller without any list of prefixes has access to all keys.
  [[nodiscard]] bool is_limited() const {
    return !prefixes.empty() || !read_prefixes.empty() || !append_prefixes.empty();
  }
  /// Returns the prefixes of all three lists, sorted.
  [[nodiscard]] std::vector<std::string> ReadablePrefixes() const;

  friend bool operator==(const Caller&, const Caller&) = default;
};

/// Whether the caller may read the keys from `from` on and before `to` (empty: to the end).
/// That takes one prefix that covers them all.
[[nodiscard]] bool Covers(const Caller& caller, const std::string& from, const std::string& to);
/// Like Covers, for overwriting and deleting. It does not check the role.
[[nodiscard]] bool MayChange(const Caller& caller, const std::string& from, const std::string& to);

/// Turns an unconditional write that puts keys under the caller's `append_prefixes` into a transaction on
/// the condition that these keys are absent. Returns whether it has changed the request.
bool AddAppendConditions(const Caller& caller, Request* request);

/// Denied, with a sentence that names the caller, what was asked, and what he may do. A put under
/// `append_prefixes` is allowed only if it is conditional on the absence of its key.
[[nodiscard]] Status CheckPermission(const Caller& caller, const CallBody& call);

/// Whether the request uses a lease that exists: who has prefixes has only his own ones.
[[nodiscard]] bool NamesLease(const Request& request);

/// Whether the caller may see this request of the chain: all of its keys are his, or the lease that it
/// grants or ends. What the cluster itself has written is for everybody.
[[nodiscard]] bool MaySee(const Caller& caller, const Request& request);

}  // namespace cairn::api
