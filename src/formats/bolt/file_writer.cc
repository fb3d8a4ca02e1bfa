#include "formats/bolt/file_writer.h"

#include <utility>

#include "base/common/check.h"
#include "base/common/coding.h"

namespace cairn::bolt {
namespace {

constexpr std::uint64_t kFreeListPage = 2;
/// A leaf spans several pages, so that the padding of its last page wastes little.
constexpr std::size_t kPagesOfALeaf = 8;
/// etcd's keys have at most 18 bytes.
constexpr std::size_t kBranchElementRoom = kElementBytes + 20;

}  // namespace

FileWriter::FileWriter(const Meta& meta) : meta_(meta), next_page_(kFreeListPage + 1) {
  meta_.free_list = kFreeListPage;
  meta_.transaction = 2;
  if (measures()) {
    return;
  }
  Meta older = meta_;
  --older.transaction;
  for (const std::string& page : {EncodeMeta(0, meta_), EncodeMeta(1, older),
                                  PageHead(kFreeListPage, PageKind::kFreeList, 0, 0)}) {
    output_ += page;
    FillPage(page.size());
  }
}

void FileWriter::FillPage(std::size_t used) {
  output_.append((meta_.page_bytes - used % meta_.page_bytes) % meta_.page_bytes, '\0');
}

void FileWriter::Add(std::string_view key, std::string_view value) {
  AddToLeaf({std::string(key), std::string(measures() ? "" : value), value.size()});
}

void FileWriter::AddBlank(std::string_view key, std::size_t value_bytes) {
  CAIRN_CHECK(measures(), "a file has all its values");
  AddToLeaf({std::string(key), {}, value_bytes});
}

void FileWriter::AddToLeaf(Item item) {
  const std::size_t bytes = kElementBytes + item.key.size() + item.value_bytes;
  if (!leaf_.empty() && leaf_bytes_ + bytes > kPagesOfALeaf * meta_.page_bytes) {
    EndLeaf();
  }
  leaf_.push_back(std::move(item));
  leaf_bytes_ += bytes;
}

void FileWriter::EndLeaf() {
  AddToBranch(0, WritePage(PageKind::kLeaf, std::exchange(leaf_, {})));
  leaf_bytes_ = kPageHeadBytes;
}

void FileWriter::AddToBranch(std::size_t level, Item item) {
  if (level == branches_.size()) {
    branches_.emplace_back();
  }
  Items& items = branches_[level];
  items.push_back(std::move(item));
  // Keep two children for the next page, because bbolt panics when it rebalances an only child.
  if (items.size() > (meta_.page_bytes - kPageHeadBytes) / kBranchElementRoom) {
    Items full = std::exchange(items, Items(items.end() - 2, items.end()));
    full.resize(full.size() - 2);
    AddToBranch(level + 1, WritePage(PageKind::kBranch, full));
  }
}

std::size_t FileWriter::BytesOf(const Items& items) {
  std::size_t bytes = kPageHeadBytes;
  for (const Item& item : items) {
    bytes += kElementBytes + item.key.size() + item.value_bytes;
  }
  return bytes;
}

void FileWriter::AppendNode(const std::string& head, PageKind kind, const Items& items,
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
  to->append(head).append(w.bytes());
  for (const Item& item : items) {
    to->append(item.key).append(item.value);
  }
}

FileWriter::Item FileWriter::WritePage(PageKind kind, const Items& items) {
  const std::size_t bytes = BytesOf(items);
  const std::uint64_t id = next_page_;
  const std::uint64_t further = (bytes - 1) / meta_.page_bytes;
  next_page_ += 1 + further;
  if (!measures()) {
    AppendNode(PageHead(id, kind, items.size(), further), kind, items, &output_);
    FillPage(bytes);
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
  Item bucket{.key = std::string(name), .value_bytes = kBucketHeadBytes, .flags = kBucketFlag};
  // Like bbolt, store a small bucket inline in its value.
  const bool is_small = branches_.empty() && leaf_bytes_ <= meta_.page_bytes / 4;
  bucket.value = Writer().U64(is_small ? 0 : EndTree()).U64(0).Take();
  if (is_small) {
    bucket.value_bytes += std::exchange(leaf_bytes_, kPageHeadBytes);
    AppendNode(PageHead(0, PageKind::kLeaf, leaf_.size(), 0), PageKind::kLeaf, leaf_,
               &bucket.value);
    leaf_.clear();
  }
  buckets_.push_back(std::move(bucket));
}

Meta FileWriter::Finish() {
  for (Item& bucket : std::exchange(buckets_, {})) {
    AddToLeaf(std::move(bucket));
  }
  Meta made = meta_;
  made.root = EndTree();
  made.pages = next_page_;
  CAIRN_CHECK(measures() || made == meta_, "a file has the content that was measured");
  return made;
}

}  // namespace cairn::bolt
