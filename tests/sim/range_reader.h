#pragma once
// What a real client reads beside single keys: ranges in pages, the store at a revision, the versions of
// a key, and one watch that goes on over all faults. The chain is the witness of all of it
// (answer_check.h).

#include "client/client.h"
#include "sim/answer_check.h"
#include "sim/world.h"

namespace cairn::sim {

/// A revision that the watch has passed. After a skip, it is near one end of the gap, on either side.
[[nodiscard]] Revision AnyRevision(const AnswerCheck::Watched& watch, Random& random);

class RangeReader {
 public:
  /// Owns nothing.
  RangeReader(World* world, AnswerCheck* answers, Random* random)
      : world_(world), answers_(answers), random_(random) {}

  /// Makes one read of a random kind.
  void Read(client::Client& client);

 private:
  void ReadRange(client::Client& client);
  void ReadVersions(client::Client& client);
  void Watch(client::Client& client);

  World* world_;
  AnswerCheck* answers_;
  Random* random_;
  api::RangeCall watch_{.from = "u", .revision = 1, .is_continuation = true};
  AnswerCheck::Watched watched_;
  NodeId watched_at_ = 0;
};

}  // namespace cairn::sim
