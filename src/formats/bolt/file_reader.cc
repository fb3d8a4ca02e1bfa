#include "formats/bolt/file_reader.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"

namespace cairn::bolt {
namespace {

/// Allows 1 TiB with 4 KiB pages, which takes 32 MiB for visited_.
constexpr std::uint64_t kMaxPages = std::uint64_t{1} << 28;
/// Branch pages in etcd have dozens of children, so real trees have five or six levels.
constexpr std::size_t kMaxTreeDepth = 20;
/// bbolt's own limit.
constexpr std::uint32_t kMaxElementKeyBytes = 32 * 1024;
constexpr std::uint64_t kWindowBytes = 8 * 1024;
constexpr char kDamageAdvice[] = ". Copy it again, or save a new one with `etcdctl snapshot save`.";

}  // namespace

Input MemoryInput(std::string name, std::string bytes) {
  const auto data = std::make_shared<const std::string>(std::move(bytes));
  return {std::move(name), data->size(), [data](std::uint64_t offset, std::span<char> buffer) {
            CAIRN_CHECK(data->copy(buffer.data(), buffer.size(), offset) == buffer.size(),
                        "nothing is read beyond the end of a file");
            return Status::Ok();
          }};
}

Status FileReader::DamagedError(const std::string& why) const {
  return Status::Integrity(input_.name + " is damaged: " + why + kDamageAdvice);
}

Status FileReader::DamagedPageError(Extent node, const std::string& why) const {
  return DamagedError("page " + std::to_string(node.offset / meta_.page_bytes) + " " + why);
}

Status FileReader::TruncatedError(const std::string& why) const {
  return Status::Integrity(input_.name + " is cut off: it has " + std::to_string(input_.bytes) +
                           " bytes, " + why + kDamageAdvice);
}

Result<std::string_view> FileReader::View(Extent extent) {
  if (extent.offset > input_.bytes || extent.bytes > input_.bytes - extent.offset) {
    return TruncatedError("and more are needed");
  }
  if (extent.offset < window_offset_ ||
      extent.offset + extent.bytes > window_offset_ + window_.size()) {
    window_offset_ = extent.offset;
    window_.resize(std::min(std::max(extent.bytes, kWindowBytes), input_.bytes - extent.offset));
    if (Status read = input_.read(window_offset_, window_); !read.ok()) {
      window_.clear();
      return read;
    }
  }
  return std::string_view(window_).substr(extent.offset - window_offset_, extent.bytes);
}

Status FileReader::Open() {
  const Result<std::string_view> start =
      View({0, std::min<std::uint64_t>(input_.bytes, kMaxPageBytes + kMetaBytes)});
  CAIRN_RETURN_IF_ERROR(start.status());
  const std::optional<Meta> first = DecodeMeta(start.value());
  std::optional<Meta> second;
  // If the first meta page is damaged, the page size is unknown, so try every size.
  for (std::uint32_t at = kMinPageBytes; at < start->size() && !second; at *= 2) {
    second = !first || first->page_bytes == at ? DecodeMeta(start->substr(at)) : std::nullopt;
    second = second && second->page_bytes == at ? second : std::nullopt;
  }
  if (!first && !second) {
    return input_.bytes < kMetaBytes ? TruncatedError("less than its first page")
                                     : DamagedError("neither of its two meta pages is valid");
  }
  has_both_metas_ = first && second;
  meta_ = first && (!second || first->txid >= second->txid) ? *first : *second;
  if (meta_.page_count > kMaxPages) {
    return DamagedError("it counts " + std::to_string(meta_.page_count) +
                        " pages, and the limit is " + std::to_string(kMaxPages));
  }
  if (meta_.bytes() > input_.bytes) {
    return TruncatedError("and its pages alone take " + std::to_string(meta_.bytes()));
  }
  visited_.assign(meta_.page_count, false);
  return Status::Ok();
}

Status FileReader::WalkRoot(const Visitor& visit) {
  WalkState tree{visit};
  return WalkPage(meta_.root, &tree);
}

Status FileReader::Walk(const Element& bucket, const Visitor& visit) {
  const Extent value = bucket.value;
  if (!bucket.is_bucket || value.bytes < kBucketHeaderBytes) {
    return DamagedPageError(value, "has something else in the place of a bucket");
  }
  const Result<std::string_view> header = View({value.offset, kBucketHeaderBytes});
  CAIRN_RETURN_IF_ERROR(header.status());
  const std::uint64_t root = Reader(header.value()).U64();
  WalkState tree{visit};
  return root != 0 ? WalkPage(root, &tree)
                   : WalkNode({value.offset + kBucketHeaderBytes, value.bytes - kBucketHeaderBytes},
                              &tree);
}

Status FileReader::WalkPage(std::uint64_t id, WalkState* tree) {
  if (id < 2 || id >= meta_.page_count) {
    return DamagedError("a tree leads to page " + std::to_string(id) + ", outside of its " +
                        std::to_string(meta_.page_count) + " pages or among its meta pages");
  }
  Extent node{id * meta_.page_bytes, kPageHeaderBytes};
  const Result<std::string_view> header = View(node);
  CAIRN_RETURN_IF_ERROR(header.status());
  Reader r(header.value());
  const std::uint64_t stored_id = r.U64();
  r.U32();
  const std::uint64_t count = std::uint64_t{r.U32()} + 1;
  if (count > meta_.page_count - id) {
    return DamagedPageError(node, "goes on outside of the file");
  }
  for (std::uint64_t page = id; page < id + count; ++page) {
    if (visited_[page]) {
      return DamagedError("page " + std::to_string(page) +
                          " is reached twice, so pages overlap or point in a circle");
    }
    visited_[page] = true;
  }
  if (stored_id != id) {
    return DamagedPageError(node, "has the number of another page");
  }
  node.bytes = count * meta_.page_bytes;
  walked_bytes_ += node.bytes;
  return WalkNode(node, tree);
}

Status FileReader::WalkNode(Extent node, WalkState* tree) {
  Result<std::string_view> bytes = node.bytes < kPageHeaderBytes
                                       ? DamagedPageError(node, "has a bucket that is too short")
                                       : View({node.offset, kPageHeaderBytes});
  CAIRN_RETURN_IF_ERROR(bytes.status());
  Reader header(bytes.value());
  header.U64();
  const auto kind = static_cast<PageKind>(header.U16());
  const std::uint64_t count = header.U16();
  if (kind != PageKind::kLeaf && (kind != PageKind::kBranch || count == 0)) {
    return DamagedPageError(node, "is neither a leaf nor a branch with children");
  }
  bytes = count * kElementBytes > node.bytes - kPageHeaderBytes
              ? DamagedPageError(node, "counts more elements than it has room for")
              : View({node.offset + kPageHeaderBytes, count * kElementBytes});
  CAIRN_RETURN_IF_ERROR(bytes.status());
  const std::string elements(bytes.value());
  if (kind == PageKind::kLeaf) {
    return WalkLeaf(node, elements, tree);
  }
  if (++tree->depth == kMaxTreeDepth) {
    return DamagedPageError(
        node, "is in a tree of more than " + std::to_string(kMaxTreeDepth) + " levels");
  }
  Status status;
  for (Reader r(elements); status.ok() && r.left() > 0;) {
    r.U64();  // Skips the child's key, which only searches need.
    status = WalkPage(r.U64(), tree);
  }
  --tree->depth;
  return status;
}

Status FileReader::WalkLeaf(Extent node, std::string_view elements, WalkState* tree) {
  std::uint64_t used = kPageHeaderBytes + elements.size();
  Element element;
  Reader r(elements);
  for (std::uint64_t element_offset = kPageHeaderBytes; r.left() > 0;
       element_offset += kElementBytes) {
    element.is_bucket = (r.U32() & kBucketFlag) != 0;
    const std::uint64_t at = element_offset + r.U32();
    const std::uint32_t key_bytes = r.U32();
    element.value = {node.offset + at + key_bytes, r.U32()};
    const std::uint64_t end = at + key_bytes + element.value.bytes;
    if (at < used || end > node.bytes || key_bytes > kMaxElementKeyBytes) {
      return DamagedPageError(node, "has elements that overlap or lie outside of it");
    }
    used = end;
    const Result<std::string_view> key = View({node.offset + at, key_bytes});
    CAIRN_RETURN_IF_ERROR(key.status());
    if (key.value() <= tree->last_key) {
      return DamagedPageError(node, "has keys that are out of order");
    }
    element.key = tree->last_key = key.value();
    CAIRN_RETURN_IF_ERROR(tree->visit(element));
  }
  return Status::Ok();
}

}  // namespace cairn::bolt
