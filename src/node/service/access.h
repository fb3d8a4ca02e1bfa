#pragma once
// Whether a client may have what it asks for, and as whom its writes enter the chain. If the links
// have no keys, every client that the ports admit may do everything, and writes have no author.

#include <cstdint>
#include <functional>
#include <string>

#include "net/wire/warn_limiter.h"
#include "node/door/door.h"

namespace cairn::node {

class Access {
 public:
  /// `say` gets a line for each refusal and each admin's command, at a bounded rate.
  explicit Access(const std::function<void(const std::string&)>& say)
      : refusals_(say), commands_(say) {}

  /// Denied if the client may not have this. Otherwise a write has its author, and its session, from
  /// now on.
  Status Admit(engine::InboundCall* call);
  /// Reports the failure of a condition that Admit has added to an append as kDenied. Every answer to a write
  /// must pass through here.
  void TranslateAnswer(const engine::ReturnAddress& to, api::Answer* answer);
  [[nodiscard]] std::uint64_t denied() const { return denied_; }

 private:
  net::WarnLimiter refusals_;
  net::WarnLimiter commands_;  // of its own: refusals must not hide them
  std::uint64_t denied_ = 0;
};

/// The session of a client as the cluster knows it. So nobody can begin a session with the id of somebody
/// else, and keep him out: that takes 2^64 tries. (A session that exists is its author's in any case, see
/// core/kv/sessions.h.) Without an author it is the client's own id.
[[nodiscard]] ClientId SessionOf(const Author& author, ClientId client);

}  // namespace cairn::node
