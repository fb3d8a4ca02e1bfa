#pragma once
// Writes a file of bbolt (format.h) from its first byte to its last, and holds one page of each level of a
// tree. The first pages name the root and count all pages. So the content is given twice: to a writer that
// only measures, and then to one that knows the result.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "formats/bolt/format.h"

namespace cairn::bolt {

class FileWriter {
 public:
  /// With a meta without pages, it measures. With the one that Finish has then returned, it writes.
  explicit FileWriter(const Meta& meta = {});

  /// Buckets come in the order of their names, and the elements of one in the order of their keys.
  void Add(std::string_view key, std::string_view value);
  /// Like Add, without the value. Requires: it measures.
  void AddBlank(std::string_view key, std::size_t value_bytes);
  /// The elements since the last bucket are those of this one.
  void EndBucket(std::string_view name);
  [[nodiscard]] Meta Finish();

  [[nodiscard]] bool measures() const { return meta_.pages == 0; }
  /// What was written and not yet taken. The caller may take any bytes from the front.
  [[nodiscard]] std::string& output() { return output_; }

 private:
  struct Item {
    std::string key = {};
    std::string value = {};       // empty if it measures
    std::size_t value_bytes = 0;  // in a leaf
    std::uint64_t child = 0;      // in a branch
    std::uint32_t flags = 0;
  };
  using Items = std::vector<Item>;

  void AddToLeaf(Item item);
  void EndLeaf();
  void AddToBranch(std::size_t level, Item item);
  /// Returns the item that leads to the page.
  Item WritePage(PageKind kind, const Items& items);
  /// Writes the rest of the tree, and returns its root.
  std::uint64_t EndTree();
  static std::size_t BytesOf(const Items& items);
  static void AppendNode(const std::string& head, PageKind kind, const Items& items,
                         std::string* to);
  void FillPage(std::size_t used);

  Meta meta_;
  std::uint64_t next_page_;
  Items leaf_;
  std::size_t leaf_bytes_ = kPageHeadBytes;
  std::vector<Items> branches_;  // from the leaves upwards
  Items buckets_;
  std::string output_;
};

}  // namespace cairn::bolt
