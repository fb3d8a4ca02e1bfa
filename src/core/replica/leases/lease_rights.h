#pragma once
// Authorizes lease revokes. A revoke deletes the lease's keys, and an unrestricted client may have
// attached any key to the lease. So a client that is restricted to some keys may revoke a lease only
// if it may write all of the lease's keys.
//
// The state machine can't check this: the rights of file clients are not in the chain, and every
// release must apply a block identically. The leader checks it when sealing, because it then knows everything that
// precedes a request: the state, the unapplied blocks, and the earlier requests of the batch.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/caller.h"
#include "base/common/block.h"
#include "base/common/status.h"
#include "core/kv/state_machine.h"
#include "core/paxos/log.h"

namespace cairn::replica {

/// Checks the requests of the block after the tip, in their order.
class LeaseRights {
 public:
  /// The arguments must outlive this object, and must not change meanwhile.
  LeaseRights(const paxos::Log& log, const kv::StateMachine& machine);

  /// Returns kDenied if the request is a revoke that could delete a key that its author may not
  /// write. `rights` is null if the author is unknown. An unapplied put counts whether or not its
  /// condition will hold.
  [[nodiscard]] Status Admit(const Request& request, const api::Rights* rights);

  /// Returns true if a batch with this request needs the check.
  [[nodiscard]] static bool IsRestrictedRevoke(const Request& request) {
    return request.op == Op::kRevoke && request.own_leases;
  }

 private:
  void RecordAttachments(const Request& request);

  const kv::StateMachine& machine_;
  // The keys that unapplied requests may attach, by lease id and by the owner that the put
  // requires. No author means any owner.
  std::map<std::pair<api::LeaseId, Author>, std::vector<std::string>> pending_;
};

}  // namespace cairn::replica
