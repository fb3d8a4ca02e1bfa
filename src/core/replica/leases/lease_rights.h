#pragma once
// Authorizes lease revokes. A revoke deletes the lease's keys, and an unrestricted client may have
// attached any key to the lease. So a client that is restricted to prefixes may revoke a lease only
// if its prefixes cover all of the lease's keys.
//
// The state machine can't check this: prefixes are not in the chain, and every release must apply a
// block identically. The leader checks it when sealing, because it then knows everything that
// precedes a request: the state, the unapplied blocks, and the earlier requests of the batch.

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
  /// Sets the clients of the cluster file. With no clients, every revoke is allowed.
  void SetCallers(const std::vector<api::Caller>& callers);

  struct Denial {
    Request request;
    Status status;
  };
  /// Removes from the batch, and returns, the revokes that could delete a key outside their
  /// author's prefixes. The batch is for the block after the tip. An unapplied put counts whether
  /// or not its condition will hold.
  [[nodiscard]] std::vector<Denial> RemoveDenied(std::vector<Request>* batch, const paxos::Log& log,
                                                 const kv::StateMachine& machine) const;

 private:
  std::map<Author, api::Caller> callers_;
};

}  // namespace cairn::replica
