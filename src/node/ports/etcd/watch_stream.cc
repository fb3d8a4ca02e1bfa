#include "node/ports/etcd/watch_stream.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/common/limits.h"

namespace cairn::ports::etcd {
namespace {

using net::http::Loop;

// A larger message needs a reservation.
constexpr std::size_t kMaxUnreservedMessageBytes = 64 * 1024;
// After writing this much, the stream waits for the client to read.
constexpr std::size_t kBatchBytes = 256 * 1024;
// The last change of a read may exceed the read's limit by a value and a previous value.
constexpr std::size_t kMaxReadBytes = engine::kLargePartBytes + 2 * kMaxValueBytes;
// While a watch catches up, the barrier advances this often, so that other watches get events.
constexpr Micros kBarrierInterval = kSecond;
// A progress request that waits for the store polls at doubling intervals, up to kBarrierInterval.
constexpr Micros kMinPollInterval = 1'000;
// How often an idle watch polls the node, unless it must detect a lost leader or report progress.
constexpr std::uint32_t kIdleWaitMs = 10'000;
// Clients ignore a message for a watch that they don't have. The id -1 would address all watches.
constexpr std::int64_t kNoWatchId = -2;
// The least size of a message's last chunk that has this id and a `cancel_reason` of one byte.
constexpr std::size_t kMinVoidChunkBytes = 14;

/// The Go client gives up on "no leader", but resumes its watches after any other message.
RpcStatus ResumableError() { return EtcdError(GrpcCode::kUnavailable, "the node does not answer"); }

}  // namespace

WatchStream::WatchStream(PortState* port, std::shared_ptr<Channel> channel)
    : port_(port), channel_(std::move(channel)) {}

void WatchStream::Receive(RawRequest request) {
  requests_.push_back(std::move(request));
  Advance();
}

void WatchStream::Cancel() {
  if (!std::exchange(is_closed_, true)) {
    port_->watches.budget.Release(channel_->context().caller.get(), watches_.size());
  }
  announcement_.reset();
  large_revision_.reset();
  barrier_.reset();
  watches_.clear();
  requests_.clear();
  retry_timer_.Cancel();
  barrier_timer_.Cancel();
}

void WatchStream::End(const RpcStatus& status) {
  Cancel();
  channel_->End(status);
}

Revision WatchStream::StoreRevision() const { return port_->bridge().facts().revision; }

void WatchStream::Send(Id id, Revision revision, Response* message) {
  port_->FillHeader(revision, message->mutable_header());
  message->set_watch_id(id);
  written_bytes_ += message->ByteSizeLong();
  channel_->Send(*message);
  if (message->canceled() && channel_->context().is_gateway) {
    End({});  // A gateway call has only one watch.
  }
}

void WatchStream::Advance() {
  const auto self = shared_from_this();
  MaybeReportProgress();
  while (!is_closed_ && !requests_.empty() && !should_yield_ && MaySend(0, 0) && MayServeNext()) {
    if (StoreRevision() == 0) {  // The node has not had its first turn.
      retry_timer_ = port_->bridge().loop().After(ops::kRetryDelay, [this] { Advance(); });
      break;
    }
    const RawRequest request = std::move(requests_.front());
    requests_.pop_front();
    Serve(request);
    MaybeReportProgress();
  }
  if (is_closed_ || awaits_capacity_) {
    return;
  }
  std::size_t wanted = large_revision_ && large_revision_->needs_capacity ? kMaxReadBytes : 0;
  if (!large_revision_ && total_reserved_bytes_ == 0) {
    for (auto next = blocked_.begin(); next != blocked_.end() && wanted < kBatchBytes; ++next) {
      wanted += next->bytes;
    }
  }
  // A new wait also releases an unused reservation.
  if (wanted > 0 || written_bytes_ > 0 || should_yield_ ||
      (has_reservation_ && total_reserved_bytes_ == 0 && !large_revision_)) {
    awaits_capacity_ = true;
    channel_->AwaitCapacity(wanted, [this, wanted] { OnCapacity(wanted); });
  }
}

void WatchStream::OnCapacity(std::size_t reserved) {
  awaits_capacity_ = should_yield_ = false;
  has_reservation_ = reserved > 0;
  written_bytes_ = 0;
  if (large_revision_ && reserved >= kMaxReadBytes &&
      std::exchange(large_revision_->needs_capacity, false)) {
    large_revision_->phase == LargeRevision::Phase::kVoiding ? VoidMessage()
                                                             : Run(large_revision_->watch);
  }
  while (!large_revision_ && !blocked_.empty() && blocked_.front().bytes <= reserved) {
    Watch* const watch = &watches_.at(blocked_.front().id);
    watch->reserved_bytes = blocked_.front().bytes;
    blocked_.pop_front();
    reserved -= watch->reserved_bytes;
    total_reserved_bytes_ += watch->reserved_bytes;
    ReadNext(watch, /*immediately=*/true);
  }
  Advance();
}

bool WatchStream::MayServeNext() {
  if (announcement_ != nullptr) {
    return announcement_->call.ended();
  }
  etcdserverpb::WatchRequest request;
  ops::WatchQuery query;
  if (!port_->bridge().facts().is_intercepted ||
      !channel_->Parse(requests_.front(), &request).ok() || !request.has_create_request() ||
      !ToWatchQuery(request.create_request(), 0, &query).empty()) {
    return true;
  }
  const auto first = static_cast<Revision>(request.create_request().start_revision());
  // A crash test recognizes a new watch by this call. The port creates the watch after the reply.
  const api::RangeCall announcement{.from = query.from,
                                    .to = query.to,
                                    .count_only = true,
                                    .view = api::View::kChanges,
                                    .revision = first};
  announcement_.reset(new Announcement{
      ops::Call(announcement),
      Task(port_->runner, channel_->context().caller, channel_->context().connection)});
  announcement_->task.Run(&announcement_->call, [this](Task::Event /*end*/) {
    const auto self = shared_from_this();
    announcement_->call.status().ok() ? Advance() : End(ResumableError());
  });
  return false;
}

void WatchStream::Serve(const RawRequest& raw_request) {
  // A crash test has logged the revision of the announcement as the watch's start.
  const auto announced = std::move(announcement_);
  etcdserverpb::WatchRequest request;
  if (const RpcStatus status = channel_->Parse(raw_request, &request); !status.ok()) {
    End(status);
  } else if (request.has_create_request()) {
    Create(request.mutable_create_request(),
           announced != nullptr ? announced->call.part().revision : StoreRevision());
  } else if (request.has_progress_request()) {
    should_yield_ = true;  // Setting a barrier visits every watch.
    is_progress_pending_ = barrier_.has_value();
    if (!barrier_) {
      SetBarrier();
    }
  } else if (const auto found = watches_.find(request.cancel_request().watch_id());
             request.has_cancel_request() && found != watches_.end()) {
    Response message;
    Remove(&found->second, StoreRevision(), &message);
  }
}

void WatchStream::Create(etcdserverpb::WatchCreateRequest* request, Revision now) {
  if (channel_->context().needs_leader && watches_.empty() && port_->IsLeaderless()) {
    return End(port_->RejectWithoutLeader("a new watch"));
  }
  if (request->watch_id() == 0) {
    while (watches_.contains(next_id_)) {
      ++next_id_;
    }
    request->set_watch_id(next_id_++);
  }
  const Id id = request->watch_id();
  ops::WatchQuery query;
  const api::Caller* const caller = channel_->context().caller.get();
  Response message;
  message.set_created(true);
  message.set_cancel_reason(
      watches_.contains(id) ? "mvcc: duplicate watch ID provided on the WatchStream"
      : !port_->watches.budget.Allows(caller) ? "mvcc: the node has too many watches"
                                              : ToWatchQuery(*request, now, &query));
  if (message.cancel_reason().empty() &&
      !port_->bridge().IsAllowed(channel_->context().caller,
                                 api::RangeCall{.from = query.from, .to = query.to})) {
    // etcd's clients compare this message.
    message.set_cancel_reason(
        "rpc error: code = PermissionDenied desc = etcdserver: permission denied");
  }
  if (!message.cancel_reason().empty()) {
    message.set_canceled(true);
    return Send(-1, now, &message);
  }
  Send(id, now, &message);
  if (!channel_->context().needs_leader && !request->progress_notify()) {
    query.wait_ms = kIdleWaitMs;
  }
  port_->watches.budget.Acquire(caller);
  Watch& watch =
      watches_.try_emplace(id, port_->runner, channel_->context(), *request, query).first->second;
  max_start_revision_ = std::max(max_start_revision_, watch.revision);
  ReadNext(&watch);
  if (barrier_ && *barrier_ < std::max(now, watch.revision)) {
    SetBarrier();  // A lower report would make the client resume this watch before its start.
  }
}

void WatchStream::Remove(Watch* watch, Revision revision, Response* message) {
  const Id id = watch->id;
  if (watch->state == Watch::State::kBlocked) {
    blocked_.erase(std::ranges::find(blocked_, id, &BlockedWatch::id));
  }
  total_reserved_bytes_ -= watch->reserved_bytes;
  SetBehind(watch, false);
  watches_.erase(id);
  port_->watches.budget.Release(channel_->context().caller.get());
  message->set_canceled(true);
  Send(id, revision, message);
}

void WatchStream::ReadNext(Watch* watch, bool immediately) {
  watch->pace_timer.Cancel();
  if (barrier_ && watch->revision >= *barrier_) {
    watch->state = Watch::State::kAtBarrier;
    at_barrier_.push_back(watch->id);
    total_reserved_bytes_ -= std::exchange(watch->reserved_bytes, 0);
    return;
  }
  if (barrier_) {
    SetBehind(watch, true);
  }
  watch->op.Restart({.revision = watch->revision});
  if (immediately || barrier_) {
    watch->op.RequestProgress();
  }
  Run(watch);
}

void WatchStream::Run(Watch* watch) {
  if (large_revision_ && large_revision_->watch == watch) {
    // The whole stream waits for this read, so it must not wait for changes.
    watch->op.RequestProgress();
  }
  watch->state = Watch::State::kReading;
  watch->task.Run(&watch->op, [this, watch](Task::Event event) { OnTaskEvent(watch, event); });
}

void WatchStream::OnTaskEvent(Watch* watch, Task::Event event) {
  const auto self = shared_from_this();
  if (event == Task::Event::kProgress) {
    const Revision idle = watch->task.progress();
    MarkSent(watch, std::max(watch->revision, std::min(idle, barrier_.value_or(idle))));
    return Advance();
  }
  watch->task.Stop();
  const std::size_t reserved_bytes = std::exchange(watch->reserved_bytes, 0);
  total_reserved_bytes_ -= reserved_bytes;
  const bool is_broken =
      event == Task::Event::kEnd && watch->op.status().reason() == Reason::kInjectedFault;
  if (channel_->context().needs_leader && (is_broken || port_->IsStalled())) {
    End(port_->RejectWithoutLeader("a stream of watches ends"));
  } else if (event == Task::Event::kEnd) {
    HandleFailure(watch, reserved_bytes);
  } else if (large_revision_ && large_revision_->watch == watch) {
    ContinueLargeRevision();
  } else {
    HandleChanges(watch, reserved_bytes);
  }
  Advance();
}

void WatchStream::HandleFailure(Watch* watch, std::size_t reserved_bytes) {
  const Code code = watch->op.status().code();
  const RpcStatus status = ToRpcStatus(watch->op.status());
  Response message;
  if (code == Code::kCompacted) {
    message.set_compact_revision(static_cast<std::int64_t>(watch->op.compacted()));
  } else if (code == Code::kDenied && !channel_->context().is_gateway) {
    message.set_cancel_reason(status.message);  // The client's other watches continue.
  } else if (code == Code::kUnavailable) {
    return End(ResumableError());
  } else {
    return End(status);
  }
  if (!large_revision_ || large_revision_->watch != watch) {
    const std::size_t bytes = message.ByteSizeLong() + 1;
    MaySend(bytes, reserved_bytes) ? Remove(watch, 0, &message) : WaitForCapacity(watch, bytes);
  } else if (large_revision_->phase != LargeRevision::Phase::kSending) {
    // This message makes the client drop the fragments that it has, so no other may come first.
    large_revision_.reset();
    Remove(watch, 0, &message);
  } else if (watches_.size() == 1 || watches_.contains(kNoWatchId) ||
             large_revision_->bytes < kMinVoidChunkBytes) {
    End(status);  // A client with one watch may not look at the id.
  } else {
    large_revision_->phase = LargeRevision::Phase::kVoiding;
    large_revision_->needs_capacity = true;
  }
}

void WatchStream::VoidMessage() {
  constexpr std::size_t kMaxLastChunkBytes = 128;  // The length of its padding takes one byte.
  LargeRevision& large = *large_revision_;
  Response chunk;
  if (large.bytes > kMaxLastChunkBytes) {
    chunk.mutable_cancel_reason()->resize(
        std::min(large.bytes - kMaxLastChunkBytes / 2, engine::kLargePartBytes), ' ');
    large.bytes -= chunk.ByteSizeLong();
    large.needs_capacity = true;
    return channel_->AddChunk(chunk);
  }
  chunk.set_watch_id(kNoWatchId);  // In Protobuf, the last value of a field counts.
  chunk.mutable_cancel_reason()->resize(large.bytes - kMinVoidChunkBytes + 1, ' ');
  channel_->AddChunk(chunk);
  channel_->EndMessage();
  Watch* const watch = large.watch;
  large_revision_.reset();
  ReadNext(watch);  // The read fails again, and then the watch ends like any other.
}

void WatchStream::HandleChanges(Watch* watch, std::size_t reserved_bytes) {
  const Revision complete = watch->op.position().revision;
  const bool is_large = watch->BeginsLargeRevision();
  if (is_large && !large_revision_ && (!barrier_ || complete < *barrier_)) {
    return BeginLargeRevision(watch);
  }
  const Revision last = std::max(watch->revision, std::min(complete, barrier_.value_or(complete)));
  Response message = watch->TakeEvents(last, watch->op.compacted());
  const Micros now = Loop::now();
  if (message.events().empty() &&
      (!watch->wants_progress || now - watch->last_message_time < port_->config.progress_interval ||
       StoreRevision() < watch->revision)) {
    MarkSent(watch, last);
    return is_large && large_revision_ ? WaitForCapacity(watch, kBatchBytes) : ReadNext(watch);
  }
  const std::size_t bytes = message.ByteSizeLong() + 1;
  if (!MaySend(bytes, reserved_bytes)) {
    return WaitForCapacity(watch, bytes);
  }
  Send(watch->id, std::min(last, StoreRevision()), &message);
  MarkSent(watch, last);
  watch->last_message_time = now;
  const Micros pause = port_->watches.pacer.RecordMessage(now);
  if (bytes > kMaxUnreservedMessageBytes / 2) {
    WaitForCapacity(watch, bytes);  // Its next message probably needs a reservation.
  } else if (pause == 0 || barrier_) {
    ReadNext(watch);
  } else {
    watch->state = Watch::State::kPaced;
    watch->pace_timer = port_->bridge().loop().After(pause, [this, watch] { ReadNext(watch); });
  }
}

void WatchStream::BeginLargeRevision(Watch* watch) {
  watch->revision = watch->op.position().revision;
  large_revision_ = LargeRevision{.watch = watch, .compacted = watch->op.compacted()};
  if (!watch->accepts_fragments || channel_->context().is_gateway) {
    return ContinueLargeRevision();
  }
  large_revision_->phase = LargeRevision::Phase::kFragments;
  large_revision_->needs_capacity = true;
  watch->op.previous().clear();
  watch->op.Restart({.revision = watch->revision});
}

void WatchStream::ContinueLargeRevision() {
  LargeRevision& large = *large_revision_;
  Watch* const watch = large.watch;
  const Revision revision = watch->revision + 1;
  const bool is_last = watch->op.position().revision >= revision;
  Response chunk = watch->TakeEvents(revision, large.compacted);
  bool is_done = is_last;
  switch (large.phase) {
    case LargeRevision::Phase::kFragments:
      large.bytes += chunk.ByteSizeLong();
      if (is_last ? large.bytes > 0 : !chunk.events().empty()) {
        chunk.set_fragment(!is_last);
        Send(watch->id, revision, &chunk);
      }
      break;
    case LargeRevision::Phase::kMeasuring:
      large.bytes += chunk.ByteSizeLong();
      if (is_last && large.bytes > 0) {
        Response head;
        port_->FillHeader(revision, head.mutable_header());
        head.set_watch_id(watch->id);
        channel_->BeginMessage(head.ByteSizeLong() + large.bytes, nullptr);
        channel_->AddChunk(head);
        watch->op.Restart({.revision = watch->revision});
        large.phase = LargeRevision::Phase::kSending;
        is_done = false;
      }
      break;
    case LargeRevision::Phase::kSending:
      large.bytes -= chunk.ByteSizeLong();
      if (is_last && large.bytes != 0) {
        return End(EtcdError(GrpcCode::kUnavailable, "a revision has changed between two reads"));
      }
      channel_->AddChunk(chunk);
      if (is_last) {
        channel_->EndMessage();
      }
      break;
    case LargeRevision::Phase::kVoiding:  // This phase reads nothing.
      break;
  }
  if (is_done) {
    large_revision_.reset();
    MarkSent(watch, revision);
    watch->last_message_time = Loop::now();
    WaitForCapacity(watch, kMaxUnreservedMessageBytes);
  } else if (large.phase == LargeRevision::Phase::kMeasuring) {
    Run(watch);
  } else {
    large.needs_capacity = true;
  }
}

void WatchStream::MarkSent(Watch* watch, Revision revision) {
  watch->revision = revision;
  if (barrier_ && revision >= *barrier_) {
    SetBehind(watch, false);
  }
}

void WatchStream::SetBehind(Watch* watch, bool is_behind) {
  num_behind_ -= std::exchange(watch->is_behind, is_behind) ? 1 : 0;
  num_behind_ += is_behind ? 1 : 0;
}

bool WatchStream::MaySend(std::size_t bytes, std::size_t reserved_bytes) const {
  return !large_revision_ &&
         ((reserved_bytes > 0 && bytes <= reserved_bytes) ||
          (bytes <= kMaxUnreservedMessageBytes && written_bytes_ < kBatchBytes));
}

void WatchStream::WaitForCapacity(Watch* watch, std::size_t bytes) {
  watch->state = Watch::State::kBlocked;
  // Ask for more, because further changes may arrive before the watch reads again.
  blocked_.push_back({watch->id, bytes + std::min(2 * bytes, engine::kLargePartBytes)});
}

void WatchStream::SetBarrier(Micros waited) {
  const Revision revision = StoreRevision();
  const bool is_early = max_start_revision_ > revision &&
                        std::ranges::any_of(watches_, [revision](const auto& entry) {
                          return entry.second.revision > revision;
                        });
  const Micros pause =
      is_early ? std::clamp(waited, kMinPollInterval, kBarrierInterval) : kBarrierInterval;
  barrier_timer_ =
      port_->bridge().loop().After(pause, [this, waited = is_early ? waited + pause : 0] {
        SetBarrier(waited);
        Advance();
      });
  if (is_early) {
    return LiftBarrier();
  }
  barrier_ = revision;
  std::erase_if(at_barrier_, [this, revision](Id id) {
    const auto found = watches_.find(id);
    return found == watches_.end() || found->second.revision < revision;
  });
  for (auto& [id, watch] : watches_) {
    if (watch.revision >= revision) {
      continue;
    }
    SetBehind(&watch, true);
    if (watch.state == Watch::State::kReading) {
      watch.RequestProgress(revision);
    } else if (watch.state != Watch::State::kBlocked) {
      ReadNext(&watch);
    }
  }
}

void WatchStream::MaybeReportProgress() {
  while (barrier_ && num_behind_ == 0 && !large_revision_) {
    Response message;
    Send(-1, *barrier_, &message);
    barrier_timer_.Cancel();
    std::exchange(is_progress_pending_, false) ? SetBarrier() : LiftBarrier();
  }
}

void WatchStream::LiftBarrier() {
  barrier_.reset();
  for (auto next = watches_.begin(); num_behind_ > 0 && next != watches_.end(); ++next) {
    SetBehind(&next->second, false);
  }
  for (const Id id : std::exchange(at_barrier_, {})) {
    if (const auto found = watches_.find(id);
        found != watches_.end() && found->second.state == Watch::State::kAtBarrier) {
      ReadNext(&found->second);
    }
  }
}

}  // namespace cairn::ports::etcd
