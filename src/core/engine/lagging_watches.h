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

#include "core/engine/index_manager.h"

namespace cairn::engine {

/// The changes of one watch, from its start up to the position in `part`.
struct CollectedChanges {
  explicit CollectedChanges(std::shared_ptr<std::size_t> shared_total)
      : total_bytes(std::move(shared_total)) {}
  ~CollectedChanges() { *total_bytes -= bytes; }
  CollectedChanges(const CollectedChanges&) = delete;
  CollectedChanges& operator=(const CollectedChanges&) = delete;

  api::RangePart part;
  std::size_t bytes = 0;                           ///< Memory used by the entries.
  const std::shared_ptr<std::size_t> total_bytes;  ///< The sum of `bytes` over the node's calls.
};

class LaggingWatches {
 public:
  /// The pointers are not owned.
  LaggingWatches(const Environment* env, RangeReplies* replies, IndexManager* index)
      : env_(env), replies_(replies), index_(index) {}

  /// Takes the call and returns true if it is far behind, may wait, and has not just left the scan.
  [[nodiscard]] bool TryAdd(InboundCall& call);
  /// Returns the reply for a call that has just left the scan, or nothing if it must read alone.
  [[nodiscard]] std::optional<api::RangePart> TakeReply(InboundCall& call) const;
  /// Scans until the time is up, and defers the watches that leave. Call after IndexManager::Poll.
  void CatchUp(Micros now, const TimeIsUp& time_is_up);

  [[nodiscard]] bool HasWork() const { return !watches_.empty() && !env_->machine->paused(); }
  [[nodiscard]] std::size_t size() const { return watches_.size(); }

 private:
  /// A revision, and an offset into the next revision's changes (api::RangePart::change_offset).
  using Position = std::pair<Revision, std::uint32_t>;
  struct LaggingWatch {
    InboundCall call;
    Position position;
    Micros deadline = 0;
  };

  [[nodiscard]] LaggingWatch& PickNextWatch();
  void Step(const TimeIsUp& time_is_up);

  const Environment* env_;
  RangeReplies* replies_;
  IndexManager* index_;
  std::multimap<std::string, LaggingWatch> watches_;  // By the first key of the range.
  std::shared_ptr<std::size_t> collected_bytes_ = std::make_shared<std::size_t>(0);
  bool serves_rearmost_ = false;
  Position round_robin_position_;  // Where the last round-robin step ended.
};

}  // namespace cairn::engine
