#pragma once
// The scrub: a thread that slowly reads and verifies the whole chain, the indexes of its tables,
// the file of its base and the state's files, again and again. The first pass after a start is
// faster, because the start itself has read only what was written last. A pass goes from the newest
// block down, so that each block is checked against the hash that the block above names. It ends at
// the base, whose file remembers its damaged parts: the running node fetches them
// (checkpoints/checkpointer.h).

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>

#include "base/common/limits.h"
#include "base/common/status.h"
#include "core/paxos/log.h"
#include "storage/checkpoints/base_file.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::node {

class Scrub {
 public:
  /// Damage of the state's files or, if not `of_state`, of the ledger. `problem` is a sentence.
  struct Damage {
    bool of_state = false;
    Status problem;
  };
  /// Begins at once. Ledger, state and `base`, which may be null, must outlive it. `log`: as for SetTop;
  /// its first block must be decided and on the disk.
  Scrub(const storage::Ledger* ledger, const storage::State* state, const paxos::Log& log,
        double rest_seconds = kScrubRestSeconds, const storage::BaseFile* base = nullptr);
  ~Scrub();
  Scrub(const Scrub&) = delete;
  Scrub& operator=(const Scrub&) = delete;

  /// The next pass begins at the newest block that the disk holds as decided, because no later
  /// commit changes that block. The log may be ahead of the disk; it only supplies the block's
  /// hash. Must be called by the thread that commits.
  void SetTop(const paxos::Log& log);
  /// Blocks that the current pass has verified; blocks that it has to verify; passes completed.
  [[nodiscard]] Slot verified() const { return verified_; }
  [[nodiscard]] Slot all() const { return all_; }
  [[nodiscard]] std::uint64_t passes() const { return passes_; }
  /// Returns the damage that the scrub has found, once; its thread has ended by then. Otherwise returns
  /// what any other reader of the ledger has met.
  std::optional<Damage> TakeDamage();
  /// What could not be read since the last pass that read everything, without proof of damage: a
  /// file that can't be opened, a disk that fails. The next pass tries again.
  [[nodiscard]] std::optional<Status> trouble() const;

 private:
  void Run();
  /// False: the thread must end.
  bool Pass();
  bool WalkChain(Slot top, const Hash& hash);
  void VerifyBase(const storage::CheckpointProgress& goes_on);
  /// Records the problem. False if it is damage: the thread must end.
  bool Judge(bool of_state, const Status& problem);
  /// Rests after a piece of work that began then: limits both bytes per second and the share of a
  /// core. False: the thread must end.
  bool Rest(std::size_t bytes, Micros began);
  bool Pause(double seconds);

  const storage::Ledger* ledger_;
  const storage::State* state_;
  const storage::BaseFile* base_;
  const double rest_seconds_;  // Between two passes.
  std::atomic<Slot> verified_ = 0;
  std::atomic<Slot> all_ = 0;
  std::atomic<std::uint64_t> passes_ = 0;

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  bool leave_ = false;
  Slot top_;
  Hash hash_;
  std::optional<Damage> damage_;
  std::optional<Status> trouble_;
  bool pass_had_trouble_ = false;
  std::thread thread_;
};

}  // namespace cairn::node
