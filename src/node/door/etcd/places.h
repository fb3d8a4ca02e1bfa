#pragma once
// Bounds the number of jobs of one kind that run at a time. A job keeps its place while its client reads a
// large response, so one connection gets three quarters of the places at most, and one client its share.

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>

#include "core/engine/budget.h"

namespace cairn::door::etcd {

class Places {
 public:
  struct Claim {
    std::shared_ptr<const api::Caller> caller = nullptr;
    const void* connection = nullptr;
    std::function<void()> begin = nullptr;  ///< Null once the claim has a place.
  };
  using Ticket = std::list<Claim>::iterator;

  explicit Places(std::size_t count) : count_(count), budget_(count) {}

  /// Runs `begin` when there is a place, which may be now. It must not call Take or Leave.
  [[nodiscard]] Ticket Take(std::shared_ptr<const api::Caller> caller, const void* connection,
                            std::function<void()> begin);
  /// Whether Take would run `begin` at once.
  [[nodiscard]] bool HasRoom(const api::Caller* caller, const void* connection) const;
  /// Gives the place back, or stops waiting for it.
  void Leave(Ticket ticket);

 private:
  /// False: the claim must go on waiting.
  bool Grant(Ticket ticket);

  const std::size_t count_;
  engine::Budget budget_;
  std::list<Claim> running_;
  std::list<Claim> waiting_;
  std::map<const void*, std::size_t> taken_;  // by connection
};

}  // namespace cairn::door::etcd
