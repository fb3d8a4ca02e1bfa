#pragma once
// Reads the puts and deletes of a key range from blocks and their effects, in short steps. It needs
// no index, and skips blocks that changed no key. Which blocks it reads depends only on the chain
// and the question, not on the node's base, so all nodes end a part at the same position.

#include <cstddef>
#include <functional>
#include <memory>

#include "core/chain/statement.h"
#include "core/kv/base.h"
#include "core/kv/changes.h"
#include "core/kv/state_machine.h"

namespace cairn::replica {

/// Returns the first revision whose changes no node has pruned or is about to prune.
[[nodiscard]] Revision FirstRetainedRevision(const kv::StateMachine& machine, const kv::Base& base);

class ChangeScan {
 public:
  using BlockReader = std::function<Result<BlockPtr>(Slot slot)>;
  /// Receives a change and the time of its block. Returns false to end the scan before that change.
  using Visitor = std::function<bool(const kv::Change& change, Micros time)>;

  /// The scan ends early, between two blocks, once it has read `max_bytes`.
  ChangeScan(chain::Question question, std::size_t max_bytes);

  /// Reads one block, one change or one chunk of a long delete. Returns kCompacted if the rest of
  /// the span is pruned. Requires: the machine has reached the question's last revision.
  [[nodiscard]] Status Step(const kv::StateMachine& machine, const kv::Base& base,
                            const BlockReader& read, const Visitor& visit);
  [[nodiscard]] bool is_done() const { return is_done_; }
  /// Returns where the next part begins, or zeros if the span is complete. Requires: is_done().
  [[nodiscard]] chain::SpanPosition next() const {
    return position_.revision > question_.revision ? chain::SpanPosition{} : position_;
  }

 private:
  [[nodiscard]] Status CheckSpan(const kv::StateMachine& machine, const kv::Base& base) const;
  [[nodiscard]] Status OpenBlock(const kv::StateMachine& machine, Slot base,
                                 const BlockReader& read);
  void ReadChunk(const kv::StateMachine& machine, const Visitor& visit);
  [[nodiscard]] bool IsInSpan(Revision revision) const {
    return revision >= question_.begin.revision && revision <= question_.revision;
  }
  /// Passes the change to `visit` if the question asks for it, and returns whether it did.
  bool MaybeVisit(const kv::Change& change, const Visitor& visit);

  chain::Question question_;
  std::size_t bytes_left_;
  chain::SpanPosition position_;  // The position of the next change.
  bool is_done_ = false;
  BlockPtr block_;                              // The last block that was read.
  std::unique_ptr<const kv::Changes> changes_;  // Of `block_`; null between two blocks.
  std::size_t next_change_ = 0;                 // An index into the inline changes of `changes_`.
  std::size_t next_chunk_ = 0;                  // An index into the chunks of `changes_`.
};

}  // namespace cairn::replica
