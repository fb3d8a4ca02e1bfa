#pragma once
// A background thread that slowly and repeatedly verifies the whole chain, the indexes of the
// ledger's tables, the base's file and the state's files. The first pass is faster, because startup
// reads only the newest data. A pass walks from the newest block down to the base, so each block is
// checked against the parent hash in its successor. The base's file tracks its own damaged parts,
// which the running node fetches again (node/checkpoints/checkpointer.h).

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
  /// Corruption in the state's files if `in_state`, or else in the ledger.
  struct Damage {
    bool in_state = false;
    Status problem;
  };
  /// Starts the thread. `ledger`, `state` and `base` must outlive this object; `base` may be null.
  /// `log` is as for SetTop, and its first block must be decided and durable.
  Scrub(const storage::Ledger* ledger, const storage::State* state, const paxos::Log& log,
        double interval_seconds = kScrubRestSeconds, const storage::BaseFile* base = nullptr);
  ~Scrub();
  Scrub(const Scrub&) = delete;
  Scrub& operator=(const Scrub&) = delete;

  /// Makes the next pass start at the newest block that is durably decided, because no later commit
  /// changes that block. `log` may be ahead of the disk; it supplies only the block's hash. Call it
  /// on the thread that commits.
  void SetTop(const paxos::Log& log);
  /// Return the progress of the current pass in blocks, and the number of completed passes.
  [[nodiscard]] Slot verified() const { return verified_; }
  [[nodiscard]] Slot total() const { return total_; }
  [[nodiscard]] std::uint64_t passes() const { return passes_; }
  /// Returns the corruption that the scrub has found, only once; the scrub stops when it finds any.
  /// Otherwise returns the corruption that another reader of the ledger has found.
  std::optional<Damage> TakeDamage();
  /// Returns the last read error that does not prove corruption, such as a file that can't be
  /// opened. The next pass retries, and a pass without errors clears the result.
  [[nodiscard]] std::optional<Status> read_error() const;

 private:
  void Run();
  // The methods that return bool return false if the thread must exit.
  bool RunPass();
  bool VerifyChain(Slot top, const Hash& hash);
  void VerifyBase(const storage::CheckpointProgress& on_progress);
  /// Records a read error or corruption. Corruption ends the thread.
  bool RecordError(bool in_state, const Status& problem);
  /// Sleeps after work that started at `began`, to limit both bytes per second and CPU share.
  bool Throttle(std::size_t bytes, Micros began);
  bool Sleep(double seconds);

  const storage::Ledger* ledger_;
  const storage::State* state_;
  const storage::BaseFile* base_;
  const double interval_seconds_;
  std::atomic<Slot> verified_ = 0;
  std::atomic<Slot> total_ = 0;
  std::atomic<std::uint64_t> passes_ = 0;

  mutable std::mutex mutex_;
  std::condition_variable stop_signal_;
  bool stop_ = false;
  Slot top_;
  Hash top_hash_;
  std::optional<Damage> damage_;
  std::optional<Status> read_error_;
  bool pass_had_error_ = false;
  std::thread thread_;
};

}  // namespace cairn::node
