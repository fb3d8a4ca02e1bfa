#include "core/engine/waiting_watches.h"

#include <algorithm>
#include <ext/pb_ds/assoc_container.hpp>
#include <functional>
#include <limits>
#include <variant>

namespace cairn::engine {
namespace {

auto MakeCallId(const ReturnAddress& address) {
  return std::tuple(address.port, address.connection, address.call_id);
}

}  // namespace

/// An interval tree on top of libstdc++'s red-black tree. Maps (range start, id) to the range end.
class WaitingWatches::RangeTree {
 public:
  void Insert(const api::RangeCall& range, Id id) { tree_.insert({Key(range.from, id), range.to}); }
  void Erase(const api::RangeCall& range, Id id) { tree_.erase(Key(range.from, id)); }

  [[nodiscard]] std::vector<Id> Overlapping(std::string_view first, std::string_view last) const {
    std::vector<Id> found;
    Collect(tree_.node_begin(), first, last, &found);
    return found;
  }

 private:
  /// Stores in each tree node the greatest range end of its subtree. An empty end is unbounded.
  /// The tree calls this policy for each node whose subtree has changed, children first.
  template <typename ConstNode, typename TreeNode, typename Compare, typename Allocator>
  struct GreatestRangeEnd {
    using metadata_type = std::string_view;  // NOLINT(readability-identifier-naming)

    void operator()(TreeNode tree_node, ConstNode null) const {
      std::string_view end = (*tree_node)->second;
      for (const TreeNode& child : {tree_node.get_l_child(), tree_node.get_r_child()}) {
        if (child != null && !end.empty()) {
          const std::string_view other = child.get_metadata();
          end = other.empty() ? other : std::max(end, other);
        }
      }
      // pb_ds offers no other write access to the metadata; its own policies also cast.
      const_cast<std::string_view&>(tree_node.get_metadata()) = end;  // NOLINT(*-const-cast)
    }
  };

  using Key = std::pair<std::string_view, Id>;
  using Tree = __gnu_pbds::tree<Key, std::string_view, std::less<>, __gnu_pbds::rb_tree_tag,
                                GreatestRangeEnd>;

  void Collect(Tree::node_const_iterator root, std::string_view first, std::string_view last,
               std::vector<Id>* found) const {
    const auto is_after_first = [first](std::string_view end) {
      return end.empty() || first < end;
    };
    if (root == tree_.node_end() || !is_after_first(root.get_metadata())) {
      return;
    }
    Collect(root.get_l_child(), first, last, found);
    const auto& [from, id] = (*root)->first;
    if (from > last) {
      return;
    }
    if (is_after_first((*root)->second)) {
      found->push_back(id);
    }
    Collect(root.get_r_child(), first, last, found);
  }

  Tree tree_;
};

WaitingWatches::WaitingWatches() : by_range_(std::make_unique<RangeTree>()) {}

WaitingWatches::~WaitingWatches() = default;

void WaitingWatches::Add(InboundCall call, Micros deadline) {
  const Id id(deadline, next_serial_++);
  const InboundCall& stored = by_deadline_.emplace(id, std::move(call)).first->second;
  by_range_->Insert(std::get<api::RangeCall>(stored.body), id);
  by_call_[MakeCallId(stored.address)] = id;
}

InboundCall WaitingWatches::Extract(Id id) {
  auto entry = by_deadline_.extract(id);
  InboundCall& call = entry.mapped();
  by_range_->Erase(std::get<api::RangeCall>(call.body), id);
  by_call_.erase(MakeCallId(call.address));
  return std::move(call);
}

WaitingWatches::CallList WaitingWatches::TakeOverlapping(std::string_view first,
                                                         std::string_view last) {
  const std::vector<Id> ids = by_range_->Overlapping(first, last);
  CallList calls;
  calls.reserve(ids.size());
  for (const Id& id : ids) {
    calls.push_back(Extract(id));
  }
  return calls;
}

WaitingWatches::CallList WaitingWatches::TakeDue(Micros now) {
  CallList calls;
  while (!empty() && by_deadline_.begin()->first.first <= now) {
    calls.push_back(Extract(by_deadline_.begin()->first));
  }
  return calls;
}

WaitingWatches::CallList WaitingWatches::TakeCall(const ReturnAddress& address) {
  CallList calls;
  if (const auto found = by_call_.find(MakeCallId(address)); found != by_call_.end()) {
    calls.push_back(Extract(found->second));
  }
  return calls;
}

bool WaitingWatches::Has(const ReturnAddress& address) const {
  return by_call_.contains(MakeCallId(address));
}

WaitingWatches::CallList WaitingWatches::TakeAll() {
  return TakeDue(std::numeric_limits<Micros>::max());
}

}  // namespace cairn::engine
