#pragma once
// Lets the watches that are far behind share their passes over the blocks, as after a reconnect. Otherwise
// each of them would decode all blocks for itself.
//
// A step reads the next changes of all their ranges at once, and copies each change to the watches that it
// concerns. A watch stays until it has reached the present, has a full part, or has waited for a quarter of
// a second. It is then queued again with what it has collected. If a step fails, its first watch leaves and
// reads alone, so all errors and all waits for the index are those of an ordinary read.
//
// Every other step serves the rearmost watches, which thereby join those ahead of them. The steps in between
// go round all positions, so no watch waits for one that is much further behind.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/engine/index_keeper.h"

namespace cairn::engine {

/// The changes of one watch, from its start up to the revision and place of `part`.
struct CollectedChanges {
  explicit CollectedChanges(std::shared_ptr<std::size_t> sum) : total(std::move(sum)) {}
  ~CollectedChanges() { *total -= bytes; }
  CollectedChanges(const CollectedChanges&) = delete;
  CollectedChanges& operator=(const CollectedChanges&) = delete;

  api::RangePart part;
  std::size_t bytes = 0;                     ///< The memory that the entries take.
  const std::shared_ptr<std::size_t> total;  ///< The sum of `bytes` over the node's calls.
};

class LaggingWatches {
 public:
  /// The pointers are not owned.
  LaggingWatches(const Environment* env, RangeReplies* replies, IndexKeeper* index)
      : env_(env), replies_(replies), index_(index) {}

  /// Takes the call if it is far behind and has not just been here. Otherwise it returns false.
  [[nodiscard]] bool Take(InboundCall& call);
  /// Returns the reply to a call that has just been here, or nothing if the call must read for itself.
  [[nodiscard]] std::optional<api::RangePart> TakeReply(InboundCall& call) const;
  /// Makes steps until the time is up, and queues the watches that leave. Call it after IndexKeeper::Work.
  void Work(Micros now, const TimeIsUp& time_is_up);

  [[nodiscard]] bool HasWork() const { return !watches_.empty() && !env_->machine->paused(); }
  [[nodiscard]] std::size_t size() const { return watches_.size(); }

 private:
  /// A revision, and a number of changes of the next one (api::RangePart::place).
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
  Position round_;  // The steps that go round have come so far.
};

}  // namespace cairn::engine
