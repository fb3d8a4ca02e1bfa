#pragma once
// A client's session (R10), by which the cluster recognizes a retry (core/kv/sessions.h). A door has one for
// each author. It is not thread-safe.
//
// A write that ends without a certain outcome is abandoned: a copy of it may still be on its way. The cluster
// refuses that copy once it has applied a request of the same session whose first_open is greater. So that no
// later write overtakes an abandoned one,
//   - a new write waits until all writes before the abandoned one have ended, and
//   - the session is not renewed until such a request was decided, or the cluster has forgotten the session.

#include <functional>
#include <optional>
#include <vector>

#include "api/answer.h"
#include "base/common/block.h"
#include "base/common/types.h"

namespace cairn::ops {

/// A session that was idle for this long is replaced by a new one. This is half the time for which
/// the cluster keeps a session (kSessionRest of base/common/limits.h). If a session was evicted, the
/// cluster can't tell whether a request is a retry, and must not apply it. A shorter time would
/// fill the cluster's table with unused sessions.
inline constexpr Micros kSessionIdle = 15'000'000;

/// Whether a block has run the request, whatever came of it, and its session remembers that.
[[nodiscard]] bool WasRecorded(const api::Answer& outcome);

class Session {
 public:
  /// Who finds the decided slot that a new session needs as its base.
  enum class Base : std::uint8_t {
    kByHello,   ///< The first write asks the node.
    kByDriver,  ///< The driver calls Stamp before each transmission.
  };

  /// `random` returns the id for each new session, the first one included.
  explicit Session(std::function<std::uint64_t()> random, Base base = Base::kByHello);

  /// Begins a new session if this one was idle for too long or was refused, and may be left. True if it
  /// did: a slot that the driver knows as decided may then be too old for a base.
  bool Freshen(Micros now);
  /// The session is due for renewal, and only an abandoned write prevents that.
  [[nodiscard]] bool NeedsFence(Micros now) const;
  [[nodiscard]] bool NeedsHello() const { return by_hello_ && !base_; }
  /// `decided` is a slot that is known as decided now. The base only falls, which is always safe: the
  /// cluster only treats the session as evicted sooner.
  void Learn(Slot decided);
  /// Learns, and sets the base of a numbered request, which may be of an earlier session. Not for a write
  /// in doubt: a lower base could get it applied below the old one, and a copy with the old base would then
  /// pass for a new request once the session is evicted.
  void Stamp(Request* request, Slot decided);

  /// Sets client, sequence, first_open and base. False: the request must wait until others have ended.
  [[nodiscard]] bool Number(Request* request, Micros now);
  /// The request is not sent any more. `outcome` is what its caller is told.
  void End(const Request& request, const api::Answer& outcome, Micros now);

  [[nodiscard]] ClientId id() const { return id_; }
  /// No write is open or abandoned, and the next one would begin a new session: the object may be dropped, once no op points to it.
  [[nodiscard]] bool IsSpent(Micros now) const { return IsDue(now) && abandoned_ == 0; }

 private:
  [[nodiscard]] bool IsDue(Micros now) const;
  void Renew();

  std::function<std::uint64_t()> random_;
  bool by_hello_;
  ClientId id_ = 0;
  Sequence next_ = 1;
  std::optional<Slot> base_;
  Micros last_use_ = 0;
  bool refused_ = false;        // the cluster had no room for a request
  Sequence abandoned_ = 0;      // the last write that may still be applied; 0: none
  std::vector<Sequence> open_;  // ascending
};

}  // namespace cairn::ops
