#include "node/checkpoints/part_store.h"

#include "checkpoint/contents.h"

namespace cairn::node {

Result<BlockPtr> PartStore::Do(const replica::FileStep& step,
                               const storage::CheckpointProgress& goes_on) {
  using Kind = replica::FileStep::Kind;
  CAIRN_CHECK(step.kind != Kind::kMend, "a whole file is mended where it is open");
  // The file goes back into file_ only if this step succeeds and further ones follow.
  std::unique_ptr<storage::NewCheckpoint> file = std::move(file_);
  if (step.kind == Kind::kBegin) {
    file.reset();  // It may have the same name.
    auto begun = storage::NewCheckpoint::Begin(directory_, step.index);
    if (!begun.ok()) {
      return begun.status();
    }
    file_ = std::move(begun).value();
  } else if (step.kind == Kind::kPart && file != nullptr) {
    if (Status put = file->Put(step.part, step.bytes); !put.ok()) {
      return put;
    }
    file_ = std::move(file);
  } else if (step.kind == Kind::kFinish && file != nullptr) {
    const auto whole = file->Finish(goes_on);
    if (!whole.ok()) {
      return whole.status();
    }
    Result<BlockPtr> block = checkpoint::ReadBlock(whole.value()->reader(), step.index->slot());
    finished_ = block.ok() ? whole.value() : nullptr;
    return block;
  }
  return BlockPtr();
}

}  // namespace cairn::node
