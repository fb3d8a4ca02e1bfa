#pragma once
// A lease that its holder keeps alive, at any node.
//
// Its life, from the last renewal on:
//   1/3      it is renewed from here on; an attempt takes 1/6 at most
//   2/3      it counts as lost
//   5/6      what it protected must have ended
//   1        the cluster may end it

#include <cstdint>
#include <string>
#include <utility>

#include "api/lease.h"
#include "client/client.h"

namespace cairn::client {

class KeptLease {
 public:
  static constexpr Micros kKeepEvery = kSecond / 20;

  /// The client is not owned; its timeout gets shorter with the first Keep, Renew or End.
  KeptLease(std::uint32_t seconds, Client* client);

  Status Grant();
  /// Renews the lease when it is time for that: call it every kKeepEvery. False if the lease is lost.
  bool Keep();
  /// From now on the lease also counts as lost if this key is gone. Keep looks for it after each renewal.
  void Require(std::string key) { key_ = std::move(key); }
  /// Like Keep, while the lease protects nothing yet: false only if the cluster says that it has ended.
  bool Renew();
  /// Whether there is time for an attempt to renew it before it counts as lost.
  [[nodiscard]] bool IsFresh() const;
  /// The time (base/system/clock.h) from which on it counts as lost.
  [[nodiscard]] Micros LostAt() const { return renewed_ + life_ * 2 / 3; }
  /// Time between the loss and the moment at which what it protected must have ended.
  [[nodiscard]] Micros Grace() const { return life_ / 6; }
  /// Ends the lease, and with it its keys. If no node answers, it ends by itself.
  void End();
  [[nodiscard]] api::LeaseId id() const { return lease_.id; }

 private:
  /// False only if the cluster says that the required key is gone.
  bool HasKey();

  Client* client_;
  Micros life_;
  api::LeaseGrant lease_;
  Micros renewed_ = 0;
  std::string key_;          // empty: none is required
  Micros looked_after_ = 0;  // the last renewal after which it looked for the key
};

}  // namespace cairn::client
