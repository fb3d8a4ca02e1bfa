#pragma once
// Reads a file of bbolt (format.h) in which anything may be wrong. No byte of the file belongs to two
// elements, so the work is in proportion to its size. The reader holds one bit for each page, and the
// elements of the pages on one path. It reads no value unless it is asked to.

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
  std::string name = {};  ///< For messages.
  std::uint64_t bytes = 0;
  /// Fills the whole buffer from the offset on. It is asked only for bytes that the file has.
  std::function<Status(std::uint64_t offset, std::span<char> buffer)> read = {};
};
/// An input of bytes in memory.
[[nodiscard]] Input InputOf(std::string name, std::string bytes);

/// Some bytes of the file.
struct Extent {
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
};

struct Element {
  std::string key = {};
  Extent value = {};
  bool is_bucket = false;
};

/// What is wrong with the file is Integrity. The errors of the input are passed on.
class FileReader {
 public:
  /// An error ends the walk.
  using Visit = std::function<Status(const Element& element)>;

  explicit FileReader(Input input) : input_(std::move(input)) {}

  /// Reads the meta pages, and checks that the file has all its pages. It comes before a walk.
  [[nodiscard]] Status Open();
  /// Visits the buckets in the order of their names. It may be called once.
  [[nodiscard]] Status WalkRoot(const Visit& visit);
  /// Visits the elements of a bucket in the order of their keys. It may be called once for each bucket.
  [[nodiscard]] Status Walk(const Element& bucket, const Visit& visit);
  /// The bytes are valid until the next call of any function. They are all held in memory.
  [[nodiscard]] Result<std::string_view> View(Extent extent);

  /// "NAME is damaged: WHY. …"
  [[nodiscard]] Status Damaged(const std::string& why) const;
  [[nodiscard]] const Input& input() const { return input_; }
  [[nodiscard]] const Meta& meta() const { return meta_; }
  /// False: one meta page is damaged, so the other one may be that of the transaction before the last.
  [[nodiscard]] bool has_both_metas() const { return has_both_metas_; }
  /// Of the pages that walks have reached.
  [[nodiscard]] std::uint64_t walked_bytes() const { return walked_bytes_; }

 private:
  /// The state of the walk of one tree.
  struct Tree {
    const Visit& visit;
    std::string last_key = {};
    std::size_t depth = 0;
  };

  [[nodiscard]] Status Cut(const std::string& why) const;
  Status WalkPage(std::uint64_t id, Tree* tree);
  /// `node`: a page with those that it covers, or a leaf within a value.
  Status WalkNode(Extent node, Tree* tree);
  Status WalkLeaf(Extent node, std::string_view elements, Tree* tree);
  [[nodiscard]] Status DamagedAt(Extent node, const std::string& why) const;

  Input input_;
  Meta meta_;
  bool has_both_metas_ = false;
  std::vector<bool> reached_;  // by page
  std::uint64_t walked_bytes_ = 0;
  std::string window_;
  std::uint64_t window_at_ = 0;
};

}  // namespace cairn::bolt
