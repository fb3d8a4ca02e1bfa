#pragma once
// The whole checkpoint files above a node's base: the pending one, and an agreed one that is not the base yet.
// A file that is given up loses its name at once and is closed on another thread, because the last close of a
// large file frees its blocks, which takes long.

#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <vector>

#include "node/durable_state.h"

namespace cairn::node {

class HeldFiles {
 public:
  using File = std::shared_ptr<storage::CheckpointFile>;

  /// Takes over the files that the start has found. `durable` is not owned.
  explicit HeldFiles(DurableState* durable);

  /// `taken_at`: the monotonic time at which this process wrote it from its own state; 0: it did not.
  void Add(File file, Micros taken_at = 0);
  /// The file of that slot, which may be the base's. Null if there is none.
  [[nodiscard]] File Find(Slot slot) const;
  /// What Add was told; 0 if there is no such file.
  [[nodiscard]] Micros TakenAt(Slot slot) const;
  /// Deletes the file of a slot above the base, if there is one.
  void Discard(Slot slot);
  /// The base has moved: deletes all files below it. `before` was the base; null: there was none.
  void OnBaseMoved(File before);
  /// Once a tick, before any of the two calls above: closes the files that were given up.
  void Look();

  /// Of the files above the base.
  [[nodiscard]] std::uint64_t bytes() const;
  /// Whether the space of a file that was given up is not free yet.
  [[nodiscard]] bool is_deleting() const { return !given_up_.empty() || closing_.valid(); }

 private:
  struct Held {
    File file = nullptr;
    Micros taken_at = 0;
  };

  const DurableState* durable_;
  std::map<Slot, Held> files_;
  std::vector<File> given_up_;
  std::future<Status> closing_;
};

}  // namespace cairn::node
