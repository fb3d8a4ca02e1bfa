#pragma once
// Carries out the steps by which a checkpoint file comes from peers onto the disk (replica::FileStep).

#include <memory>
#include <string>
#include <utility>

#include "replica/effects.h"
#include "storage/checkpoints/new_checkpoint.h"

namespace cairn::node {

class PartStore {
 public:
  /// `directory` is the data directory.
  explicit PartStore(std::string directory) : directory_(std::move(directory)) {}

  /// Takes any step but kMend, and may take long. After kFinish it returns the block at the file's slot,
  /// otherwise null. An error drops the file, whose further steps then do nothing.
  Result<BlockPtr> Do(const replica::FileStep& step,
                      const storage::CheckpointProgress& goes_on = {});
  /// The file that the last step has finished, once; otherwise null.
  [[nodiscard]] std::shared_ptr<storage::CheckpointFile> TakeFinished() {
    return std::move(finished_);
  }

 private:
  std::string directory_;
  std::unique_ptr<storage::NewCheckpoint> file_;
  std::shared_ptr<storage::CheckpointFile> finished_;
};

}  // namespace cairn::node
