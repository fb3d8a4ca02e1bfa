#pragma once
// The private implementation classes of cairn::Client and cairn::Lease (cairn/client.h).

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "client/cairn/client.h"
#include "client/client.h"
#include "client/recipes/background_lease_keeper.h"

namespace cairn {

class Client::Impl {
 public:
  /// Fails if the client's thread can't start.
  static Result<std::unique_ptr<Client>> Open(client::Client client, bool spread_ranges = false);
  /// Requires: the client's loop is idle.
  Impl(client::Client client, bool spread_ranges)
      : client_(std::move(client)),
        spread_ranges_(spread_ranges),
        lease_environment_(client_.environment()) {}
  ~Impl() { client_.Close(); }
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  [[nodiscard]] const client::Client& client() const { return client_; }
  /// Returns a copy of the client for a range read, which prefers the next node if ranges are spread.
  [[nodiscard]] client::Client RangeClient();
  /// Returns a copy of the client that all leases share. It has a second loop, because a callback that
  /// is slow or waits for a mutex must not delay a renewal, a loss or a revocation.
  Result<client::Client> LeaseClient();

  std::atomic<bool> no_outcome = false;
  std::atomic<bool> whole_requests = false;

 private:
  const client::Client client_;
  const bool spread_ranges_;
  std::atomic<std::size_t> range_count_ = 0;
  const client::Environment lease_environment_;
  std::mutex lease_mutex_;
  std::optional<client::Client> lease_client_;
};

class Lease::Impl : public client::BackgroundLeaseKeeper {
 public:
  using BackgroundLeaseKeeper::BackgroundLeaseKeeper;
};

}  // namespace cairn
