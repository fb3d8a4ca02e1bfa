#pragma once
// A client's session lets the cluster recognize retries (R10, core/kv/sessions.h). A client port
// keeps one session for each author. Not thread-safe. Each request carries first_open, the oldest
// sequence number in flight, and the session's base, a slot decided before the session began. The
// base shows the cluster that the session is not one that it has evicted.
//
// A write that ends with an unknown outcome is abandoned, and a copy may still be in flight. The
// cluster rejects that copy once it has applied a fence: a request of the session with a greater
// first_open. Two rules keep later writes from overtaking an abandoned write:
// - A new write waits until all writes before the abandoned one have ended.
// - The session is not renewed until a fence is decided, or the cluster has evicted the session.

#include <functional>
#include <optional>
#include <vector>

#include "api/answer.h"
#include "base/common/block.h"
#include "base/common/types.h"

namespace cairn::ops {

/// A session that was idle for this long is replaced. This is half the time for which the cluster
/// keeps a session (kSessionRest in base/common/limits.h): after an eviction it can't recognize
/// retries, and must not apply them. A shorter time would fill its table with unused sessions.
inline constexpr Micros kSessionIdleTimeout = 15'000'000;

/// Returns true if a block executed the request, with any result, and the session recorded that.
[[nodiscard]] bool WasRecorded(const api::Answer& outcome);

class Session {
 public:
  /// How a new session obtains its base.
  enum class BaseSource : std::uint8_t {
    kByHello,   ///< The first write sends Hello to the node.
    kByDriver,  ///< The driver calls StampBase before each transmission.
  };

  /// `random` supplies the id of each new session, including the first.
  explicit Session(std::function<std::uint64_t()> random,
                   BaseSource base_source = BaseSource::kByHello);

  /// Starts a new session if IsExpired, and returns true if it did. The decided slot that the
  /// driver knows may then be too old to serve as the base.
  bool RenewIfExpired(Micros now);
  /// Returns true if the session is due for renewal, and only an abandoned write prevents it.
  [[nodiscard]] bool NeedsFence(Micros now) const;
  [[nodiscard]] bool NeedsHello() const { return by_hello_ && !base_; }
  /// Sets or lowers the base to `decided`, a slot known as decided. A lower base is always safe:
  /// the cluster only treats the session as evicted sooner.
  void LowerBase(Slot decided);
  /// Calls LowerBase and sets the base of a numbered request, which may belong to an earlier
  /// session. Must not be used on a write in doubt: a lower base could get it applied below the old
  /// base, and after an eviction a copy with the old base would pass for a new request.
  void StampBase(Request* request, Slot decided);

  /// Sets client, sequence, first_open and base. Returns false if earlier writes must end first.
  [[nodiscard]] bool AssignSequence(Request* request, Micros now);
  /// Records that the request will not be sent again. `outcome` is the result that its caller gets.
  void EndRequest(const Request& request, const api::Answer& outcome, Micros now);

  [[nodiscard]] ClientId id() const { return id_; }
  /// Returns true if no write is in flight or abandoned, and the next write would start a new
  /// session. The object may then be destroyed, once no op points to it.
  [[nodiscard]] bool IsExpired(Micros now) const { return IsRenewalDue(now) && abandoned_ == 0; }

 private:
  [[nodiscard]] bool IsRenewalDue(Micros now) const;
  void Renew();

  std::function<std::uint64_t()> random_;
  bool by_hello_;
  ClientId id_ = 0;
  Sequence next_sequence_ = 1;
  std::optional<Slot> base_;
  Micros last_use_ = 0;
  bool refused_ = false;             // The cluster answered a request with kFull.
  Sequence abandoned_ = 0;           // The last write that may still be applied; 0 if none.
  std::vector<Sequence> in_flight_;  // Ascending.
};

}  // namespace cairn::ops
