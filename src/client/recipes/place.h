#pragma once
// Locks and elections for a blocking client: runs the op of api/ops/queue.h, and keeps its lease alive.
//
// The revision that created the holder's key is the fencing token. It grows from holder to holder, so a
// resource can refuse a holder that has lost the lock without noticing (Kleppmann 2016).

#include <functional>
#include <string>

#include "client/recipes/kept_lease.h"

namespace cairn::client {

/// Grants the lease, enters the queue with `value`, and waits until the key is first. Returns the fencing
/// token, or 0 if `goes_on`, which is called about every second, has ended the wait. Returns kNoLease if the
/// lease or the key is lost. The caller must end the lease in every case.
[[nodiscard]] Result<Revision> AwaitTurn(const std::string& queue, const std::string& value,
                                         KeptLease* lease, Client* client,
                                         const std::function<bool()>& goes_on);

/// Calls `see` with the first place of the queue (null: the queue is empty), now and whenever it changes.
/// It waits for a cluster that is unavailable. `goes_on` is asked about every second; false ends it.
Status Observe(const std::string& queue, Client* client, const std::function<bool()>& goes_on,
               const std::function<void(const api::Entry* first)>& see);

}  // namespace cairn::client
