#pragma once
// The onlookers of the crash loop. Watchers read all changes of the store from the first one on, each at
// another node first, while nodes are killed. Holders make leases, put keys with them by compare-and-set, keep
// them alive for a while, and forget them. What they see is judged by watched.h.

#include <array>
#include <atomic>
#include <mutex>
#include <ostream>
#include <thread>
#include <vector>

#include "client/client.h"
#include "recovery/crash/watched.h"

namespace cairn::crash {

class Watchers {
 public:
  static constexpr std::size_t kWatchers = 3;
  static constexpr std::size_t kHolders = 4;

  /// Begins at once. Writes to `out`, which it does not own.
  Watchers(config::Cluster cluster, std::uint64_t seed, std::ostream* out);
  /// The watchers stop where they are.
  ~Watchers();
  Watchers(const Watchers&) = delete;
  Watchers& operator=(const Watchers&) = delete;

  /// All watchers have seen the changes up to this revision.
  [[nodiscard]] Revision Watched() const;

  /// Waits until all leases have ended and the watchers have seen everything. False if that takes too
  /// long. Requires: nobody else changes the store any more.
  bool Finish(const config::Cluster& cluster);

 private:
  void Watch(std::size_t index);
  void Hold(std::size_t index);
  /// Puts the key and kTurnKey together, if nobody has written kTurnKey since this client read it.
  void TakeTurn(client::Client& client, const std::string& key, api::LeaseId lease);
  void Write(const Seen& seen);
  void Join(std::vector<std::thread>* threads);

  config::Cluster cluster_;
  std::uint64_t seed_;
  std::atomic<bool> holding_ = true;
  std::atomic<Revision> last_ = kNever;  ///< Watchers end when they have seen this revision.
  std::atomic<bool> stopping_ = false;
  std::array<std::atomic<Revision>, kWatchers> watched_ = {};
  std::mutex mutex_;
  std::ostream* out_;  // guarded by the mutex
  std::vector<std::thread> holders_;
  std::vector<std::thread> watchers_;

  static constexpr Revision kNever = ~Revision{0};
};

}  // namespace cairn::crash
