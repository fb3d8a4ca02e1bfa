#pragma once
// An interval tree of key ranges [from, to), on top of libstdc++'s red-black tree. An empty `to`
// means no upper bound. The tree holds views, so the keys must outlive their ranges.
//
// Adding or removing a range takes O(log n) key comparisons, as does a search that finds nothing.

#include <algorithm>
#include <cstddef>
#include <ext/pb_ds/assoc_container.hpp>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace cairn {

/// Searches return the ids in the order of the ranges' first keys.
template <typename Id>
class RangeTree {
 public:
  void Insert(std::string_view from, std::string_view to, Id id) {
    tree_.insert({Key(from, id), to});
  }
  void Erase(std::string_view from, Id id) { tree_.erase(Key(from, id)); }
  [[nodiscard]] std::size_t size() const { return tree_.size(); }

  /// Returns the ranges that overlap [first, last].
  [[nodiscard]] std::vector<Id> Overlapping(std::string_view first, std::string_view last) const {
    return Find([=](std::string_view from) {
      return from <= last ? std::optional(std::max(from, first)) : std::nullopt;
    });
  }
  /// Returns the ranges that contain any of the keys, which must be sorted.
  [[nodiscard]] std::vector<Id> ContainingAny(std::span<const std::string_view> keys) const {
    return Find([keys](std::string_view from) {
      const auto key = std::ranges::lower_bound(keys, from);
      return key != keys.end() ? std::optional(*key) : std::nullopt;
    });
  }
  /// Returns whether any range contains the key, in O(log n).
  [[nodiscard]] bool Contains(std::string_view key) const {
    for (Node node = tree_.node_begin(); node != tree_.node_end();) {
      if ((*node)->first.first <= key && IsBelow(key, (*node)->second)) {
        return true;
      }
      // If a range on the left ends after the key and misses it, all later ones start after it.
      node = EndsAfter(node.get_l_child(), key) ? node.get_l_child() : node.get_r_child();
    }
    return false;
  }

 private:
  /// Stores in each tree node the greatest range end of its subtree. The tree calls this policy for
  /// each node whose subtree has changed, children first.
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
  using Node = typename Tree::node_const_iterator;

  [[nodiscard]] static bool IsBelow(std::string_view key, std::string_view end) {
    return end.empty() || key < end;
  }
  [[nodiscard]] bool EndsAfter(Node subtree, std::string_view key) const {
    return subtree != tree_.node_end() && IsBelow(key, subtree.get_metadata());
  }

  /// `seek(from)` returns the first sought key at or after `from`, if there is one.
  template <typename Seek>
  [[nodiscard]] std::vector<Id> Find(const Seek& seek) const {
    std::vector<Id> found;
    if (const std::optional<std::string_view> first = seek({})) {
      Collect(tree_.node_begin(), *first, seek, &found);
    }
    return found;
  }

  /// No range of the subtree contains a sought key before `first`.
  template <typename Seek>
  void Collect(Node root, std::string_view first, const Seek& seek, std::vector<Id>* found) const {
    if (!EndsAfter(root, first)) {
      return;
    }
    Collect(root.get_l_child(), first, seek, found);
    if (const std::optional<std::string_view> next = seek((*root)->first.first)) {
      if (IsBelow(*next, (*root)->second)) {
        found->push_back((*root)->first.second);
      }
      Collect(root.get_r_child(), *next, seek, found);
    }
  }

  Tree tree_;
};

}  // namespace cairn
