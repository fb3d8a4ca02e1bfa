#pragma once
// WatchFeed reads new changes once for all watches of a port, and hands each watch its events.
//
// A watch subscribes with its range. The feed keeps one call open at the node, which selects the
// changes in all subscribed ranges. A subscribed watch is either fed, or it reads by itself: because
// it starts in the past, its client has no capacity, or its revision is too large for one batch. It
// can join again once it has read all the changes in its range that the feed has passed.
//
// The feed handles no error and waits for no client. If its call fails or the node stalls, it
// evicts all watches, and it evicts a watch that loses its permission. Each watch's own read then gives its outcome.
// If it lags behind the store, it drops the watches that have changes, so that the others stay on time.
//
// After a batch the feed rests for three times the batch's processor time. So under load each watch
// gets fewer messages with more events in each, and the writes that cause them keep their rate.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "node/ports/bridge.h"
#include "node/ports/etcd/change_batch.h"

namespace cairn::ports::etcd {

/// Use it only on the thread of the bridge's loop, and stop that loop before destroying it.
class WatchFeed final : private Bridge::Receiver {
 public:
  class Listener;
  /// What the feed knows of a watch.
  struct Subscriber {
    Listener* const listener;
    const CallerPtr caller;
    const std::string from;
    const std::string to;
    const bool wants_previous;
    /// All events up to this revision were sent; while the watch is fed, also up to the feed's.
    Revision revision;

    // Only the feed changes these.
    std::uint64_t subscription = 0;  ///< 0 if the watch is not subscribed.
    Revision fed_after = 0;          ///< The feed has not passed any later change of the watch.
    bool is_fed = false;
  };
  /// The owner of watches. Its callbacks may call any function of the feed.
  class Listener {
   public:
    virtual ~Listener() = default;
    /// Sends a fed watch the events of these changes, or else calls Unsubscribe.
    virtual void OnChanges(Subscriber* watch, ChangeBatch* batch,
                           std::span<const std::size_t> changes) = 0;
    /// Reports that the watch is no longer fed. It must read by itself before it joins again.
    virtual void OnEvicted(Subscriber* watch) = 0;
    /// Answers RequestProgress.
    virtual void OnProgress() = 0;
    /// Called about twice a second while the feed has watches, when revision() is current.
    virtual void OnTick() = 0;
  };

  /// `bridge` must outlive the feed.
  explicit WatchFeed(Bridge* bridge);

  void AddListener(Listener* listener) { listeners_.insert(listener); }
  /// Requires: its watches are unsubscribed.
  void RemoveListener(Listener* listener);

  /// Subscribes the watch if needed. Returns whether the watch is now fed.
  [[nodiscard]] bool Join(Subscriber* watch);
  /// Has no effect on a watch that is not subscribed.
  void Unsubscribe(Subscriber* watch);

  /// Returns the revision up to which all fed watches have their events.
  [[nodiscard]] Revision revision() const { return revision_; }
  /// Calls OnProgress once revision() may have advanced, without waiting for a watched change.
  void RequestProgress(Listener* listener);

 private:
  class Selector;

  /// Asks the node for the next changes, or stops the feed if it has no watches.
  void Poll();
  void CheckNode(Micros sent_at);
  void Receive(api::ReplyBody&& reply, std::size_t bytes) override;
  /// Serves the batch's watches for a slice of time, and continues in a later turn.
  void FanOut();
  void Serve(Subscriber* watch);
  void EndBatch();
  void Rest(Micros duration);
  /// Stops feeding the watch, and records how far it has got.
  void StopFeeding(Subscriber* watch) const;
  void Evict(Subscriber* watch);
  void EvictAll();
  [[nodiscard]] bool IsAllowed(const Subscriber& watch) const;

  Bridge* const bridge_;
  const std::shared_ptr<Selector> selector_;
  std::unordered_map<std::uint64_t, Subscriber*> watches_;  // By subscription.
  std::uint64_t last_subscription_ = 0;
  std::size_t num_wanting_previous_ = 0;
  std::set<Listener*> listeners_;
  std::set<Listener*> awaiting_progress_;
  access::CallerTablePtr callers_;  // By which the fed watches were last checked.
  Micros next_tick_ = 0;
  std::optional<Micros>
      behind_since_;  // Since then, each batch has ended before the store's revision.

  // A running feed has an open call, serves a batch, or rests.
  bool is_running_ = false;
  Revision revision_ = 0;
  std::uint32_t change_offset_ = 0;  // As in api::RangePart.
  std::optional<Bridge::Ticket> ticket_;
  bool call_reports_progress_ = false;
  net::http::Loop::Timer timer_;
  std::optional<ChangeBatch> batch_;
  std::size_t batch_bytes_ = 0;
  Micros batch_cpu_time_ = 0;
  std::optional<std::vector<std::uint64_t>> unserved_;  // The batch's watches, the next one last.
};

}  // namespace cairn::ports::etcd
