#include "node/ports/etcd/watch.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "node/ports/etcd/key_value.h"
#include "node/ports/etcd/ranges.h"

namespace cairn::ports::etcd {
namespace {

using etcdserverpb::WatchCreateRequest;

bool LacksFilter(const WatchCreateRequest& request, WatchCreateRequest::FilterType filter) {
  return std::ranges::count(request.filters(), static_cast<int>(filter)) == 0;
}

}  // namespace

std::string ToWatchQuery(const WatchCreateRequest& request, Revision now, ops::WatchQuery* query) {
  if (request.start_revision() < 0) {
    return "etcdserver: mvcc: required revision has been compacted";  // Clients compare the text.
  }
  api::KeySpan span;
  const std::string key = request.key().empty() ? std::string(1, '\0') : request.key();
  if (const RpcStatus status = ToKeySpan(key, request.range_end(), &span); !status.ok()) {
    return status.message;
  }
  if (span.to && !span.to->empty() && *span.to <= span.from) {
    return "mvcc: watcher range is empty";
  }
  const auto start = static_cast<Revision>(request.start_revision());
  *query = {.from = span.from,
            .to = ops::EndOf(span),
            .after = ops::WatchPosition{.revision = start == 0 ? now : start - 1},
            .previous = request.prev_kv(),
            .stale = true};
  return {};
}

Watch::Watch(WatchFeed::Listener* stream, Runner* runner, const Channel::Context& context,
             const WatchCreateRequest& request, const ops::WatchQuery& query)
    : Subscriber{.listener = stream,
                 .caller = context.caller,
                 .from = query.from,
                 .to = query.to,
                 .wants_previous = query.previous,
                 .revision = query.after.value_or(ops::WatchPosition{}).revision},
      id(request.watch_id()),
      start(revision),
      wants_puts(LacksFilter(request, WatchCreateRequest::NOPUT)),
      wants_deletes(LacksFilter(request, WatchCreateRequest::NODELETE)),
      wants_progress(request.progress_notify()),
      accepts_fragments(request.fragment()),
      op(query),
      task(runner, context.caller, context.connection) {}

bool Watch::BeginsLargeRevision() {
  return op.position().is_mid_revision() &&
         (op.entries().empty() || op.entries().front().revision > op.position().revision);
}

etcdserverpb::WatchResponse Watch::TakeEvents(Revision last, Revision compacted) {
  std::vector<api::Entry> changes = std::exchange(op.entries(), {});
  std::vector<api::Entry> previous = std::exchange(op.previous(), {});
  etcdserverpb::WatchResponse message;
  for (std::size_t i = 0; i < changes.size() && changes[i].revision <= last; ++i) {
    if (Wants(changes[i].deleted())) {
      FillEvent(std::move(changes[i]), i < previous.size() ? &previous[i] : nullptr, compacted,
                message.add_events());
    }
  }
  return message;
}

}  // namespace cairn::ports::etcd
