#pragma once
// The private implementation classes of cairn::Client and cairn::Lease (cairn/client.h).

#include <atomic>

#include "client/cairn/client.h"
#include "client/library/worker.h"
#include "client/recipes/background_lease_keeper.h"

namespace cairn {

class Client::Impl : public client::Worker {
 public:
  using Worker::Worker;

  std::atomic<bool> no_outcome = false;
  std::atomic<bool> whole_requests = false;
};

class Lease::Impl : public client::BackgroundLeaseKeeper {
 public:
  using BackgroundLeaseKeeper::BackgroundLeaseKeeper;
};

}  // namespace cairn
