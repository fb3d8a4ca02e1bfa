#pragma once
// What a block changed in the store. A block alone does not say that: a request may be a copy of an
// older one, a key to delete may be absent, a transaction runs one of its branches. So the state
// keeps a record of effects for each block, from which the changes can be told at any time.
//
//   effects  varint revision before the block | for each client's request that did not simply put or
//            delete its key, in order: varint place in the block | u8 kind
//            kind 0      it changed nothing
//            kind 1, 2   a transaction that ran `then`, or `otherwise`, and changed something; then for
//                        its operations, in order, what it does not say itself:
//                          delete  varint number of deleted keys, each as varint length, bytes
//                          put     that keeps the value: varint length, value; the lease: varint lease
//                          txn     u8 1 if its comparisons held, else 0; then for its operations
//            kind 3      the end of a lease: the deleted keys, like those of one delete
//
// From cluster version 2 on a delete may have any number of keys. If the effects would list more than
// kPieceKeys, the keys of a long delete lie in rows of their own (piece.h), so that each step of a reader
// is short. The pieces of a block are numbered from 0, and the effects say only what they span:
//
//   delete   varint 2^32 + number of its pieces | for each: varint number of keys | first key | last key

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
#include "core/kv/piece.h"

namespace cairn::kv {

/// Records the effects of one block after the other.
class Effects {
 public:
  /// The table is not owned and must outlive this object.
  explicit Effects(Table* table, std::size_t piece_keys = kPieceKeys)
      : table_(table), piece_keys_(piece_keys) {}

  [[nodiscard]] static std::string RowKey(Slot slot) { return "e" + OrderedU64(slot); }

  void Begin(Slot slot, Revision before);
  /// Whether no request of a client was applied since Begin. `revision`: the present one.
  [[nodiscard]] bool AreNone(Revision revision) const;
  /// Writes the effects into the table. Returns how old the deleted keys were that lie in no piece, in
  /// the order of their deletion.
  [[nodiscard]] std::vector<Age> End();
  /// After End, the effects that it has written.
  [[nodiscard]] std::string_view bytes() const { return bytes_; }

  void Nothing(std::size_t place);
  /// A kDel request has deleted its key.
  void DeletedItsKey(const Age& age) { ages_.push_back(age); }

  /// What the operations of the transaction do not say themselves follows.
  void BeginTransaction(std::size_t place, bool succeeded, bool is_first_version);
  /// The keys that the end of the lease deletes follow.
  void BeginEndOfLease(std::size_t place, bool is_first_version);
  /// The request that was last begun has changed nothing after all.
  void Withdraw();

  /// The next key of a delete, in ascending order.
  void Deleted(std::string_view key, const Age& age);
  /// Ends a delete, and returns the number of its keys.
  std::uint64_t EndDelete();
  void KeptValue(std::string_view value);
  void KeptLease(std::uint64_t lease);
  /// Whether the comparisons of a transaction within held.
  void Chose(bool held);

 private:
  /// The delete that is being recorded.
  struct Open {
    std::uint64_t keys = 0;
    std::uint64_t pieces = 0;
    std::string spans = {};  // of those pieces, encoded
    std::string rest = {};   // the keys after them, as a piece
    std::size_t rest_keys = 0;
    std::string last = {};  // key
  };

  void BeginRequest(std::size_t place, std::uint8_t kind, bool is_first_version);
  void WritePiece();

  Table* table_;
  std::size_t piece_keys_;
  Slot slot_ = 0;
  std::string bytes_;
  std::vector<Age> ages_;
  std::size_t pieces_ = 0;   // of the block
  std::size_t kind_at_ = 0;  // in bytes_, of the request that was last begun
  bool may_cut_ = false;
  Open open_;
};

/// One change of a key, as far as the block says it: `created` and `version` are not known here.
struct Change {
  std::string_view key;  ///< Key and value lie in the block, or in its Changes.
  std::string_view value;
  bool is_delete = false;
  Revision revision = 0;
  std::uint64_t lease = 0;
  Author author = {};
  std::uint32_t place = 0;     ///< Of the request that made it, in the block.
  std::uint32_t deletion = 0;  ///< Numbers the deletes of ranges and leases in the block, from 1.
};

/// What the effects say of one of their pieces.
struct PieceSpan {
  std::size_t at = 0;  ///< Its deletes come right before this one of Changes::all().
  std::uint32_t keys = 0;
  std::string_view first = {};  ///< These two keys lie in its Changes.
  std::string_view last = {};
  Revision revision = 0;
  Author author = {};
  std::uint32_t place = 0;     ///< Of the request, in the block.
  std::uint32_t deletion = 0;  ///< As in Change.

  /// Whether it may have a key from `from` on and before `to` (empty: to the end).
  [[nodiscard]] bool Meets(std::string_view from, std::string_view to) const {
    return last >= from && (to.empty() || first < to);
  }
  [[nodiscard]] bool MayHave(std::string_view key) const { return first <= key && key <= last; }
  /// The delete of one of its keys.
  [[nodiscard]] Change Of(std::string_view key) const {
    return {key, {}, true, revision, 0, author, place, deletion};
  }
};

/// The changes of one block, in order.
class Changes {
 public:
  /// The block must outlive this object. Requires: `effects` was recorded when it was applied.
  Changes(const Block& block, std::string_view effects);

  /// All but the deletes that lie in pieces.
  [[nodiscard]] const std::vector<Change>& all() const { return changes_; }
  [[nodiscard]] const std::vector<PieceSpan>& pieces() const { return pieces_; }
  /// The store's revision before the block, and after it.
  [[nodiscard]] Revision before() const { return before_; }
  [[nodiscard]] Revision revision() const { return revision_; }

 private:
  void AddTransaction(const Request& request, bool succeeded, Reader& effects);
  void AddOperations(const std::vector<api::TxnOperation>& operations, Reader& effects);
  void AddPut(const api::TxnPut& put, Reader& effects);
  void AddDeleted(Reader& effects);

  std::vector<Change> changes_;
  std::vector<PieceSpan> pieces_;
  std::vector<std::unique_ptr<const api::Transaction>> transactions_;
  std::deque<std::string> texts_;  // keys and values that the block does not have
  std::uint32_t deletions_ = 0;
  Revision before_ = 0;
  Revision revision_ = 0;
};

}  // namespace cairn::kv
