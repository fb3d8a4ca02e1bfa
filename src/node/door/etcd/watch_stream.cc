#include "node/door/etcd/watch_stream.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/common/limits.h"

namespace cairn::door::etcd {
namespace {

using net::http::Loop;

// A larger message needs a reservation.
constexpr std::size_t kSmallMessageBytes = 64 * 1024;
// After writing this much, the stream waits for the client to read.
constexpr std::size_t kBatchBytes = 256 * 1024;
// The last change of a read may exceed the read's limit by a value and a previous value.
constexpr std::size_t kOneReadBytes = engine::kLargePartBytes + 2 * kMaxValueBytes;
// While a watch catches up, the barrier advances this often, so that other watches get events.
constexpr Micros kBarrierTime = kSecond;
// A progress request that waits for the store polls at doubling intervals, up to kBarrierInterval.
constexpr Micros kFirstPoll = 1'000;
// How often an idle watch polls the node, unless it must detect a lost leader or report progress.
constexpr std::uint32_t kIdleWaitMs = 10'000;

/// The Go client gives up on "no leader", but resumes its watches after any other message.
Refusal ResumableFailure() { return Refuse(GrpcCode::kUnavailable, "the node does not answer"); }

}  // namespace

WatchStream::WatchStream(Port* port, std::shared_ptr<Channel> channel)
    : port_(port), channel_(std::move(channel)) {}

void WatchStream::Receive(Incoming request) {
  requests_.push_back(std::move(request));
  Advance();
}

void WatchStream::Cancel() {
  if (!std::exchange(is_over_, true)) {
    port_->watches.budget.Release(channel_->context().caller.get(), watches_.size());
  }
  announcement_.reset();
  large_.reset();
  barrier_.reset();
  watches_.clear();
  requests_.clear();
  retry_.Cancel();
  barrier_timer_.Cancel();
}

void WatchStream::End(const Refusal& status) {
  Cancel();
  channel_->End(status);
}

Revision WatchStream::StoreRevision() const { return port_->bridge().facts().revision; }

void WatchStream::Send(Id id, Revision revision, Response* message) {
  port_->Head(revision, message->mutable_header());
  message->set_watch_id(id);
  written_ += message->ByteSizeLong();
  channel_->Send(*message);
  if (message->canceled() && channel_->context().is_gateway) {
    End({});  // A gateway call has only one watch.
  }
}

void WatchStream::Advance() {
  const auto self = shared_from_this();
  TellProgress();
  while (!is_over_ && !requests_.empty() && !yields_ && MaySend(0, 0) && MayServeNext()) {
    if (StoreRevision() == 0) {  // The node has not had its first turn.
      retry_ = port_->bridge().loop().After(ops::kPause, [this] { Advance(); });
      break;
    }
    const Incoming request = std::move(requests_.front());
    requests_.pop_front();
    Serve(request);
    TellProgress();
  }
  if (is_over_ || awaits_room_) {
    return;
  }
  std::size_t wanted = large_ && large_->needs_room ? kOneReadBytes : 0;
  if (!large_ && granted_ == 0) {
    for (auto next = stalled_.begin(); next != stalled_.end() && wanted < kBatchBytes; ++next) {
      wanted += next->bytes;
    }
  }
  // A new wait also releases an unused reservation.
  if (wanted > 0 || written_ > 0 || yields_ || (reserves_ && granted_ == 0 && !large_)) {
    awaits_room_ = true;
    channel_->AwaitRoom(wanted, [this, wanted] { UseRoom(wanted); });
  }
}

void WatchStream::UseRoom(std::size_t reserved) {
  awaits_room_ = yields_ = false;
  reserves_ = reserved > 0;
  written_ = 0;
  if (large_ && reserved >= kOneReadBytes && std::exchange(large_->needs_room, false)) {
    Run(large_->watch);
  }
  while (!large_ && !stalled_.empty() && stalled_.front().bytes <= reserved) {
    Watch* const watch = &watches_.at(stalled_.front().id);
    watch->grant = stalled_.front().bytes;
    stalled_.pop_front();
    reserved -= watch->grant;
    granted_ += watch->grant;
    Follow(watch, /*at_once=*/true);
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
      !Translate(request.create_request(), 0, &query).empty()) {
    return true;
  }
  const auto first = static_cast<Revision>(request.create_request().start_revision());
  // A crash test recognizes a new watch by this call. The port creates the watch after the reply.
  const api::RangeCall announcement{.from = query.from,
                                    .to = query.to,
                                    .count_only = true,
                                    .view = api::View::kChanges,
                                    .revision = first};
  announcement_.reset(
      new Announcement{ops::Call(announcement), Task(port_->runner, channel_->context().caller)});
  announcement_->task.Run(&announcement_->call, [this](Task::Event /*end*/) {
    const auto self = shared_from_this();
    announcement_->call.status().ok() ? Advance() : End(ResumableFailure());
  });
  return false;
}

void WatchStream::Serve(const Incoming& incoming) {
  // A crash test has logged the revision of the announcement as the watch's start.
  const auto announced = std::move(announcement_);
  etcdserverpb::WatchRequest request;
  if (const Refusal refusal = channel_->Parse(incoming, &request); !refusal.ok()) {
    End(refusal);
  } else if (request.has_create_request()) {
    Create(request.mutable_create_request(),
           announced != nullptr ? announced->call.part().revision : StoreRevision());
  } else if (request.has_progress_request()) {
    yields_ = true;  // Setting a barrier visits every watch.
    asked_again_ = barrier_.has_value();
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
    return End(port_->RefuseWithoutLeader("a new watch"));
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
                                              : Translate(*request, now, &query));
  if (message.cancel_reason().empty() &&
      !port_->bridge().Allows(channel_->context().caller,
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
  port_->watches.budget.Take(caller);
  Watch& watch =
      watches_.try_emplace(id, port_->runner, channel_->context(), *request, query).first->second;
  last_start_ = std::max(last_start_, watch.revision);
  Follow(&watch);
  if (barrier_ && *barrier_ < std::max(now, watch.revision)) {
    SetBarrier();  // A lower report would make the client resume this watch before its start.
  }
}

void WatchStream::Remove(Watch* watch, Revision revision, Response* message) {
  const Id id = watch->id;
  if (watch->state == Watch::State::kStalled) {
    stalled_.erase(std::ranges::find(stalled_, id, &Stalled::id));
  }
  granted_ -= watch->grant;
  SetBehind(watch, false);
  watches_.erase(id);
  port_->watches.budget.Release(channel_->context().caller.get());
  message->set_canceled(true);
  Send(id, revision, message);
}

void WatchStream::Follow(Watch* watch, bool at_once) {
  watch->pause.Cancel();
  if (barrier_ && watch->revision >= *barrier_) {
    watch->state = Watch::State::kResting;
    resting_.push_back(watch->id);
    granted_ -= std::exchange(watch->grant, 0);
    return;
  }
  if (barrier_) {
    SetBehind(watch, true);
  }
  watch->op.Restart({.revision = watch->revision});
  if (at_once || barrier_) {
    watch->op.Hurry();
  }
  Run(watch);
}

void WatchStream::Run(Watch* watch) {
  if (large_ && large_->watch == watch) {
    watch->op.Hurry();  // The whole stream waits for this read, so it must not wait for changes.
  }
  watch->state = Watch::State::kAsking;
  watch->task.Run(&watch->op, [this, watch](Task::Event event) { Take(watch, event); });
}

void WatchStream::Take(Watch* watch, Task::Event event) {
  const auto self = shared_from_this();
  if (event == Task::Event::kProgress) {
    const Revision idle = watch->task.progress();
    Reach(watch, std::max(watch->revision, std::min(idle, barrier_.value_or(idle))));
    return Advance();
  }
  watch->task.Stop();
  const std::size_t grant = std::exchange(watch->grant, 0);
  granted_ -= grant;
  const bool is_broken =
      event == Task::Event::kEnd && watch->op.status().reason() == Reason::kInjectedFault;
  if (channel_->context().needs_leader && (is_broken || port_->IsStalled())) {
    End(port_->RefuseWithoutLeader("a stream of watches ends"));
  } else if (event == Task::Event::kEnd) {
    TakeFailure(watch, grant);
  } else if (large_ && large_->watch == watch) {
    TakeLarge();
  } else {
    TakeChanges(watch, grant);
  }
  Advance();
}

void WatchStream::TakeFailure(Watch* watch, std::size_t grant) {
  const Code code = watch->op.status().code();
  const Refusal refusal = RefusalOf(watch->op.status());
  Response message;
  if (code == Code::kCompacted) {
    message.set_compact_revision(static_cast<std::int64_t>(watch->op.compacted()));
  } else if (code == Code::kDenied && !channel_->context().is_gateway) {
    message.set_cancel_reason(refusal.text);  // The client's other watches continue.
  } else if (code == Code::kUnavailable) {
    return End(ResumableFailure());
  } else {
    return End(refusal);
  }
  if (large_ && large_->watch == watch) {
    End(refusal);  // The message in progress can't be completed.
  } else if (const std::size_t bytes = message.ByteSizeLong() + 1; MaySend(bytes, grant)) {
    Remove(watch, 0, &message);
  } else {
    Stall(watch, bytes);
  }
}

void WatchStream::TakeChanges(Watch* watch, std::size_t grant) {
  const Revision complete = watch->op.position().revision;
  const bool is_large = watch->BeginsLargeRevision();
  if (is_large && !large_ && (!barrier_ || complete < *barrier_)) {
    return BeginLarge(watch);
  }
  const Revision last = std::max(watch->revision, std::min(complete, barrier_.value_or(complete)));
  Response message = watch->TakeEvents(last, watch->op.compacted());
  const Micros now = Loop::now();
  if (message.events().empty() &&
      (!watch->wants_progress || now - watch->last_message < port_->facts.progress_every ||
       StoreRevision() < watch->revision)) {
    Reach(watch, last);
    return is_large && large_ ? Stall(watch, kBatchBytes) : Follow(watch);
  }
  const std::size_t bytes = message.ByteSizeLong() + 1;
  if (!MaySend(bytes, grant)) {
    return Stall(watch, bytes);
  }
  Send(watch->id, std::min(last, StoreRevision()), &message);
  Reach(watch, last);
  watch->last_message = now;
  const Micros pause = port_->watches.pace.Next(now);
  if (bytes > kSmallMessageBytes / 2) {
    Stall(watch, bytes);  // Its next message probably needs a reservation.
  } else if (pause == 0 || barrier_) {
    Follow(watch);
  } else {
    watch->state = Watch::State::kPausing;
    watch->pause = port_->bridge().loop().After(pause, [this, watch] { Follow(watch); });
  }
}

void WatchStream::BeginLarge(Watch* watch) {
  watch->revision = watch->op.position().revision;
  large_ = Large{.watch = watch, .compacted = watch->op.compacted()};
  if (!watch->takes_fragments || channel_->context().is_gateway) {
    return TakeLarge();
  }
  large_->phase = Large::Phase::kFragments;
  large_->needs_room = true;
  watch->op.previous().clear();
  watch->op.Restart({.revision = watch->revision});
}

void WatchStream::TakeLarge() {
  Large& large = *large_;
  Watch* const watch = large.watch;
  const Revision revision = watch->revision + 1;
  const bool is_last = watch->op.position().revision >= revision;
  Response piece = watch->TakeEvents(revision, large.compacted);
  bool is_done = is_last;
  switch (large.phase) {
    case Large::Phase::kFragments:
      large.bytes += piece.ByteSizeLong();
      if (is_last ? large.bytes > 0 : !piece.events().empty()) {
        piece.set_fragment(!is_last);
        Send(watch->id, revision, &piece);
      }
      break;
    case Large::Phase::kMeasuring:
      large.bytes += piece.ByteSizeLong();
      if (is_last && large.bytes > 0) {
        Response head;
        port_->Head(revision, head.mutable_header());
        head.set_watch_id(watch->id);
        channel_->Open(head.ByteSizeLong() + large.bytes, nullptr);
        channel_->Add(head);
        watch->op.Restart({.revision = watch->revision});
        large.phase = Large::Phase::kPieces;
        is_done = false;
      }
      break;
    case Large::Phase::kPieces:
      large.bytes -= piece.ByteSizeLong();
      if (is_last && large.bytes != 0) {
        return End(Refuse(GrpcCode::kUnavailable, "a revision has changed between two reads"));
      }
      channel_->Add(piece);
      if (is_last) {
        channel_->Close();
      }
      break;
  }
  if (is_done) {
    large_.reset();
    Reach(watch, revision);
    watch->last_message = Loop::now();
    Stall(watch, kSmallMessageBytes);
  } else if (large.phase == Large::Phase::kMeasuring) {
    Run(watch);
  } else {
    large.needs_room = true;
  }
}

void WatchStream::Reach(Watch* watch, Revision revision) {
  watch->revision = revision;
  if (barrier_ && revision >= *barrier_) {
    SetBehind(watch, false);
  }
}

void WatchStream::SetBehind(Watch* watch, bool is_behind) {
  behind_ -= std::exchange(watch->is_behind, is_behind) ? 1 : 0;
  behind_ += is_behind ? 1 : 0;
}

bool WatchStream::MaySend(std::size_t bytes, std::size_t grant) const {
  return !large_ &&
         ((grant > 0 && bytes <= grant) || (bytes <= kSmallMessageBytes && written_ < kBatchBytes));
}

void WatchStream::Stall(Watch* watch, std::size_t bytes) {
  watch->state = Watch::State::kStalled;
  // Ask for more, because further changes may arrive before the watch reads again.
  stalled_.push_back({watch->id, bytes + std::min(2 * bytes, engine::kLargePartBytes)});
}

void WatchStream::SetBarrier(Micros waited) {
  const Revision revision = StoreRevision();
  const bool is_early =
      last_start_ > revision && std::ranges::any_of(watches_, [revision](const auto& entry) {
        return entry.second.revision > revision;
      });
  const Micros pause = is_early ? std::clamp(waited, kFirstPoll, kBarrierTime) : kBarrierTime;
  barrier_timer_ =
      port_->bridge().loop().After(pause, [this, waited = is_early ? waited + pause : 0] {
        SetBarrier(waited);
        Advance();
      });
  if (is_early) {
    return LiftBarrier();
  }
  barrier_ = revision;
  std::erase_if(resting_, [this, revision](Id id) {
    const auto found = watches_.find(id);
    return found == watches_.end() || found->second.revision < revision;
  });
  for (auto& [id, watch] : watches_) {
    if (watch.revision >= revision) {
      continue;
    }
    SetBehind(&watch, true);
    if (watch.state == Watch::State::kAsking) {
      watch.HurryTo(revision);
    } else if (watch.state != Watch::State::kStalled) {
      Follow(&watch);
    }
  }
}

void WatchStream::TellProgress() {
  while (barrier_ && behind_ == 0 && !large_) {
    Response message;
    Send(-1, *barrier_, &message);
    barrier_timer_.Cancel();
    std::exchange(asked_again_, false) ? SetBarrier() : LiftBarrier();
  }
}

void WatchStream::LiftBarrier() {
  barrier_.reset();
  for (auto next = watches_.begin(); behind_ > 0 && next != watches_.end(); ++next) {
    SetBehind(&next->second, false);
  }
  for (const Id id : std::exchange(resting_, {})) {
    if (const auto found = watches_.find(id);
        found != watches_.end() && found->second.state == Watch::State::kResting) {
      Follow(&found->second);
    }
  }
}

}  // namespace cairn::door::etcd
