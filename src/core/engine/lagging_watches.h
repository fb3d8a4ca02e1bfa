#pragma once
// Lets watches that are far behind, as after a reconnect, share one scan over the blocks. Otherwise
// each watch would decode all blocks for itself.
//
// A step reads the next changes of all ranges at once, and copies each change to the matching
// watches. A watch leaves when it is up to date, has a full part, or has waited for 250 ms. It is
// then deferred again with the changes that it has collected. If a step fails, the watch that
// started it leaves and reads alone, so errors and index waits are those of an ordinary read.
//
// Every other step serves the rearmost watches, which thereby join those ahead. The steps in
// between visit all positions round-robin, so no watch waits for another that is far behind it.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/engine/index_keeper.h"

namespace cairn::engine {

/// The changes of one watch, from its start up to the position in `part`.
struct CollectedChanges {
  explicit CollectedChanges(std::shared_ptr<std::size_t> sum) : total(std::move(sum)) {}
  ~CollectedChanges() { *total -= bytes; }
  CollectedChanges(const CollectedChanges&) = delete;
  CollectedChanges& operator=(const CollectedChanges&) = delete;

  api::RangePart part;
  std::size_t bytes = 0;                     ///< Memory used by the entries.
  const std::shared_ptr<std::size_t> total;  ///< The sum of `bytes` over the node's calls.
};

class LaggingWatches {
 public:
  /// The pointers are not owned.
  LaggingWatches(const Environment* env, RangeReplies* replies, IndexKeeper* index)
      : env_(env), replies_(replies), index_(index) {}

  /// Takes the call and returns true if it is far behind, may wait, and has not just left the scan.
  [[nodiscard]] bool Take(InboundCall& call);
  /// Returns the reply for a call that has just left the scan, or nothing if it must read alone.
  [[nodiscard]] std::optional<api::RangePart> TakeReply(InboundCall& call) const;
  /// Scans until the time is up, and defers the watches that leave. Call after IndexManager::Poll.
  void Work(Micros now, const TimeIsUp& time_is_up);

  [[nodiscard]] bool HasWork() const { return !watches_.empty() && !env_->machine->paused(); }
  [[nodiscard]] std::size_t size() const { return watches_.size(); }

 private:
  /// A revision, and an offset into the changes of the next revision (api::RangePart::place).
  using Position = std::pair<Revision, std::uint32_t>;
  struct Lagging {
    InboundCall call;
    Position position;
    Micros leaves_at = 0;
  };

  [[nodiscard]] Lagging& FirstOfNextStep();
  void Step(const TimeIsUp& time_is_up);

  const Environment* env_;
  RangeReplies* replies_;
  IndexKeeper* index_;
  std::multimap<std::string, Lagging> watches_;  // By the first key of the range.
  std::shared_ptr<std::size_t> collected_bytes_ = std::make_shared<std::size_t>(0);
  bool serves_rearmost_ = false;
  Position round_;  // Where the last round-robin step ended.
};

}  // namespace cairn::engine
