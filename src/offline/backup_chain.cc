#include "offline/backup_chain.h"

#include <fmt/format.h>

#include <utility>
#include <variant>

#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "offline/new_directories.h"
#include "storage/history/history_store.h"

namespace cairn::offline {
namespace {

std::string ClusterText(const chain::GenesisParameters& cluster) {
  return fmt::format("the cluster {} with max_sessions = {}", text::Quote(cluster.name),
                     cluster.max_sessions);
}

}  // namespace

BackupChain::BackupChain(BackupFiles files, chain::TrustAnchors trusted,
                         const chain::GenesisParameters& cluster, backup::SeriesOptions options)
    : files_(std::move(files)),
      trusted_(std::move(trusted)),
      options_(std::move(options)),
      cluster_(cluster) {}

Result<OldChain::Base> BackupChain::Open(const std::string& directory, const Progress& progress) {
  options_.store = [this, directory, progress](
                       const checkpoint::IndexPtr& index,
                       const backup::PartReader& part) -> Result<checkpoint::FileReader> {
    Result<Base> file = StoreCheckpoint(directory, index, [&](std::size_t number) {
      progress(index->PartOffset(number), index->file_bytes());
      return part(number);
    });
    CAIRN_RETURN_IF_ERROR(file.status());
    base_ = std::move(file).value();
    return base_->reader();
  };
  reader_.emplace(std::move(files_.sources), trusted_, options_);
  // The first item is always block 0 or the base.
  const Result<backup::Item> item = reader_->Next();
  CAIRN_RETURN_IF_ERROR(item.status());
  const BlockPtr& first = base_ == nullptr ? std::get<BlockPtr>(item.value())
                                           : std::get<backup::Base>(item.value()).blocks.front();
  const Result<chain::GenesisParameters> backup_cluster = chain::ReadGenesis(*first);
  CAIRN_RETURN_IF_ERROR(backup_cluster.status());
  if (backup_cluster->name == cluster_.name &&
      backup_cluster->max_sessions == cluster_.max_sessions) {
    genesis_ = first;
    return base_;
  }
  return Status::Integrity(
      fmt::format("the backup belongs to another cluster: it holds {}, and the cluster file "
                  "describes {}. Name the "
                  "file of that cluster with --config. Nodes, addresses and keys in it may be new.",
                  ClusterText(backup_cluster.value()), ClusterText(cluster_)));
}

Result<BlockPtr> BackupChain::NextBlock() {
  for (;;) {
    Result<backup::Item> item = reader_->Next();
    CAIRN_RETURN_IF_ERROR(item.status());
    if (const auto* head = std::get_if<backup::KeptHead>(&item.value())) {
      heads_.push_back(*head);
      continue;
    }
    const auto* block = std::get_if<BlockPtr>(&item.value());
    return block == nullptr ? BlockPtr() : *block;
  }
}

Result<std::vector<BlockPtr>> BackupChain::Next() {
  std::vector<BlockPtr> blocks;
  for (std::size_t bytes = 0; blocks.size() < kMaxBatchBlocks && bytes < kMaxBatchBytes;) {
    Result<BlockPtr> block = NextBlock();
    CAIRN_RETURN_IF_ERROR(block.status());
    if (block.value() == nullptr) {
      break;
    }
    bytes += blocks.emplace_back(std::move(block).value())->encoded.size();
  }
  return blocks;
}

Status BackupChain::CopyHeads(const std::string& directory, Slot tip) const {
  for (const backup::KeptHead& head : heads_) {
    if (head.size <= tip + 1) {
      CAIRN_RETURN_IF_ERROR(storage::PutHead(directory, head.size, head.note));
    }
  }
  return Status::Ok();
}

}  // namespace cairn::offline
