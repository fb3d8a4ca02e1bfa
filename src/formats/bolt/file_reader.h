#pragma once
// Reads an untrusted bbolt file (format.h). It rejects overlapping elements, so the work is linear
// in the file's size. It holds one bit per page and the elements of the pages on one path of the
// tree, and reads values only on request.

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "formats/bolt/format.h"

namespace cairn::bolt {

struct Input {
  std::string name = {};  ///< Used in error messages.
  std::uint64_t bytes = 0;
  /// Fills the whole buffer from `offset`. Never called for bytes beyond the end of the file.
  std::function<Status(std::uint64_t offset, std::span<char> buffer)> read = {};
};
[[nodiscard]] Input MemoryInput(std::string name, std::string bytes);

/// A byte range of the file.
struct Extent {
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
};

struct Element {
  std::string key = {};
  Extent value = {};
  bool is_bucket = false;
};

/// Methods return kIntegrity if the file is damaged, and propagate the input's errors.
class FileReader {
 public:
  /// Returning an error ends the walk.
  using Visitor = std::function<Status(const Element& element)>;

  explicit FileReader(Input input) : input_(std::move(input)) {}

  /// Reads the meta pages and checks that the file is not truncated. Call this before any walk.
  [[nodiscard]] Status Open();
  /// Visits the buckets in name order. May be called only once.
  [[nodiscard]] Status WalkRoot(const Visitor& visit);
  /// Visits a bucket's elements in key order. May be called once per bucket.
  [[nodiscard]] Status Walk(const Element& bucket, const Visitor& visit);
  /// Loads the whole extent into memory. The view is valid until the next call of any method.
  [[nodiscard]] Result<std::string_view> View(Extent extent);

  /// Returns kIntegrity with the message "NAME is damaged: WHY" and advice.
  [[nodiscard]] Status DamagedError(const std::string& why) const;
  [[nodiscard]] const Input& input() const { return input_; }
  [[nodiscard]] const Meta& meta() const { return meta_; }
  /// Returns false if a meta page is damaged. meta() may then be one transaction out of date.
  [[nodiscard]] bool has_both_metas() const { return has_both_metas_; }
  /// Returns the total size of the pages that walks have visited.
  [[nodiscard]] std::uint64_t walked_bytes() const { return walked_bytes_; }

 private:
  struct WalkState {
    const Visitor& visit;
    std::string last_key = {};
    std::size_t depth = 0;
  };

  [[nodiscard]] Status TruncatedError(const std::string& why) const;
  Status WalkPage(std::uint64_t id, WalkState* tree);
  /// `node` is a page with its overflow pages, or the leaf of an inline bucket.
  Status WalkNode(Extent node, WalkState* tree);
  Status WalkLeaf(Extent node, std::string_view elements, WalkState* tree);
  [[nodiscard]] Status DamagedPageError(Extent node, const std::string& why) const;

  Input input_;
  Meta meta_;
  bool has_both_metas_ = false;
  std::vector<bool> visited_;  // Indexed by page id.
  std::uint64_t walked_bytes_ = 0;
  std::string window_;
  std::uint64_t window_offset_ = 0;
};

}  // namespace cairn::bolt
