#pragma once
// Bytes of memory that all connections of a server share. One connection may reserve half of them.

#include <cstddef>
#include <list>
#include <optional>

#include "net/http/loop.h"

namespace cairn::net::http {

class Pool {
 public:
  /// What one connection uses. It must outlive its claims.
  struct Share {
    Pool* pool = nullptr;
    std::size_t used = 0;

    /// Whether this connection must take no more. A few bytes are always its own.
    [[nodiscard]] bool full() const;
    /// Whether another connection may be waiting for what this one uses.
    [[nodiscard]] bool is_in_the_way() const;
  };

  /// What one holder uses.
  class Claim {
   public:
    explicit Claim(Share* share) : share_(share) {}
    ~Claim() { Drop(); }
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;

    /// The holder now uses so many bytes, whether or not there is room.
    void Set(std::size_t bytes);
    /// Adds so many bytes once there is room, in the order of asking, and then calls `granted`. That
    /// happens at the end of a turn; `granted` must not change a claim.
    void Await(std::size_t bytes, Loop::Job granted);
    void StopWaiting();
    /// Gives everything back. After this the share may be destroyed.
    void Drop();
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] bool waits() const { return place_.has_value(); }

   private:
    friend class Pool;
    struct Waiter {
      Claim* claim;
      std::size_t bytes;
      Loop::Job granted;
    };
    Share* const share_;
    std::size_t bytes_ = 0;
    std::optional<std::list<Waiter>::iterator> place_;
  };

  /// It must outlive the jobs that it defers.
  Pool(Loop* loop, std::size_t limit) : loop_(loop), limit_(limit) {}

  [[nodiscard]] std::size_t used() const { return used_; }

 private:
  void GrantSoon();
  void Grant();

  Loop* const loop_;
  const std::size_t limit_;
  std::size_t used_ = 0;
  std::list<Claim::Waiter> waiters_;
  bool grants_soon_ = false;
};

}  // namespace cairn::net::http
