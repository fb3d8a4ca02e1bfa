#pragma once
// The nodes with which this node communicates: the members according to its decided blocks, and the
// voter that an open change has removed. A node that is catching up has an outdated member table.
// So a node without a vote also contacts the nodes of its cluster file, and every node accepts
// guests: nodes that its table lacks, but that know more decided blocks.

#include <cstdint>
#include <vector>

#include "base/common/members.h"

namespace cairn::replica {

struct Contacts {
  /// A generation number that grows whenever a field below changes; never 0.
  std::uint64_t generation = 0;
  /// From the decided blocks. Until the chain has a table, addresses come from the cluster file.
  Members members = {};
  /// The nodes to dial, ascending and without this node. Only id and address are set. The address
  /// comes from the table, or else from the cluster file; a guest may have none. The network admits
  /// their keys, and the file's keys unless members.IsRetiredKey. It must also deliver the messages
  /// of other admitted nodes, which may be guests.
  std::vector<Member> peers = {};
  /// New addresses or keys that an undecided block gives to peers. The network dials and admits
  /// these too: the block may be decided, and the only node that knew so may be gone.
  std::vector<Member> updated = {};
};

}  // namespace cairn::replica
