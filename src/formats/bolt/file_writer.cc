#include "formats/bolt/file_writer.h"

#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"

namespace cairn::bolt {
namespace {

constexpr std::uint64_t kFreeListPage = 2;
/// A leaf spans several pages, so that the padding of its last page wastes little.
constexpr std::size_t kPagesPerLeaf = 8;
/// etcd's keys have at most 18 bytes.
constexpr std::size_t kMaxBranchElementBytes = kElementBytes + 20;

}  // namespace

FileWriter::FileWriter(const Meta& meta) : meta_(meta), next_page_(kFreeListPage + 1) {
  meta_.free_list = kFreeListPage;
  meta_.txid = 2;
  if (is_measuring()) {
    return;
  }
  Meta older = meta_;
  --older.txid;
  for (const std::string& page : {EncodeMeta(0, meta_), EncodeMeta(1, older),
                                  EncodePageHeader(kFreeListPage, PageKind::kFreeList, 0, 0)}) {
    output_ += page;
    PadPage(page.size());
  }
}

void FileWriter::PadPage(std::size_t used) {
  output_.append((meta_.page_bytes - used % meta_.page_bytes) % meta_.page_bytes, '\0');
}

void FileWriter::Add(std::string_view key, std::string_view value) {
  AddToLeaf({std::string(key), std::string(is_measuring() ? "" : value), value.size()});
}

void FileWriter::AddSizeOnly(std::string_view key, std::size_t value_bytes) {
  CAIRN_CHECK(is_measuring(), "a file has all its values");
  AddToLeaf({std::string(key), {}, value_bytes});
}

void FileWriter::AddToLeaf(Item item) {
  const std::size_t bytes = kElementBytes + item.key.size() + item.value_bytes;
  if (!leaf_.empty() && leaf_bytes_ + bytes > kPagesPerLeaf * meta_.page_bytes) {
    EndLeaf();
  }
  leaf_.push_back(std::move(item));
  leaf_bytes_ += bytes;
}

void FileWriter::EndLeaf() {
  AddToBranch(0, WritePage(PageKind::kLeaf, std::exchange(leaf_, {})));
  leaf_bytes_ = kPageHeaderBytes;
}

void FileWriter::AddToBranch(std::size_t level, Item item) {
  if (level == branches_.size()) {
    branches_.emplace_back();
  }
  Items& items = branches_[level];
  items.push_back(std::move(item));
  // Keep two children for the next page, because bbolt panics when it rebalances an only child.
  if (items.size() > (meta_.page_bytes - kPageHeaderBytes) / kMaxBranchElementBytes) {
    Items full = std::exchange(items, Items(items.end() - 2, items.end()));
    full.resize(full.size() - 2);
    AddToBranch(level + 1, WritePage(PageKind::kBranch, full));
  }
}

std::size_t FileWriter::NodeBytes(const Items& items) {
  std::size_t bytes = kPageHeaderBytes;
  for (const Item& item : items) {
    bytes += kElementBytes + item.key.size() + item.value_bytes;
  }
  return bytes;
}

void FileWriter::AppendNode(const std::string& header, PageKind kind, const Items& items,
                            std::string* to) {
  Writer w;
  std::size_t offset = items.size() * kElementBytes;
  for (const Item& item : items) {
    const auto key_bytes = static_cast<std::uint32_t>(item.key.size());
    if (kind == PageKind::kLeaf) {
      w.U32(item.flags).U32(static_cast<std::uint32_t>(offset)).U32(key_bytes);
      w.U32(static_cast<std::uint32_t>(item.value_bytes));
    } else {
      w.U32(static_cast<std::uint32_t>(offset)).U32(key_bytes).U64(item.child);
    }
    offset = offset + key_bytes + item.value_bytes - kElementBytes;
  }
  to->append(header).append(w.bytes());
  for (const Item& item : items) {
    to->append(item.key).append(item.value);
  }
}

FileWriter::Item FileWriter::WritePage(PageKind kind, const Items& items) {
  const std::size_t bytes = NodeBytes(items);
  const std::uint64_t id = next_page_;
  const std::uint64_t overflow = (bytes - 1) / meta_.page_bytes;
  next_page_ += 1 + overflow;
  if (!is_measuring()) {
    AppendNode(EncodePageHeader(id, kind, items.size(), overflow), kind, items, &output_);
    PadPage(bytes);
  }
  return {.key = items.empty() ? std::string() : items.front().key, .child = id};
}

std::uint64_t FileWriter::EndTree() {
  EndLeaf();
  for (std::size_t level = 0; branches_[level].size() > 1; ++level) {
    AddToBranch(level + 1, WritePage(PageKind::kBranch, branches_[level]));
  }
  return std::exchange(branches_, {}).back().front().child;
}

void FileWriter::EndBucket(std::string_view name) {
  Item bucket{.key = std::string(name), .value_bytes = kBucketHeaderBytes, .flags = kBucketFlag};
  // Like bbolt, store a small bucket inline in its value.
  const bool is_small = branches_.empty() && leaf_bytes_ <= meta_.page_bytes / 4;
  bucket.value = Writer().U64(is_small ? 0 : EndTree()).U64(0).Take();
  if (is_small) {
    bucket.value_bytes += std::exchange(leaf_bytes_, kPageHeaderBytes);
    AppendNode(EncodePageHeader(0, PageKind::kLeaf, leaf_.size(), 0), PageKind::kLeaf, leaf_,
               &bucket.value);
    leaf_.clear();
  }
  buckets_.push_back(std::move(bucket));
}

Meta FileWriter::Finish() {
  for (Item& bucket : std::exchange(buckets_, {})) {
    AddToLeaf(std::move(bucket));
  }
  Meta result = meta_;
  result.root = EndTree();
  result.page_count = next_page_;
  CAIRN_CHECK(is_measuring() || result == meta_, "a file has the content that was measured");
  return result;
}

}  // namespace cairn::bolt
