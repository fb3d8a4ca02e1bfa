#pragma once
// WatchStream serves one Watch call with any number of watches, over gRPC or the gateway.
//
// Memory: the stream buffers no events. If the client has no capacity for a message, the message is
// dropped, and its watch reads it again once capacity is reserved. A revision that takes several
// reads is sent in fragments if the client accepts them. Otherwise it is read twice: to measure it,
// and to send it in chunks as one message.
//
// Progress: a client resumes every watch after the revision of a progress report, so that revision
// must not be below a sent event or a watch's start, or above an unsent event. The stream therefore
// reports the feed's revision (watch_feed.h), once all its watches are fed and the feed has reached
// the store's revision at the request, all sent revisions and all starts.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>

#include "node/ports/etcd/channel.h"
#include "node/ports/etcd/port_state.h"
#include "node/ports/etcd/watch.h"

namespace cairn::ports::etcd {

class WatchStream final : public Receiver,
                          private WatchFeed::Listener,
                          public std::enable_shared_from_this<WatchStream> {
 public:
  /// `port` must outlive the call.
  WatchStream(PortState* port, std::shared_ptr<Channel> channel);
  ~WatchStream() override { Cancel(); }

  void Receive(RawRequest request) override;
  /// The watches continue after the client's last request.
  void ReceiveEnd() override {}
  void Cancel() override;

 private:
  using Id = std::int64_t;
  using Response = etcdserverpb::WatchResponse;
  /// A watch that waits for `bytes` of capacity.
  struct BlockedWatch {
    Id id = 0;
    std::size_t bytes = 0;
  };
  /// A revision that takes several reads. Nothing else is sent until it is complete.
  struct LargeRevision {
    enum class Phase : std::uint8_t { kFragments, kMeasuring, kSending, kVoiding };

    Watch* watch = nullptr;
    Phase phase = Phase::kMeasuring;
    Revision compacted = 0;  // Fixed at the start, so that both passes give the same events.
    std::size_t bytes = 0;   // Size of the events that are measured but not yet sent.
    bool needs_capacity = false;
  };

  /// The call that announces a new watch to a crash test (node/faults/interceptor.h).
  struct Announcement {
    ops::Call call;
    Task task;
  };

  void OnChanges(WatchFeed::Subscriber* subscriber, ChangeBatch* batch,
                 std::span<const std::size_t> changes) override;
  void OnEvicted(WatchFeed::Subscriber* subscriber) override;
  void OnProgress() override { Advance(); }
  void OnTick() override;

  /// Does all work that has become possible. Every callback ends by calling it.
  void Advance();
  void OnCapacity(std::size_t reserved);
  /// Returns false while a crash test delays the watch that the next request creates.
  [[nodiscard]] bool MayServeNext();
  void Serve(const RawRequest& raw_request);
  void Create(etcdserverpb::WatchCreateRequest* request, Revision now);
  /// Removes the watch, and sends its last message.
  void Remove(Watch* watch, Revision revision, Response* message);

  /// Returns whether the watch is now fed.
  [[nodiscard]] bool Join(Watch* watch);
  void Unsubscribe(Watch* watch);
  /// Reads the changes that follow those already sent. If `waits`, the node waits for a change.
  void ReadNext(Watch* watch, bool waits = false);
  void Run(Watch* watch);
  void OnTaskEvent(Watch* watch, Task::Event event);
  void HandleFailure(Watch* watch, std::size_t reserved_bytes);
  void HandleChanges(Watch* watch, std::size_t reserved_bytes);
  void BeginLargeRevision(Watch* watch);
  void ContinueLargeRevision();
  /// Sends the next chunk of a begun message whose remaining events can't be read, as after a prune.
  /// It pads the message to its stated length and addresses it to no watch, so that the client sees
  /// no partial revision and the stream's other watches continue.
  void VoidMessage();
  [[nodiscard]] bool MaySend(std::size_t bytes, std::size_t reserved_bytes) const;
  /// Suspends the watch until there is capacity for a message of about `bytes`.
  void WaitForCapacity(Watch* watch, std::size_t bytes);

  void MaybeReportProgress();

  [[nodiscard]] Revision StoreRevision() const;
  void Send(Id id, Revision revision, Response* message);
  void End(const RpcStatus& status);

  PortState* const port_;
  const std::shared_ptr<Channel> channel_;
  bool is_closed_ = false;
  std::deque<RawRequest> requests_;
  net::http::Loop::Timer retry_timer_;
  std::unique_ptr<Announcement> announcement_;
  std::map<Id, Watch> watches_;
  Id next_id_ = 0;

  std::size_t written_bytes_ = 0;         // Since the client last had capacity.
  std::size_t total_reserved_bytes_ = 0;  // The sum of Watch::reserved_bytes.
  bool awaits_capacity_ = false;
  bool has_reservation_ = false;  // The last wait reserved memory.
  std::deque<BlockedWatch> blocked_;
  std::optional<LargeRevision> large_revision_;

  std::size_t num_fed_ = 0;
  std::deque<Revision> progress_requests_;  // The store's revision at each open request.
  Revision min_progress_ =
      0;  // The greatest revision at which a watch was created or got a message.
  std::multiset<Revision> future_starts_;  // The starts that were ahead of the store.
};

}  // namespace cairn::ports::etcd
