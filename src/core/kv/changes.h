#pragma once
// Records and decodes what a block changed in the store. The block alone does not show that: a
// request may be a duplicate, a key to delete may be absent, and a transaction runs only one
// branch. So the state keeps a row of effects for each block, from which its changes are rebuilt.
//
//   effects  varint revision before the block | for each client request that did not simply put or
//            delete its key, in order: varint index in the block | u8 kind
//            kind 0      the request changed nothing
//            kind 1, 2   a transaction ran `then` (1) or `otherwise` (2) and changed something;
//                        followed, for each operation in order, by what the request leaves open:
//                          delete  varint number of deleted keys, each as varint length, bytes
//                          put     if it keeps the value: varint length, value
//                                  if it keeps the lease: varint lease
//                          txn     u8 1 if its comparisons held, else 0; then its operations
//            kind 3      a lease was revoked; followed by the deleted keys, as for a delete
//
// From cluster version 2 on, a delete may have any number of keys. If the row would list more than
// kMaxChunkKeys, a large delete's keys go into separate rows (effects_chunk.h), which keeps each
// step of a reader short. A block's chunks are numbered from 0, and the row has only their spans:
//
//   delete   varint 2^32 + number of chunks | for each: varint key count | first key | last key

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/transaction.h"
#include "base/common/block.h"
#include "base/common/coding.h"
#include "core/kv/effects_chunk.h"

namespace cairn::kv {

/// Writes the effects of each block to the table while the block is applied.
class EffectsRecorder {
 public:
  /// The table is not owned and must outlive this object.
  explicit EffectsRecorder(Table* table, std::size_t chunk_keys = kMaxChunkKeys)
      : table_(table), chunk_keys_(chunk_keys) {}

  [[nodiscard]] static std::string RowKey(Slot slot) { return "e" + OrderedU64(slot); }

  void Begin(Slot slot, Revision before);
  /// Returns whether no client request was applied since Begin, given the current revision.
  [[nodiscard]] bool IsEmpty(Revision revision) const;
  /// Writes the block's row. Returns the ages of the deleted keys that are not in chunks, in the
  /// order of their deletion.
  [[nodiscard]] std::vector<KeyAge> End();
  /// Returns the encoded row. Valid after End.
  [[nodiscard]] std::string_view bytes() const { return bytes_; }

  void RecordNoChange(std::size_t request_index);
  /// Records that a kDel request deleted its key.
  void RecordSingleDelete(const KeyAge& age) { ages_.push_back(age); }

  /// Starts a transaction. The caller then records its operations in order.
  void BeginTransaction(std::size_t request_index, bool succeeded, bool is_first_version);
  /// Starts the revocation of a lease. The caller then records its keys as one delete.
  void BeginRevoke(std::size_t request_index, bool is_first_version);
  /// Replaces the record of the current request with "changed nothing".
  void MarkUnchanged();

  /// Adds a key to the current delete. Keys must come in ascending order.
  void AddDeletedKey(std::string_view key, const KeyAge& age);
  /// Ends the current delete and returns the number of its keys.
  std::uint64_t EndDelete();
  void RecordKeptValue(std::string_view value);
  void RecordKeptLease(std::uint64_t lease);
  /// Records whether the comparisons of a nested transaction held.
  void RecordBranch(bool held);

 private:
  struct PendingDelete {
    std::uint64_t keys = 0;
    std::uint64_t chunks = 0;
    std::string spans = {};   // encoded spans of the flushed chunks
    std::string buffer = {};  // keys not yet flushed, encoded as a chunk
    std::size_t buffered_keys = 0;
    std::string last_key = {};
  };

  void BeginRequest(std::size_t request_index, std::uint8_t kind, bool is_first_version);
  void FlushChunk();

  Table* table_;
  std::size_t chunk_keys_;
  Slot slot_ = 0;
  std::string bytes_;
  std::vector<KeyAge> ages_;
  std::size_t chunks_ = 0;       // written for the current block
  std::size_t kind_offset_ = 0;  // of the current request, in bytes_
  bool allow_chunks_ = false;
  PendingDelete pending_;
};

/// One change of a key. It lacks the key's age, which a block does not record.
struct Change {
  std::string_view key;  ///< Key and value point into the block or into its Changes.
  std::string_view value;
  bool is_delete = false;
  Revision revision = 0;
  std::uint64_t lease = 0;
  Author author = {};
  std::uint32_t request_index = 0;  ///< In the block.
  std::uint32_t delete_id = 0;      ///< Numbers the block's deletes from 1; 0 for a put or a kDel.
};

/// The summary of one chunk, as stored in the block's row of effects.
struct ChunkSpan {
  std::size_t change_index = 0;  ///< The chunk's deletes come right before this inline change.
  std::uint32_t key_count = 0;
  std::string_view first_key = {};  ///< Both keys point into the Changes.
  std::string_view last_key = {};
  Revision revision = 0;
  Author author = {};
  std::uint32_t request_index = 0;  ///< In the block.
  std::uint32_t delete_id = 0;      ///< As in Change.

  /// Returns whether the chunk may have a key in [from, to). An empty `to` means no upper bound.
  [[nodiscard]] bool Overlaps(std::string_view from, std::string_view to) const {
    return last_key >= from && (to.empty() || first_key < to);
  }
  [[nodiscard]] bool MayContain(std::string_view key) const {
    return first_key <= key && key <= last_key;
  }
  /// Returns the change that deletes `key`, which is one of the chunk's keys.
  [[nodiscard]] Change MakeDelete(std::string_view key) const {
    return {key, {}, true, revision, 0, author, request_index, delete_id};
  }
};

/// The changes of one block, in order.
class Changes {
 public:
  /// Decodes the effects that were recorded for `block`, which must outlive this object.
  Changes(const Block& block, std::string_view effects);

  /// Returns all changes except the deletes that are stored in chunks.
  [[nodiscard]] const std::vector<Change>& inline_changes() const { return changes_; }
  [[nodiscard]] const std::vector<ChunkSpan>& chunks() const { return chunks_; }
  /// These two return the store's revision before and after the block.
  [[nodiscard]] Revision before() const { return before_; }
  [[nodiscard]] Revision revision() const { return revision_; }

 private:
  void AddTransaction(const Request& request, bool succeeded, Reader& effects);
  void AddOperations(const std::vector<api::TxnOperation>& operations, Reader& effects);
  void AddPut(const api::TxnPut& put, Reader& effects);
  void AddDeleted(Reader& effects);

  std::vector<Change> changes_;
  std::vector<ChunkSpan> chunks_;
  std::vector<std::unique_ptr<const api::Transaction>> transactions_;
  std::deque<std::string> strings_;  // owns the keys and values that are not in the block
  std::uint32_t last_delete_id_ = 0;
  Revision before_ = 0;
  Revision revision_ = 0;
};

}  // namespace cairn::kv
