#include "door/etcd/watch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "door/etcd/keys.h"
#include "door/etcd/script.h"
#include "system/clock.h"

namespace cairn::door::etcd {
namespace {

using etcdserverpb::WatchCreateRequest;

// So long it takes to find out that a client is gone.
constexpr std::uint32_t kWaitMs = 1000;
// So many earlier values are read without a thread.
constexpr std::size_t kFewChanges = 8;
// A client that has asked for it hears this often how far the watch has come.
constexpr Micros kProgressEvery = 600 * kSecond;

bool Has(const WatchCreateRequest& request, WatchCreateRequest::FilterType filter) {
  return std::ranges::find(request.filters(), static_cast<int>(filter)) != request.filters().end();
}

}  // namespace

Refusal Watch::Begin(etcdserverpb::WatchResponse* message) {
  api::RangePart now;
  if (Refusal refusal = backend_->Now(&now); !refusal.ok()) {
    return refusal;
  }
  backend_->Head(now.revision, message->mutable_header());
  message->set_created(true);
  message->set_watch_id(request_.watch_id());
  api::KeySpan span;
  const std::string key = request_.key().empty() ? std::string(1, '\0') : request_.key();
  const Refusal refusal = SpanOf(key, request_.range_end(), &span);
  const bool is_empty = span.to && !span.to->empty() && *span.to <= span.from;
  if (!refusal.ok() || is_empty || request_.start_revision() < 0) {
    message->set_watch_id(-1);
    message->set_canceled(true);
    message->set_cancel_reason(!refusal.ok() ? refusal.text
                               : is_empty    ? "mvcc: watcher range is empty"
                                             : "mvcc: the start revision is negative");
    return {};
  }
  const auto start = static_cast<Revision>(request_.start_revision());
  call_ = {.from = span.from,
           .to = EndOf(span),
           .stale = true,
           .view = api::View::kChanges,
           .revision = start == 0 ? now.revision : start - 1,
           .wait_ms = kWaitMs,
           .reads_previous = request_.prev_kv()};
  last_message_ = system::MonotonicNow();
  return {};
}

Refusal Watch::Lose(etcdserverpb::WatchResponse* message) {
  api::RangePart now;
  Refusal refusal = backend_->Now(&now);
  backend_->Head(0, message->mutable_header());
  message->set_watch_id(request_.watch_id());
  message->set_canceled(true);
  message->set_compact_revision(static_cast<std::int64_t>(now.compacted));
  return refusal;
}

Refusal Watch::Next(etcdserverpb::WatchResponse* message) {
  do {
    api::RangePart part;
    if (Refusal refusal = backend_->Get(call_, &part); !refusal.ok()) {
      return refusal.code == GrpcCode::kOutOfRange ? Lose(message) : refusal;
    }
    if (request_.prev_kv() && part.entries.size() > kFewChanges && !Script::MayWait()) {
      return TooBusy();
    }
    for (const api::Entry& change : part.entries) {
      if (Refusal refusal = Add(change, message); !refusal.ok()) {
        return refusal;
      }
    }
    call_.revision = part.revision;
    call_.place = part.place;
    call_.wait_ms = 0;  // the rest of the revision is there
  } while (call_.place != 0);
  call_.wait_ms = kWaitMs;
  call_.goes_on = true;
  const Micros now = system::MonotonicNow();
  const bool says_progress = request_.progress_notify() && now - last_message_ >= kProgressEvery;
  if (message->events_size() > 0 || says_progress) {
    message->set_watch_id(request_.watch_id());
    backend_->Head(call_.revision, message->mutable_header());
    last_message_ = now;
  }
  return {};
}

Refusal Watch::Add(const api::Entry& change, etcdserverpb::WatchResponse* message) {
  if (Has(request_, change.deleted() ? WatchCreateRequest::NODELETE : WatchCreateRequest::NOPUT)) {
    return {};
  }
  etcdserverpb::Event* const event = message->add_events();
  if (change.deleted()) {
    event->set_type(etcdserverpb::Event::DELETE);
    event->mutable_kv()->set_key(change.key);
    event->mutable_kv()->set_mod_revision(static_cast<std::int64_t>(change.revision));
  } else {
    Fill(change, event->mutable_kv());
  }
  if (!request_.prev_kv()) {
    return {};
  }
  Picture before;
  Refusal refusal = backend_->Read({.from = change.key,
                                    .to = api::KeyAfter(change.key),
                                    .stale = true,
                                    .view = api::View::kAt,
                                    .revision = change.revision - 1},
                                   &before);
  if (!before.entries.empty()) {
    Fill(before.entries.front(), event->mutable_prev_kv());
  }
  return refusal.code == GrpcCode::kOutOfRange ? Refusal{} : refusal;  // it was compacted
}

}  // namespace cairn::door::etcd
