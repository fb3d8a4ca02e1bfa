#pragma once
// A place in a queue that the cluster keeps, for locks and elections.
//
// Whoever wants the lock NAME writes a key below NAME/ with a lease of its own. The one that was
// created first holds the lock; the others wait in turn, each for the key created right before its
// own (the recipe of ZooKeeper and etcd). The revision at which the holder's key was created is the
// fencing token: it only grows from holder to holder, so that a resource can refuse one that does not
// yet know that it has lost the lock (Kleppmann 2016). The place is lost with its lease, or if somebody deletes its key.

#include <functional>
#include <string>

#include "client/recipes/kept_lease.h"

namespace cairn::client {

class Place {
 public:
  /// `value`: what others can read at the place. Owns neither the lease nor the client.
  Place(const std::string& queue, std::string value, KeptLease* lease, Client* client);

  /// Grants the lease, enters the queue, and waits until this place is the first one. False if
  /// `goes_on`, which is asked about every second, ended the wait. kNoLease if the lease is lost.
  /// Whatever it returns: the lease must be ended.
  Result<bool> Enter(const std::function<bool()>& goes_on);
  /// The fencing token.
  [[nodiscard]] Revision revision() const { return revision_; }

 private:
  /// True if this place is the first one. Waits for a moment if it is not.
  Result<bool> IsFirst();

  Client* client_;
  KeptLease* lease_;
  std::string value_;
  std::string prefix_;
  std::string key_;
  Revision revision_ = 0;
};

/// Calls `see` with the first place of the queue (null: the queue is empty), now and whenever it changes.
/// It waits for a cluster that is unavailable. `goes_on` is asked about every second; false ends it.
Status Observe(const std::string& queue, Client* client, const std::function<bool()>& goes_on,
               const std::function<void(const api::Entry* first)>& see);

}  // namespace cairn::client
