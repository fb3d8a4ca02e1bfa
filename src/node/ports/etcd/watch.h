#pragma once
// Watch holds the op of one etcd watch, and converts the op's changes into events. Its stream
// (watch_stream.h) decides when it runs and what is sent.

#include <cstddef>
#include <cstdint>
#include <string>

#include "api/ops/watch.h"
#include "net/http/loop.h"
#include "node/ports/etcd/channel.h"
#include "node/ports/task.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::ports::etcd {

/// Converts a request that arrives when the store is at revision `now`. Returns the reason why the
/// watch can't be created, or an empty string on success.
[[nodiscard]] std::string ToWatchQuery(const etcdserverpb::WatchCreateRequest& request,
                                       Revision now, ops::WatchQuery* query);

struct Watch {
  enum class State : std::uint8_t {
    kReading,
    kPaced,      ///< Waits for the pacer (port_state.h).
    kAtBarrier,  ///< Waits until the stream has reported progress.
    kBlocked,    ///< Waits until the client has capacity.
  };

  /// `query` comes from ToWatchQuery.
  Watch(Runner* runner, const Channel::Context& context,
        const etcdserverpb::WatchCreateRequest& request, const ops::WatchQuery& query);

  /// Consumes the op's output, and returns the events up to revision `last` that pass the filters.
  /// As in etcd, an event has no previous value from before revision `compacted`.
  [[nodiscard]] etcdserverpb::WatchResponse TakeEvents(Revision last, Revision compacted);
  /// Returns whether the output holds only the start of a revision that takes several outputs.
  [[nodiscard]] bool BeginsLargeRevision();
  /// Makes the running op report that it has reached `barrier`, without waiting for changes.
  void RequestProgress(Revision barrier);

  const std::int64_t id;
  const bool wants_puts;
  const bool wants_deletes;
  const bool wants_progress;
  const bool accepts_fragments;

  Revision revision;  ///< All events up to this revision were sent.
  State state = State::kReading;
  bool is_behind = false;          ///< The watch has not reached its stream's barrier.
  std::size_t reserved_bytes = 0;  ///< Capacity that the stream has reserved for the next message.
  Micros last_message_time = net::http::Loop::now();
  ops::Watch op;
  Task task;
  net::http::Loop::Timer pace_timer;
};

}  // namespace cairn::ports::etcd
