#pragma once
// One watch of etcd's API: its op, and the translation of the op's changes into events. The stream that
// it belongs to (watch_stream.h) decides when it runs and what is sent.

#include <cstddef>
#include <cstdint>
#include <string>

#include "api/ops/watch.h"
#include "net/http/loop.h"
#include "node/door/etcd/channel.h"
#include "node/door/task.h"
#include "proto/etcd/etcd.pb.h"

namespace cairn::door::etcd {

/// Translates a request that arrives when the store is at `now`. Returns why no watch can be created, or
/// an empty text.
[[nodiscard]] std::string Translate(const etcdserverpb::WatchCreateRequest& request, Revision now,
                                    ops::WatchQuery* query);

struct Watch {
  enum class State : std::uint8_t {
    kAsking,   ///< The op runs.
    kPausing,  ///< For its pace (pace.h).
    kResting,  ///< Until the stream has reported progress.
    kStalled,  ///< Until the client has room.
  };

  /// The query is that of Translate.
  Watch(Runner* runner, const Channel::Context& context,
        const etcdserverpb::WatchCreateRequest& request, const ops::WatchQuery& query);

  /// Consumes the op's output, and returns the events up to revision `last` that pass the filters. As in
  /// etcd, an event has no previous value from below the revision `compacted`.
  [[nodiscard]] etcdserverpb::WatchResponse TakeEvents(Revision last, Revision compacted);
  /// Whether the output is the beginning of a revision that takes several outputs, and nothing else.
  [[nodiscard]] bool BeginsLargeRevision();
  /// Makes the running op report that it has reached the revision, without a wait for changes.
  void HurryTo(Revision barrier);

  const std::int64_t id;
  const bool wants_puts;
  const bool wants_deletes;
  const bool wants_progress;
  const bool takes_fragments;

  Revision revision;  ///< All events up to this revision were sent.
  State state = State::kAsking;
  bool is_behind = false;  ///< It has not reached the barrier of its stream.
  std::size_t grant = 0;   ///< The stream has reserved so many bytes for the next message.
  Micros last_message = net::http::Loop::now();
  ops::Watch op;
  Task task;
  net::http::Loop::Timer pause;
};

}  // namespace cairn::door::etcd
