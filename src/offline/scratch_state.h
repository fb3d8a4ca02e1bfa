#pragma once
// A temporary on-disk state for the replays of `cairn verify` and the rows of `cairn import`. It
// needs no more memory than a node's state, and has its own directory in $TMPDIR or /var/tmp.

#include <cstdint>
#include <memory>
#include <string>

#include "base/common/status.h"
#include "storage/files/files.h"
#include "storage/state/state.h"

namespace cairn::offline {

/// Validates a table that was loaded from a checkpoint that is not yet authenticated. Returns an
/// error if kv::CheckFormat fails, and kIntegrity if the table is not the state after block `last`.
[[nodiscard]] Status CheckBaseState(const kv::Table& table, const Block& last);

class ScratchState {
 public:
  /// Creates an empty state, and removes the directories that this user's killed runs have left.
  /// Returns kOther if the directory can't be created or has fewer than `bytes` free.
  static Result<std::unique_ptr<ScratchState>> Make(std::uintmax_t bytes,
                                                    storage::State::Options options = {});
  /// Removes the directory.
  ~ScratchState();
  ScratchState(const ScratchState&) = delete;
  ScratchState& operator=(const ScratchState&) = delete;

  [[nodiscard]] storage::State* state() const { return state_.get(); }
  /// Returns kOther if the directory has fewer than `bytes` free.
  [[nodiscard]] Status CheckFreeSpace(std::uintmax_t bytes) const;
  /// Returns the directory. The caller may put other files there.
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  explicit ScratchState(std::string path);

  std::string path_;
  storage::FileDescriptor lock_;  // Locks the directory while it is in use.
  std::unique_ptr<storage::State> state_;
};

}  // namespace cairn::offline
