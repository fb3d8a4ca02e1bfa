#pragma once
// The classes that cairn/client.h hides from its users.

#include <atomic>

#include "client/cairn/client.h"
#include "client/library/worker.h"
#include "client/recipes/held_lease.h"

namespace cairn {

class Client::Impl : public client::Worker {
 public:
  using Worker::Worker;

  std::atomic<bool> no_outcome = false;
  std::atomic<bool> whole_requests = false;
};

class Lease::Impl : public client::HeldLease {
 public:
  using HeldLease::HeldLease;
};

}  // namespace cairn
