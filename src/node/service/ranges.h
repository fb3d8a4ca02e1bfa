#pragma once
// When ranges are read. Any node serves linearizable ones from its own state: it asks for a read
// point, which costs a quorum round (R9), and waits until it has applied that slot. The ranges
// that one client sends in one turn share a read point.

#include <functional>
#include <map>
#include <unordered_map>
#include <vector>

#include "api/answer.h"
#include "api/call.h"
#include "door/door.h"
#include "kv/part_limits.h"
#include "replica/effects.h"

namespace cairn::node {

/// Bytes of a reply without entries, and of an entry without key and value; rounded up.
inline constexpr std::size_t kSmallReply = 256;

/// The size of the reply, rounded up.
[[nodiscard]] std::size_t BytesOf(const api::RangePart& part);

/// The limits for one part of the reply. Requires: the call is an api::RangeCall.
[[nodiscard]] kv::PartLimits LimitsFor(const door::InboundCall& call);

class Ranges {
 public:
  /// Does not own the door.
  explicit Ranges(door::Door* door) : door_(door) {}

  /// Adds a range that needs a read point.
  void Add(const Author& author, door::InboundCall range) {
    unasked_[author].push_back(std::move(range));
  }
  /// Calls `ask` once for each author of the ranges that were added since the last call. `ask` requests a
  /// read point, and returns the token of the request.
  void Ask(const std::function<replica::Token(const Author&)>& ask);
  /// False if the token belongs to no range. Otherwise its ranges wait for the slot in the answer,
  /// or their clients are told why there is no read point.
  bool Take(const replica::LocalAnswer& answer, Micros now);
  /// `applied` is the slot that the state has reached. Ranges that waited for it are now owed to
  /// their clients as reads of the local state. A range that has waited too long is refused, and
  /// its client asks another node.
  void Serve(Slot applied, Micros now);

 private:
  struct Range {
    door::InboundCall call;
    Slot point = 0;
    Micros since = 0;
  };

  door::Door* door_;
  std::map<Author, std::vector<door::InboundCall>> unasked_;
  std::unordered_map<replica::Token, std::vector<door::InboundCall>> asking_;
  std::vector<Range> waiting_;
};

}  // namespace cairn::node
