#include "node/start/replay.h"

#include <algorithm>
#include <utility>

#include "base/common/return_if_error.h"
#include "core/chain/block_format.h"
#include "storage/ledger/block_stream.h"

namespace cairn::start {
namespace {

Status BrokenChainError(const ReplayContext& context, Slot slot, const std::string& reason) {
  return Status::Integrity("the chain in " + context.ledger_path + " is broken at slot " +
                           std::to_string(slot) + ": " + reason);
}

Result<BlockPtr> ReadApplied(const ReplayContext& context) {
  const Slot applied = context.machine->applied();
  auto block = context.ledger->Read(applied);
  if (block.ok() && applied > 0 && block.value()->hash != context.machine->applied_hash()) {
    return BrokenChainError(
        context, applied,
        "the state has applied another block there, " + context.machine->applied_hash().Hex());
  }
  return block;
}

Status ReplayFrom(BlockPtr last, const ReplayContext& context, replica::RecoveredState* recovered,
                  const std::function<void(Slot done, Slot total)>& progress) {
  const replica::LedgerHead& head = recovered->head;
  storage::BlockStream stream(context.ledger, last->slot() + 1, head.tip);
  std::vector<BlockPtr> used;
  while (last->slot() < head.tip) {
    auto blocks = stream.Next(std::move(used));
    CAIRN_RETURN_IF_ERROR(blocks.status());
    for (const BlockPtr& block : blocks.value()) {
      if (const Status link = chain::VerifyLink(*last, *block); !link.ok()) {
        return BrokenChainError(context, block->slot(), link.message());
      }
      if (block->slot() <= head.decided) {
        context.machine->Apply(*block);
      }
      if (block->slot() >= head.decided) {
        recovered->blocks.push_back(block);
      }
      last = block;
    }
    used = std::move(blocks).value();
    progress(last->slot(), head.tip);
  }
  return Status::Ok();
}

}  // namespace

Status Replay(const ReplayContext& context, replica::RecoveredState* recovered,
              const std::function<void(Slot done, Slot total)>& progress) {
  replica::LedgerHead& head = recovered->head;
  head = context.ledger->head();
  head.decided = std::max(head.decided, context.machine->applied());
  auto applied = ReadApplied(context);
  CAIRN_RETURN_IF_ERROR(applied.status());
  if (head.decided == applied.value()->slot()) {
    recovered->blocks.push_back(applied.value());
    return ReplayFrom(std::move(applied).value(), context, recovered, progress);
  }
  context.state->SetRebuilding(true);
  Status status = ReplayFrom(std::move(applied).value(), context, recovered, progress);
  context.state->SetRebuilding(false);
  return status;
}

}  // namespace cairn::start
