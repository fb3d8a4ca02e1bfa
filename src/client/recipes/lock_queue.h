#pragma once
// Locks and elections for a blocking client. Each waiter has a key, and the oldest key holds the
// lock (api/ops/wait_in_queue.h). The waiter's lease is kept alive while it waits.
//
// The revision that created the holder's key is the fencing token. It grows from holder to holder,
// so a resource can reject a holder that has lost the lock without noticing (Kleppmann 2016).

#include <functional>
#include <string>

#include "client/recipes/lease_keeper.h"

namespace cairn::client {

/// Grants the lease, enters the queue with `value`, and waits to be first. Returns the fencing
/// token, or 0 if `should_continue`, which is called about every second, returned false. Returns
/// kNoLease if the lease or the key is lost. The caller must revoke the lease in every case.
[[nodiscard]] Result<Revision> AwaitLock(const std::string& queue, const std::string& value,
                                         LeaseKeeper* lease, Client* client,
                                         const std::function<bool()>& should_continue);

/// Calls `on_change` with the holder's entry (null if there is none), now and after each change.
/// Keeps retrying while the cluster is unavailable. Returns when `should_continue`, which is called
/// about every second, returns false.
Status ObserveHolder(const std::string& queue, Client* client,
                     const std::function<bool()>& should_continue,
                     const std::function<void(const api::Entry* first)>& on_change);

}  // namespace cairn::client
