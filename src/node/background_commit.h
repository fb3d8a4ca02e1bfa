#pragma once
// Runs a commit on the ledger's thread while the event loop continues. The loop polls this object
// like a network port, so it wakes up when the batch is durable.

#include <atomic>
#include <functional>

#include "base/common/types.h"
#include "net/wire/port.h"
#include "storage/ledger/ledger.h"

namespace cairn::node {

class BackgroundCommit final : public net::Port {
 public:
  /// The ledger must outlive this object.
  explicit BackgroundCommit(storage::Ledger* ledger);
  /// Waits for a commit in progress.
  ~BackgroundCommit() override;
  BackgroundCommit(const BackgroundCommit&) = delete;
  BackgroundCommit& operator=(const BackgroundCommit&) = delete;

  /// Starts the commit. `after_sync` runs on the ledger's thread and counts as part of the commit.
  /// Requires: write.only_appends, and the previous commit was finished.
  void Begin(const replica::LedgerWrite& write, std::function<void()> after_sync);
  /// Returns true if Finish would not block.
  [[nodiscard]] bool is_durable() const { return is_durable_; }
  /// Waits until the batch is durable, and returns how long the commit took.
  Micros Finish();
  /// Returns the monotonic time of the last Begin.
  [[nodiscard]] Micros start_time() const { return start_time_; }

  [[nodiscard]] int descriptor() const override { return event_fd_; }
  [[nodiscard]] bool MayReceive() override { return is_durable_; }
  void Poll() override;
  void Tick() override {}
  void StayAlive() override {}
  [[nodiscard]] net::Traffic traffic() const override { return {}; }

 private:
  storage::Ledger* ledger_;
  const int event_fd_;
  Micros start_time_ = 0;
  Micros duration_ = 0;  // Written by the ledger's thread.
  std::atomic<bool> is_durable_ = false;
};

}  // namespace cairn::node
