#include "node/ports/etcd/watch_stream.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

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
// Further open requests for progress share the last one's report.
constexpr std::size_t kMaxProgressRequests = 64;
// Clients ignore a message for a watch that they don't have. The id -1 would address all watches.
constexpr std::int64_t kNoWatchId = -2;
// The least size of a message's last chunk that has this id and a `cancel_reason` of one byte.
constexpr std::size_t kMinVoidChunkBytes = 14;

/// The Go client gives up on "no leader", but resumes its watches after any other message.
RpcStatus ResumableError() { return EtcdError(GrpcCode::kUnavailable, "the node does not answer"); }

}  // namespace

WatchStream::WatchStream(PortState* port, std::shared_ptr<Channel> channel)
    : port_(port), channel_(std::move(channel)) {
  port_->feed.AddListener(this);
}

void WatchStream::Receive(RawRequest request) {
  requests_.push_back(std::move(request));
  Advance();
}

void WatchStream::Cancel() {
  if (!std::exchange(is_closed_, true)) {
    port_->watches.Release(channel_->context().caller.get(), watches_.size());
    for (auto& [id, watch] : watches_) {
      Unsubscribe(&watch);
    }
    port_->feed.RemoveListener(this);
  }
  announcement_.reset();
  large_revision_.reset();
  progress_requests_.clear();
  watches_.clear();
  requests_.clear();
  retry_timer_.Cancel();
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
  min_progress_ = std::max(min_progress_, message->canceled() ? 0 : revision);
  channel_->Send(*message);
  if (message->canceled() && channel_->context().is_gateway) {
    End({});  // A gateway call has only one watch.
  }
}

void WatchStream::Advance() {
  const auto self = shared_from_this();
  MaybeReportProgress();
  while (!is_closed_ && !requests_.empty() && MaySend(0, 0) && MayServeNext()) {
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
  if (wanted > 0 || written_bytes_ > 0 ||
      (has_reservation_ && total_reserved_bytes_ == 0 && !large_revision_)) {
    awaits_capacity_ = true;
    channel_->AwaitCapacity(wanted, [this, wanted] { OnCapacity(wanted); });
  }
}

void WatchStream::OnCapacity(std::size_t reserved) {
  awaits_capacity_ = false;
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
    watch->is_blocked = false;
    if (!Join(watch)) {
      ReadNext(watch);
    }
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
    progress_requests_.resize(std::min(progress_requests_.size() + 1, kMaxProgressRequests));
    progress_requests_.back() = StoreRevision();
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
  message.set_cancel_reason(watches_.contains(id)
                                ? "mvcc: duplicate watch ID provided on the WatchStream"
                            : !port_->watches.Allows(caller) ? "mvcc: the node has too many watches"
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
  port_->watches.Acquire(caller);
  Watch& watch = watches_
                     .try_emplace(id, static_cast<WatchFeed::Listener*>(this), port_->runner,
                                  channel_->context(), *request, query)
                     .first->second;
  if (watch.start > min_progress_) {
    future_starts_.insert(watch.start);
  }
  if (!Join(&watch)) {
    ReadNext(&watch);
  }
}

void WatchStream::Remove(Watch* watch, Revision revision, Response* message) {
  const Id id = watch->id;
  if (watch->is_blocked) {
    blocked_.erase(std::ranges::find(blocked_, id, &BlockedWatch::id));
  }
  // A start that is not above min_progress_ no longer matters, whichever watch it belongs to.
  if (const auto start = future_starts_.find(watch->start); start != future_starts_.end()) {
    future_starts_.erase(start);
  }
  total_reserved_bytes_ -= watch->reserved_bytes;
  Unsubscribe(watch);
  watches_.erase(id);
  port_->watches.Release(channel_->context().caller.get());
  message->set_canceled(true);
  Send(id, revision, message);
}

bool WatchStream::Join(Watch* watch) {
  if (!port_->feed.Join(watch)) {
    return false;
  }
  ++num_fed_;
  total_reserved_bytes_ -= std::exchange(watch->reserved_bytes, 0);
  watch->op.IgnoreCompactions();
  return true;
}

void WatchStream::Unsubscribe(Watch* watch) {
  num_fed_ -= watch->is_fed ? 1 : 0;
  port_->feed.Unsubscribe(watch);
}

void WatchStream::OnChanges(WatchFeed::Subscriber* subscriber, ChangeBatch* batch,
                            std::span<const std::size_t> changes) {
  const auto self = shared_from_this();
  auto* const watch = static_cast<Watch*>(subscriber);
  std::vector<SharedChunk*> events;
  std::size_t bytes = 0;
  for (const std::size_t change : changes) {
    if (watch->Wants(batch->IsDelete(change))) {
      bytes += events.emplace_back(batch->EventOf(change, watch->wants_previous))->bytes;
    }
  }
  if (events.empty()) {
    return;
  }
  std::optional<SharedChunk>& header = batch->header();
  if (!header) {
    auto chunk = std::make_unique<Response>();
    port_->FillHeader(batch->revision(), chunk->mutable_header());
    header.emplace(std::move(chunk));
  }
  Response address;
  address.set_watch_id(watch->id);
  bytes += header->bytes + address.ByteSizeLong();
  if (!MaySend(bytes, 0)) {
    WaitForCapacity(watch, bytes);
    return Advance();
  }
  channel_->BeginMessage(bytes, nullptr);
  channel_->AddSharedChunk(&*header);
  channel_->AddChunk(address);
  for (SharedChunk* const event : events) {
    channel_->AddSharedChunk(event);
  }
  channel_->EndMessage();
  written_bytes_ += bytes;
  watch->revision = batch->revision();
  watch->last_message_time = Loop::now();
  min_progress_ = std::max(min_progress_, watch->revision);
  Advance();
}

void WatchStream::OnEvicted(WatchFeed::Subscriber* subscriber) {
  --num_fed_;
  ReadNext(static_cast<Watch*>(subscriber));
}

void WatchStream::OnTick() {
  const auto self = shared_from_this();
  if (channel_->context().needs_leader && !watches_.empty() && port_->IsStalled()) {
    return End(port_->RejectWithoutLeader("a stream of watches ends"));
  }
  const Revision revision = port_->feed.revision();
  const Micros now = Loop::now();
  for (auto& [id, watch] : watches_) {
    if (watch.wants_progress && watch.is_fed && watch.revision <= revision &&
        now - watch.last_message_time >= port_->config.progress_interval && MaySend(0, 0)) {
      Response message;
      Send(id, revision, &message);
      watch.last_message_time = now;
    }
  }
  Advance();
}

void WatchStream::ReadNext(Watch* watch, bool waits) {
  watch->read_target = StoreRevision();
  watch->op.Restart({.revision = watch->revision});
  if (!waits) {
    watch->op.RequestProgress();
  }
  Run(watch);
}

void WatchStream::Run(Watch* watch) {
  if (large_revision_ && large_revision_->watch == watch) {
    // The whole stream waits for this read, so it must not wait for changes.
    watch->op.RequestProgress();
  }
  watch->task.Run(&watch->op, [this, watch](Task::Event event) { OnTaskEvent(watch, event); });
}

void WatchStream::OnTaskEvent(Watch* watch, Task::Event event) {
  const auto self = shared_from_this();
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
  const bool is_large = watch->BeginsLargeRevision();
  if (is_large && !large_revision_) {
    return BeginLargeRevision(watch);
  }
  const Revision last = std::max(watch->revision, watch->op.position().revision);
  Response message = watch->TakeEvents(last, watch->op.compacted());
  const std::size_t bytes = message.ByteSizeLong() + 1;
  if (!message.events().empty()) {
    if (!MaySend(bytes, reserved_bytes)) {
      return WaitForCapacity(watch, bytes);
    }
    Send(watch->id, std::min(last, StoreRevision()), &message);
    watch->last_message_time = Loop::now();
  }
  const bool has_advanced = std::exchange(watch->revision, last) != last;
  if (is_large) {
    return WaitForCapacity(watch, kBatchBytes);  // Another watch is sending a large revision.
  }
  if (last < watch->read_target) {
    Unsubscribe(watch);  // The feed need not read the changes of a watch that is far behind.
  } else if (Join(watch)) {
    return;
  }
  // After a large message, the next one probably needs a reservation.
  MaySend(2 * bytes, 0) || message.events().empty() ? ReadNext(watch, /*waits=*/!has_advanced)
                                                    : WaitForCapacity(watch, bytes);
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
    watch->revision = revision;
    min_progress_ = std::max(min_progress_, revision);
    watch->last_message_time = Loop::now();
    WaitForCapacity(watch, kMaxUnreservedMessageBytes);
  } else if (large.phase == LargeRevision::Phase::kMeasuring) {
    Run(watch);
  } else {
    large.needs_capacity = true;
  }
}

bool WatchStream::MaySend(std::size_t bytes, std::size_t reserved_bytes) const {
  return !large_revision_ &&
         ((reserved_bytes > 0 && bytes <= reserved_bytes) ||
          (bytes <= kMaxUnreservedMessageBytes && written_bytes_ < kBatchBytes) ||
          channel_->HasSpareCapacity(bytes));
}

void WatchStream::WaitForCapacity(Watch* watch, std::size_t bytes) {
  Unsubscribe(watch);
  watch->is_blocked = true;
  // Ask for more, because further changes may arrive before the watch reads again.
  blocked_.push_back({watch->id, bytes + std::min(2 * bytes, engine::kLargePartBytes)});
}

void WatchStream::MaybeReportProgress() {
  if (progress_requests_.empty() || num_fed_ < watches_.size()) {
    return;
  }
  const Revision revision = watches_.empty() ? StoreRevision() : port_->feed.revision();
  const bool is_valid =
      watches_.empty() || (revision >= min_progress_ &&
                           (future_starts_.empty() || revision >= *future_starts_.rbegin()));
  for (; is_valid && !progress_requests_.empty() && progress_requests_.front() <= revision;
       progress_requests_.pop_front()) {
    Response message;
    Send(-1, revision, &message);
  }
  if (!progress_requests_.empty()) {
    port_->feed.RequestProgress(this);
  }
}

}  // namespace cairn::ports::etcd
