#pragma once
// A stream of etcd's API with any number of watches, over gRPC or the gateway.
//
// Memory. The stream holds no events. A message for which the client has no room is dropped, and its watch
// reads it again when room is reserved. A revision that takes several reads goes in fragments if the client
// accepts them. Otherwise it is read twice: to measure it, and to send it as one message in pieces.
//
// Progress. A client resumes every watch after the revision of a progress report, so the report must lie
// neither below an event that was sent nor above one that is still to come. A request for progress therefore
// sets a barrier at the store's revision. The watches that are behind it catch up without waiting for
// changes; for an idle one, the node only confirms that it has none. No watch sends an event beyond it until the report is out. The report must not lie before
// the start of a watch either, so the barrier is not set until the store has reached all starts.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "node/door/etcd/channel.h"
#include "node/door/etcd/port.h"
#include "node/door/etcd/watch.h"

namespace cairn::door::etcd {

class WatchStream final : public Receiver, public std::enable_shared_from_this<WatchStream> {
 public:
  /// The port must outlive the call.
  WatchStream(Port* port, std::shared_ptr<Channel> channel);
  ~WatchStream() override { Cancel(); }

  void Receive(Incoming request) override;
  /// Watches go on.
  void ReceiveEnd() override {}
  void Cancel() override;

 private:
  using Id = std::int64_t;
  using Response = etcdserverpb::WatchResponse;
  /// A watch that waits for room for so many bytes.
  struct Stalled {
    Id id = 0;
    std::size_t bytes = 0;
  };
  /// A revision that takes several reads. Nothing else is sent meanwhile.
  struct Large {
    enum class Phase : std::uint8_t { kFragments, kMeasuring, kPieces };

    Watch* watch = nullptr;
    Phase phase = Phase::kMeasuring;
    Revision compacted = 0;  // at its beginning, so that both readings give the same events
    std::size_t bytes = 0;   // of the events that were measured, and are not yet sent
    bool needs_room = false;
  };

  /// The call that announces a new watch to a crash test (node/faults/interceptor.h).
  struct Announcement {
    ops::Call call;
    Task task;
  };

  /// Does what has become possible. Every callback ends with it.
  void Advance();
  void UseRoom(std::size_t reserved);
  /// Returns false while a crash test delays the watch that the next request creates.
  [[nodiscard]] bool MayServeNext();
  void Serve(const Incoming& incoming);
  void Create(etcdserverpb::WatchCreateRequest* request, Revision now);
  /// Removes the watch, and sends its last message.
  void Remove(Watch* watch, Revision revision, Response* message);

  /// Reads the changes after those that the watch has sent.
  void Follow(Watch* watch, bool at_once = false);
  void Run(Watch* watch);
  void Take(Watch* watch, Task::Event event);
  void TakeFailure(Watch* watch, std::size_t grant);
  void TakeChanges(Watch* watch, std::size_t grant);
  void BeginLarge(Watch* watch);
  void TakeLarge();
  /// The watch has sent all events up to this revision.
  void Reach(Watch* watch, Revision revision);
  void SetBehind(Watch* watch, bool is_behind);
  [[nodiscard]] bool MaySend(std::size_t bytes, std::size_t grant) const;
  /// The watch goes on when there is room for a message of about this size.
  void Stall(Watch* watch, std::size_t bytes);

  /// Sets the barrier at the store's revision, or tries again later if a watch is ahead of the store.
  /// `waited` is the time since the first try.
  void SetBarrier(Micros waited = 0);
  /// Removes the barrier, and resumes the watches that rest at it.
  void LiftBarrier();
  /// Reports progress if all watches have reached the barrier.
  void TellProgress();

  [[nodiscard]] Revision StoreRevision() const;
  void Send(Id id, Revision revision, Response* message);
  void End(const Refusal& status);

  Port* const port_;
  const std::shared_ptr<Channel> channel_;
  bool is_over_ = false;
  std::deque<Incoming> requests_;
  bool yields_ = false;  // the next request waits for a later turn
  net::http::Loop::Timer retry_;
  std::unique_ptr<Announcement> announcement_;
  std::map<Id, Watch> watches_;
  Id next_id_ = 0;

  std::size_t written_ = 0;  // bytes since the client last had room
  std::size_t granted_ = 0;  // the sum of Watch::grant
  bool awaits_room_ = false;
  bool reserves_ = false;  // the last wait has reserved memory
  std::deque<Stalled> stalled_;
  std::optional<Large> large_;

  std::optional<Revision> barrier_;
  std::size_t behind_ = 0;    // The number of watches that have not reached it.
  std::vector<Id> resting_;   // These watches rest at it, unless they have ended.
  Revision last_start_ = 0;   // No watch has begun after this revision.
  bool asked_again_ = false;  // for progress, after the barrier was set
  net::http::Loop::Timer barrier_timer_;
};

}  // namespace cairn::door::etcd
