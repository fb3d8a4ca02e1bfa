#pragma once
// A limit that the clients of a node share, such as a number of calls or of bytes.
//
// A client may use three quarters of what the other clients leave, so a few clients can't exhaust
// the budget. In a cluster without keys, clients have no identity and only the total applies.

#include <cstddef>
#include <map>
#include <string>

#include "api/permission.h"

namespace cairn::engine {

/// In all functions, `client` is null if the cluster has no keys.
class Budget {
 public:
  explicit Budget(std::size_t total) : total_(total) {}

  [[nodiscard]] bool Allows(const api::Caller* client, std::size_t amount = 1) const {
    if (used_ + amount > total_) {
      return false;
    }
    if (client == nullptr) {
      return true;
    }
    const auto found = by_client_.find(client->name);
    const std::size_t client_used = found == by_client_.end() ? 0 : found->second;
    const std::size_t left_by_others = total_ - (used_ - client_used);
    return client_used + amount <= left_by_others - left_by_others / 4;
  }

  void Acquire(const api::Caller* client, std::size_t amount = 1) {
    used_ += amount;
    if (client != nullptr && amount > 0) {
      by_client_[client->name] += amount;
    }
  }

  /// Requires: a client with this name has acquired the amount.
  void Release(const api::Caller* client, std::size_t amount = 1) {
    used_ -= amount;
    if (client == nullptr || amount == 0) {
      return;
    }
    std::size_t& client_used = by_client_.at(client->name);
    client_used -= amount;
    if (client_used == 0) {
      by_client_.erase(client->name);
    }
  }

  [[nodiscard]] std::size_t used() const { return used_; }

 private:
  std::size_t total_;
  std::size_t used_ = 0;
  std::map<std::string, std::size_t> by_client_;
};

}  // namespace cairn::engine
