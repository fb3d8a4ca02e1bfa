#include "node/ports/etcd/change_batch.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <utility>

#include "api/ops/watch.h"
#include "node/ports/etcd/key_value.h"

namespace cairn::ports::etcd {

ChangeBatch::ChangeBatch(api::RangePart part) : part_(std::move(part)) {
  std::vector<api::Entry>& changes = part_.entries;
  if (!changes.empty() && changes.front().revision <= part_.revision) {
    changes.erase(std::ranges::upper_bound(changes, part_.revision, {}, &api::Entry::revision),
                  changes.end());
    part_.change_offset = 0;
  }
  events_.resize(changes.size());
  by_key_.resize(changes.size());
  std::iota(by_key_.begin(), by_key_.end(), 0);
  const auto key_of = [&changes](std::size_t i) -> std::string_view { return changes[i].key; };
  std::ranges::sort(by_key_, {}, key_of);
  std::ranges::transform(by_key_, std::back_inserter(keys_), key_of);
}

std::span<const std::size_t> ChangeBatch::Find(std::string_view from, std::string_view to,
                                               Revision after) {
  const auto first = std::ranges::lower_bound(keys_, from) - keys_.begin();
  const auto end = (to.empty() ? keys_.end() : std::ranges::lower_bound(keys_, to)) - keys_.begin();
  found_.assign(by_key_.begin() + first, by_key_.begin() + end);
  std::erase_if(found_, [&](std::size_t i) { return part_.entries[i].revision <= after; });
  std::ranges::sort(found_);
  return found_;
}

bool ChangeBatch::LacksPrevious(std::span<const std::size_t> changes) const {
  return std::ranges::any_of(changes, [this](std::size_t i) {
    return ops::IsOwnPut(part_.entries[i], part_.previous.at(i));
  });
}

SharedChunk* ChangeBatch::EventOf(std::size_t change, bool with_previous) {
  std::optional<SharedChunk>& chunk = events_[change].at(with_previous ? 1 : 0);
  if (!chunk) {
    auto message = std::make_unique<etcdserverpb::WatchResponse>();
    api::Entry previous = with_previous ? part_.previous.at(change) : api::Entry{};
    FillEvent(part_.entries[change], &previous, part_.compacted, message->add_events());
    chunk.emplace(std::move(message));
  }
  return &*chunk;
}

}  // namespace cairn::ports::etcd
