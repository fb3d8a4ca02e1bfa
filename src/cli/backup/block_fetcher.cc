#include "cli/backup/block_fetcher.h"

#include <memory>
#include <utility>

#include "base/common/return_if_error.h"
#include "formats/backup/frame_contents.h"

namespace cairn::cli {

BlockFetcher::BlockFetcher(client::Client* client, std::function<Micros()> now,
                           std::vector<NodeId> nodes, const backup::StartFrame& start, Slot base,
                           std::uint64_t id)
    : parent_(base == 0 ? std::optional(start.parent) : std::nullopt),
      items_(client, std::move(now), std::move(nodes),
             {.first = base == 0 ? start.first : base + 1, .last = start.last, .backup = id},
             std::bind_front(&BlockFetcher::ValidateBlock, this)) {}

Result<const Block*> BlockFetcher::Next() {
  const Status status = items_.Next().status();
  return status.ok() ? Result<const Block*>(block_.get()) : status;
}

Status BlockFetcher::ValidateBlock(Slot slot, std::string_view encoded) {
  Result<BlockPtr> block =
      backup::ReadBlock(encoded, std::const_pointer_cast<Block>(std::exchange(block_, nullptr)));
  CAIRN_RETURN_IF_ERROR(block.status());
  block_ = std::move(block).value();
  if (block_->slot() != slot || (parent_ && block_->header.parent != *parent_)) {
    return Status::Integrity("its block does not link to the previous one");
  }
  parent_ = block_->hash;
  return Status::Ok();
}

}  // namespace cairn::cli
