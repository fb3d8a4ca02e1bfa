#pragma once
// Writes a bbolt file (format.h) sequentially, holding one page per tree level. The meta pages come
// first but need the root and the page count, so the caller supplies the content twice: first to a
// writer that only measures, then to a writer that is given the measured Meta.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "formats/bolt/format.h"

namespace cairn::bolt {

class FileWriter {
 public:
  /// With the default Meta, the writer only measures. Pass the result of that Finish to write.
  explicit FileWriter(const Meta& meta = {});

  /// Adds an element. Elements must come in key order, and buckets in name order.
  void Add(std::string_view key, std::string_view value);
  /// Like Add, but takes only the size of the value. Requires: is_measuring().
  void AddSizeOnly(std::string_view key, std::size_t value_bytes);
  /// Makes a bucket of the elements that were added since the previous EndBucket.
  void EndBucket(std::string_view name);
  [[nodiscard]] Meta Finish();

  [[nodiscard]] bool is_measuring() const { return meta_.page_count == 0; }
  /// Returns the pending output. The caller may remove any number of bytes from its front.
  [[nodiscard]] std::string& output() { return output_; }

 private:
  struct Item {
    std::string key = {};
    std::string value = {};       // Empty while measuring.
    std::size_t value_bytes = 0;  // Leaf items only.
    std::uint64_t child = 0;      // Branch items only.
    std::uint32_t flags = 0;
  };
  using Items = std::vector<Item>;

  void AddToLeaf(Item item);
  void EndLeaf();
  void AddToBranch(std::size_t level, Item item);
  /// Returns the branch item that points to the page.
  Item WritePage(PageKind kind, const Items& items);
  /// Writes the rest of the tree, and returns its root.
  std::uint64_t EndTree();
  static std::size_t NodeBytes(const Items& items);
  static void AppendNode(const std::string& header, PageKind kind, const Items& items,
                         std::string* to);
  void PadPage(std::size_t used);

  Meta meta_;
  std::uint64_t next_page_;
  Items leaf_;
  std::size_t leaf_bytes_ = kPageHeaderBytes;
  std::vector<Items> branches_;  // One pending page per level, lowest first.
  Items buckets_;
  std::string output_;
};

}  // namespace cairn::bolt
