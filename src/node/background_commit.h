#pragma once
// A commit that runs on the ledger's thread while the node's loop goes on. The loop waits for this object as
// it does for its ports, and so wakes up when the batch is durable.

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

  /// Starts the commit. `after_sync` runs on the ledger's thread, and counts as part of the commit.
  /// Requires: write.only_appends, and Finish was called after the last Begin.
  void Begin(const replica::LedgerWrite& write, std::function<void()> after_sync);
  /// Whether Finish would return at once.
  [[nodiscard]] bool is_durable() const { return is_durable_; }
  /// Waits until the batch is durable, and returns how long the commit took.
  Micros Finish();
  /// The monotonic time of the last Begin.
  [[nodiscard]] Micros began() const { return began_; }

  [[nodiscard]] int descriptor() const override { return event_; }
  [[nodiscard]] bool MayReceive() override { return is_durable_; }
  void Look() override;
  void Tend() override {}
  void StayAlive() override {}
  [[nodiscard]] net::Traffic traffic() const override { return {}; }

 private:
  storage::Ledger* ledger_;
  const int event_;
  Micros began_ = 0;
  Micros took_ = 0;  // The ledger's thread writes it.
  std::atomic<bool> is_durable_ = false;
};

}  // namespace cairn::node
