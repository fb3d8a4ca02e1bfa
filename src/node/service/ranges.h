#pragma once
// When ranges are read. Any node serves linearizable ones from its own state: it asks for a read
// point, which costs a quorum round (R9), and waits until it has applied that slot.

#include <unordered_map>
#include <vector>

#include "api/answer.h"
#include "api/call.h"
#include "door/door.h"
#include "replica/effects.h"

namespace cairn::node {

class Ranges {
 public:
  /// Does not own the door.
  explicit Ranges(door::Door* door) : door_(door) {}

  /// Registers a range for which the caller asks the replica for a read point, under this token.
  void Begin(replica::Token token, door::InboundCall range);
  /// False if the token belongs to no range. Otherwise the range waits for the slot in the answer,
  /// or its client is told why there is no read point.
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
  std::unordered_map<replica::Token, Range> asking_;
  std::vector<Range> waiting_;
};

}  // namespace cairn::node
