#pragma once
// The members by a chain, as the simulator reads them. It shares only the decoders with the product, and
// none of the rules of base/common/members.h.

#include <bitset>
#include <map>
#include <set>
#include <vector>

#include "base/common/block.h"
#include "base/common/members.h"
#include "base/common/roster.h"

namespace cairn::sim {

/// Bit i: node i.
using NodeSet = std::bitset<kMaxNodes + 1>;

[[nodiscard]] NodeSet NodesIn(const Incarnations& voters);
[[nodiscard]] Incarnations VotersIn(const std::vector<Member>& table);

class Roll {
 public:
  /// Of a voter.
  struct Removal {
    NodeId node = 0;
    bool signs = false;  ///< The list of signers had the node then.
    Slot unlisted = 0;   ///< The slot of the first list without it; 0: there is none yet.
  };

  /// Follows the next block. Returns the rule of R12 that it breaks, or null.
  const char* Take(const Block& block);

  /// Empty before block 1.
  [[nodiscard]] const Incarnations& voters() const { return history_.rbegin()->second; }
  /// After the block at the slot.
  [[nodiscard]] const Incarnations& VotersAt(Slot slot) const;
  /// Whether the nodes are a majority of the voters at that slot, or at a later one.
  [[nodiscard]] bool IsQuorumSince(Slot slot, const std::set<NodeId>& nodes) const;
  /// The slot from which the voter's present life votes.
  [[nodiscard]] Slot VotesSince(NodeId voter) const { return votes_since_.at(voter); }
  /// Empty below cluster version 4.
  [[nodiscard]] const std::vector<Member>& table() const { return table_; }
  /// Null if the table has no such entry.
  [[nodiscard]] const Member* Find(NodeId node) const;
  /// The slot of the change of voters that is not done; 0: there is none.
  [[nodiscard]] Slot open() const { return open_; }
  /// By slot, since the last recovery.
  [[nodiscard]] const std::map<Slot, Removal>& removals() const { return removals_; }
  /// Whether the product's table has these members, and has retired the keys that have left.
  [[nodiscard]] bool Matches(const Members& members) const;

 private:
  const char* TakeTable(const MembersRecord& record, Slot slot, bool recovers);
  void TakeSigners(const Request& request, Slot slot);
  void SetVoters(const Incarnations& now, Slot slot);

  std::map<Slot, Incarnations> history_ = {{0, {}}};
  std::map<NodeId, Slot> votes_since_;
  std::vector<Member> table_;
  Slot table_at_ = 0;
  Slot open_ = 0;
  std::map<Slot, Removal> removals_;
  NodeSet signers_;                 // of the last list
  std::vector<LinkKey> keys_gone_;  // oldest first
};

}  // namespace cairn::sim
