#pragma once
// A table for the replay of `cairn verify`, or the rows of `cairn import`. It is a state like a node's, so it
// needs no more memory than a node, in a folder of its own in $TMPDIR, or else in /var/tmp, which is on a disk.

#include <cstdint>
#include <memory>
#include <string>

#include "base/common/status.h"
#include "storage/files/files.h"
#include "storage/state/state.h"

namespace cairn::offline {

/// For a table that was loaded from a checkpoint for which nothing has vouched yet. Integrity unless a state
/// machine can go on from it, with the block above `last`.
[[nodiscard]] Status CheckStateOfBase(const kv::Table& table, const Block& last);

class ScratchState {
 public:
  /// Makes an empty state. Removes the folders that killed runs of this user have left. Other if no folder
  /// can be made, or if fewer than `bytes` are free there.
  static Result<std::unique_ptr<ScratchState>> Make(std::uintmax_t bytes,
                                                    storage::State::Options options = {});
  /// Removes the folder.
  ~ScratchState();
  ScratchState(const ScratchState&) = delete;
  ScratchState& operator=(const ScratchState&) = delete;

  [[nodiscard]] storage::State* state() const { return state_.get(); }
  /// Other if fewer than `bytes` are free in its folder.
  [[nodiscard]] Status CheckRoom(std::uintmax_t bytes) const;
  /// The folder may take other files, too.
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  explicit ScratchState(std::string path);

  std::string path_;
  storage::FileDescriptor lock_;  // Of the folder, while it is in use.
  std::unique_ptr<storage::State> state_;
};

}  // namespace cairn::offline
