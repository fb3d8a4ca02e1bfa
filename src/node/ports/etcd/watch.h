#pragma once
// Watch holds the state of one etcd watch. Its stream (watch_stream.h) decides what is sent. Its
// events come from the port's feed (watch_feed.h), or from its own op while it is behind.

#include <cstddef>
#include <cstdint>
#include <string>

#include "api/ops/watch.h"
#include "net/http/loop.h"
#include "node/ports/etcd/channel.h"
#include "node/ports/etcd/watch_feed.h"
#include "node/ports/task.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

/// Converts a request that arrives when the store is at revision `now`. Returns the reason why the
/// watch can't be created, or an empty string on success.
[[nodiscard]] std::string ToWatchQuery(const etcdserverpb::WatchCreateRequest& request,
                                       Revision now, ops::WatchQuery* query);

struct Watch : WatchFeed::Subscriber {
  /// `query` comes from ToWatchQuery.
  Watch(WatchFeed::Listener* stream, Runner* runner, const Channel::Context& context,
        const etcdserverpb::WatchCreateRequest& request, const ops::WatchQuery& query);

  /// Consumes the op's output, and returns the events up to revision `last` that pass the filters.
  /// For `compacted`, see FillEvent.
  [[nodiscard]] etcdserverpb::WatchResponse TakeEvents(Revision last, Revision compacted);
  /// Returns whether the output holds only the start of a revision that takes several outputs.
  [[nodiscard]] bool BeginsLargeRevision();
  [[nodiscard]] bool Wants(bool is_delete) const { return is_delete ? wants_deletes : wants_puts; }

  const std::int64_t id;
  const Revision start;  ///< The watch has the changes after this revision.
  const bool wants_puts;
  const bool wants_deletes;
  const bool wants_progress;
  const bool accepts_fragments;

  Revision read_target = 0;        ///< The store's revision when the watch's last read began.
  bool is_blocked = false;         ///< It waits until the client has capacity.
  std::size_t reserved_bytes = 0;  ///< Capacity that the stream has reserved for the next message.
  Micros last_message_time = net::http::Loop::now();
  ops::Watch op;
  Task task;
};

}  // namespace cairn::ports::etcd
