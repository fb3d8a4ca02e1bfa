#pragma once
// Whom a node talks to: the members by its decided blocks, and the voter that an open change has removed.
// A node that catches up has a table of the past. So a node without a vote also talks to the nodes of its
// cluster file, and every node to a guest: one that its table lacks, and that knows more decided blocks.

#include <cstdint>
#include <vector>

#include "base/common/members.h"

namespace cairn::replica {

struct Contacts {
  /// Grows whenever one of the following changes; never 0.
  std::uint64_t number = 0;
  /// By the decided blocks. Until the chain has a table, the addresses are those of the node's file.
  Members members = {};
  /// Whom to dial, ascending and without this node. Only id and address have a meaning. The address is
  /// the table's, or else the file's; a guest may have none. Admit their keys, and those of the file
  /// unless members.IsRetired. Pass on the messages of other admitted nodes, too: they may be guests.
  std::vector<Member> peers = {};
  /// The peers to which an undecided block gives another address or key, with those. Dial and admit them
  /// there, too: the block may be decided, and the only node that knew it may be gone.
  std::vector<Member> updated = {};
};

}  // namespace cairn::replica
