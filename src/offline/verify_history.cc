#include "offline/verify_history.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "api/node_condition.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "core/chain/closing.h"
#include "core/chain/head.h"
#include "core/chain/recovery.h"
#include "core/checkpoint/contents.h"

namespace cairn::offline {
namespace {

constexpr std::uint64_t kTileEntries = std::uint64_t{1} << chain::kLevelBits;
constexpr std::size_t kHeadNameDigits = 20;  // A longer name is left by an interrupted write.
constexpr std::size_t kMaxHeadFileBytes = std::size_t{64} << 10;

}  // namespace

HistoryChecker::HistoryChecker(std::string path) : path_(std::move(path)) {
  for (std::size_t i = 0; i < levels_.size(); ++i) {
    const std::string name = path_ + "/" + std::to_string(i);
    const int file = ::open(name.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0 && errno != ENOENT) {
      problem_ = storage::SystemError("open", name, errno);
    }
    levels_[i].file = storage::FileDescriptor(file);
    const off_t bytes =
        levels_[i].file.valid() ? ::lseek(levels_[i].file.get(), 0, SEEK_END) : off_t{0};
    levels_[i].count = static_cast<std::uint64_t>(std::max<off_t>(bytes, 0)) / sizeof(Hash);
  }
  const auto names = storage::ListFiles(path_ + "/heads", "");
  problem_ = names.ok() ? problem_ : names.status();
  for (const std::string& name : names.ok() ? names.value() : std::vector<std::string>()) {
    if (name.size() == kHeadNameDigits) {
      saved_heads_[std::strtoull(name.c_str(), nullptr, 10)].path = path_ + "/heads/" + name;
    }
  }
}

const Hash* HistoryChecker::EntryAt(std::size_t level, std::uint64_t index) {
  Level& from = levels_.at(level);
  if (index >= from.count) {
    return nullptr;
  }
  if (index % kTileEntries == 0) {
    from.tile.resize(std::min(kTileEntries, from.count - index));
    const std::size_t bytes = from.tile.size() * sizeof(Hash);
    if (::pread(from.file.get(), from.tile.data(), bytes,
                static_cast<off_t>(index * sizeof(Hash))) != static_cast<ssize_t>(bytes)) {
      problem_ = storage::SystemError("read", path_ + "/" + std::to_string(level), errno);
      return nullptr;
    }
  }
  return &from.tile.at(index % kTileEntries);
}

Status HistoryChecker::Begin(const storage::BaseFile& base) {
  const std::shared_ptr<storage::CheckpointFile> file = base.get();
  if (file == nullptr) {
    return Status::Ok();
  }
  Result<chain::HistoryTree> tree = checkpoint::CheckHistory(file->reader());
  CAIRN_RETURN_IF_ERROR(tree.status());
  tree_ = std::move(tree).value();
  for (const BlockPtr& block : base.blocks()) {
    RecordSigners(*block);
  }
  const chain::SubtreeRootFn roots =
      chain::MakeSubtreeRootFn(checkpoint::MakeLevelReader(file->reader()));
  for (auto& [size, saved] : saved_heads_) {
    saved.root = size > 0 && size <= tree_.size() ? roots(0, size) : std::nullopt;
  }
  return checkpoint::ScanTiles(file->reader(), [this](const checkpoint::Tile& tile) {
    for (std::size_t i = 0; i < tile.hashes.size() && problem_.ok(); ++i) {
      CompareEntry(tile.level, tile.number * kTileEntries + i, tile.hashes[i]);
    }
    return problem_.ok();
  });
}

void HistoryChecker::Add(const Block& block) {
  if (!problem_.ok() || block.slot() != tree_.size()) {
    return;
  }
  RecordSigners(block);
  const std::vector<Hash> entries = tree_.Append(block.hash);
  if (const auto saved = saved_heads_.find(tree_.size()); saved != saved_heads_.end()) {
    saved->second.root = tree_.Root();
  }
  for (std::size_t level = 0; level < entries.size() && problem_.ok(); ++level) {
    CompareEntry(level, chain::LevelSize(level, tree_.size()) - 1, entries[level]);
  }
}

void HistoryChecker::CompareEntry(std::size_t level, std::uint64_t index, const Hash& expected) {
  const Hash* const entry = EntryAt(level, index);
  if (entry != nullptr && *entry != expected) {
    const Slot last = ((index + 1) << (level * chain::kLevelBits)) - 1;
    problem_ =
        Status::Integrity("the history for proofs in " + path_ + "/" + std::to_string(level) +
                          " differs from the chain at block " + std::to_string(last) +
                          ". Remove the directory's numbered files and start the node, "
                          "which rebuilds them from the chain.");
  }
}

void HistoryChecker::RecordSigners(const Block& block) {
  for (const Request& request : block.requests) {
    if (!IsIdentifyRequest(request)) {
      continue;
    }
    const auto list = SignersAfter(signer_lists_.empty() ? SignerList() : signer_lists_.back(),
                                   block.slot(), request.value);
    if (list.ok()) {
      origin_ = signer_lists_.empty() ? chain::MakeOrigin(block.hash) : origin_;
      signer_lists_.push_back(list.value());
      keys_.Add(origin_, list.value());
      closing_slot_ = chain::FindSkipTarget(block) ? block.slot() : closing_slot_;
    }
  }
}

std::optional<std::string> HistoryChecker::DescribeUnvouchedKeys() const {
  if (signer_lists_.empty()) {
    return std::nullopt;
  }
  // The keys in a closing block need no head, because verifiers accept that block explicitly.
  const Slot vouched_size =
      std::max(closing_slot_ + 1, saved_heads_.empty() ? 0 : saved_heads_.rbegin()->first);
  const auto next_list =
      std::ranges::lower_bound(signer_lists_, vouched_size, {}, &SignerList::last_slot);
  const SignerList& vouched =
      next_list == signer_lists_.begin() ? *next_list : *std::prev(next_list);
  std::vector<NodeId> changed;
  for (const auto& [node, signer] : signer_lists_.back().signers) {
    const auto before = vouched.signers.find(node);
    if (before != vouched.signers.end() && before->second.key != signer.key) {
      changed.push_back(node);
    }
  }
  if (!chain::IsRecovery(changed.size(), vouched.signers.size())) {
    return std::nullopt;
  }
  return std::string(api::kNoProofsPrefix) + "no head in " + path_ +
         "/heads vouches for the present keys of " + text::NodesText(changed) +
         ". Start the cluster; if `cairn status` says so, too, run `cairn key recover`";
}

Status HistoryChecker::CheckHead(std::uint64_t size, const std::string& bytes) const {
  const Result<chain::CheckedHead> checked = keys_.Check(bytes);
  const std::optional<Hash>& root = saved_heads_.at(size).root;
  if (!checked.ok() || !root) {
    // A node that has lost its blocks keeps its heads while it fetches the chain again.
    return checked.status();
  }
  if (checked->head != chain::Head{origin_, size, *root}) {
    return Status::Integrity("it is not the head of the first " + std::to_string(size) + " blocks");
  }
  if (checked->note != bytes) {
    return Status::Integrity("one of its signatures matches no key in the chain");
  }
  return checked->IsSignedByAnyOf(signer_lists_) ? Status::Ok()
                                                 : Status::Integrity("no majority has signed it");
}

Status HistoryChecker::Finish() const {
  if (!problem_.ok()) {
    return problem_;
  }
  for (const auto& [size, saved] : saved_heads_) {
    const Result<std::string> bytes = storage::ReadSmallFile(saved.path, kMaxHeadFileBytes);
    CAIRN_RETURN_IF_ERROR(bytes.status());
    if (const Status checked = CheckHead(size, bytes.value()); !checked.ok()) {
      return Status::Integrity("the signed head " + saved.path + " is damaged: " +
                               checked.message() + ". Start the node, which repairs it.");
    }
  }
  return Status::Ok();
}

}  // namespace cairn::offline
