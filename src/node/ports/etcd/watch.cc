#include "node/ports/etcd/watch.h"

#include <algorithm>
#include <utility>
#include <vector>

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

Watch::Watch(Runner* runner, const Channel::Context& context, const WatchCreateRequest& request,
             const ops::WatchQuery& query)
    : id(request.watch_id()),
      wants_puts(LacksFilter(request, WatchCreateRequest::NOPUT)),
      wants_deletes(LacksFilter(request, WatchCreateRequest::NODELETE)),
      wants_progress(request.progress_notify()),
      accepts_fragments(request.fragment()),
      revision(query.after.value_or(ops::WatchPosition{}).revision),
      op(query),
      task(runner, context.caller, context.connection) {}

void Watch::RequestProgress(Revision barrier) {
  // The node knows how far an open call has got, whereas a new call must search the blocks again.
  if (!task.RequestProgress(barrier)) {
    op.RequestProgress();
    task.Resume();
  }
}

bool Watch::BeginsLargeRevision() {
  return op.position().is_mid_revision() &&
         (op.entries().empty() || op.entries().front().revision > op.position().revision);
}

etcdserverpb::WatchResponse Watch::TakeEvents(Revision last, Revision compacted) {
  std::vector<api::Entry> changes = std::exchange(op.entries(), {});
  std::vector<api::Entry> previous = std::exchange(op.previous(), {});
  etcdserverpb::WatchResponse message;
  for (std::size_t i = 0; i < changes.size() && changes[i].revision <= last; ++i) {
    api::Entry& change = changes[i];
    if (!(change.deleted() ? wants_deletes : wants_puts)) {
      continue;
    }
    etcdserverpb::Event* const event = message.add_events();
    if (i < previous.size() && !previous[i].key.empty() && change.revision > compacted) {
      FillKeyValue(std::move(previous[i]), event->mutable_prev_kv());
    }
    if (change.deleted()) {
      event->set_type(etcdserverpb::Event::DELETE);
      event->mutable_kv()->set_key(change.key);
      event->mutable_kv()->set_mod_revision(static_cast<std::int64_t>(change.revision));
    } else {
      FillKeyValue(std::move(change), event->mutable_kv());
    }
  }
  return message;
}

}  // namespace cairn::ports::etcd
