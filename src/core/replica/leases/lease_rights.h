#pragma once
// Who may end a lease. Its end deletes its keys, and a client with access to all keys may have attached
// any key to it. So a client with prefixes ends a lease only if these cover all of its keys.
//
// The state machine can't judge that: prefixes are not in the chain, and every version of the program
// must apply a block alike. The leader does, when it seals. It knows all that comes before a request:
// the state, the blocks that are not applied yet, and the requests before it in the new block.

#include <map>
#include <vector>

#include "api/permission.h"
#include "base/common/block.h"
#include "base/common/status.h"
#include "core/kv/state_machine.h"
#include "core/paxos/log.h"

namespace cairn::replica {

class LeaseRights {
 public:
  /// The clients of this node's cluster file. None: it has no keys, and everybody may do everything.
  void SetCallers(const std::vector<api::Caller>& callers);

  struct Refused {
    Request request;
    Status why;
  };
  /// Takes those ends of leases out of the batch that could delete a key beyond their author's
  /// prefixes. The batch is meant for the block after the tip. A put that is not applied yet counts,
  /// whether or not its condition will hold.
  [[nodiscard]] std::vector<Refused> Sift(std::vector<Request>* batch, const paxos::Log& log,
                                          const kv::StateMachine& machine) const;

 private:
  std::map<Author, api::Caller> callers_;
};

}  // namespace cairn::replica
