#pragma once
// Accounts for the memory that all connections of a server share, and queues reservations until
// they fit. It allocates nothing. One connection may reserve at most half of the limit.

#include <cstddef>
#include <list>
#include <optional>

#include "net/http/loop.h"

namespace cairn::net::http {

class MemoryBudget {
 public:
  /// The usage of one connection. It must outlive its claims.
  struct Share {
    MemoryBudget* budget = nullptr;
    std::size_t used = 0;

    /// Returns whether the connection must not take more. Its first 4 KiB are always allowed.
    [[nodiscard]] bool full() const;
    /// Returns whether `bytes` more would use at most half of what reservations may use.
    [[nodiscard]] bool HasSpare(std::size_t bytes) const;
    /// Returns whether another connection may be waiting for memory that this connection uses.
    [[nodiscard]] bool blocks_others() const;
  };

  /// The usage of one buffer or reservation. Destroying a claim releases its bytes.
  class Claim {
   public:
    explicit Claim(Share* share) : share_(share) {}
    ~Claim() { Drop(); }
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;

    /// Sets the usage, even if that exceeds the limit.
    void Set(std::size_t bytes);
    /// Adds `bytes` to the usage once they fit, first come first served, and then calls
    /// `on_granted` at the end of a turn. The callback must not change any claim.
    void Await(std::size_t bytes, Loop::Job on_granted);
    void StopWaiting();
    /// Releases all bytes and stops waiting. Afterwards the share may be destroyed.
    void Drop();
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] bool is_waiting() const { return position_.has_value(); }

   private:
    friend class MemoryBudget;
    struct Waiter {
      Claim* claim;
      std::size_t bytes;
      Loop::Job on_granted;
    };
    Share* const share_;
    std::size_t bytes_ = 0;
    std::optional<std::list<Waiter>::iterator> position_;
  };

  /// The budget must outlive the jobs that it defers on `loop`.
  MemoryBudget(Loop* loop, std::size_t limit) : loop_(loop), limit_(limit) {}

  [[nodiscard]] std::size_t used() const { return used_; }

 private:
  void ScheduleGrant();
  void Grant();

  Loop* const loop_;
  const std::size_t limit_;
  std::size_t used_ = 0;
  std::list<Claim::Waiter> waiters_;
  bool grant_scheduled_ = false;
};

}  // namespace cairn::net::http
