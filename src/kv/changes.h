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

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/transaction.h"
#include "common/block.h"
#include "common/coding.h"

namespace cairn::kv {

/// Records what a transaction does not say itself, while it runs.
class TxnEffects {
 public:
  void Deleted(const std::vector<std::string>& keys);
  void KeptValue(std::string_view value);
  void KeptLease(std::uint64_t lease);
  /// Whether the comparisons of a transaction within it held.
  void Chose(bool held);
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

 private:
  std::string bytes_;
};

/// Records the effects of one block.
class Effects {
 public:
  void Begin(Revision before);
  void Nothing(std::size_t place);
  /// The end of a lease deleted these keys, at least one.
  void Ended(std::size_t place, const std::vector<std::string>& deleted);
  void Transaction(std::size_t place, bool succeeded, const TxnEffects& effects);
  [[nodiscard]] const std::string& bytes() const { return bytes_; }

 private:
  std::string bytes_;
};

/// One change of a key, as far as the block says it: `created` and `version` are not known here.
struct Change {
  std::string_view key;  ///< Key and value lie in the block, or in its Changes.
  std::string_view value;
  bool is_delete = false;
  Revision revision = 0;
  std::uint64_t lease = 0;
  Author author = {};
  std::uint32_t place = 0;  ///< Of the request that made it, in the block.
};

/// The changes of one block, in order.
class Changes {
 public:
  /// The block must outlive this object. Requires: `effects` was recorded when it was applied.
  Changes(const Block& block, std::string_view effects);

  [[nodiscard]] const std::vector<Change>& all() const { return changes_; }
  /// The store's revision before the block, and after it.
  [[nodiscard]] Revision before() const { return before_; }
  [[nodiscard]] Revision revision() const { return revision_; }

 private:
  void AddTransaction(const Request& request, bool succeeded, Reader& effects);
  void AddOperations(const std::vector<api::TxnOperation>& operations, Reader& effects);
  void AddPut(const api::TxnPut& put, Reader& effects);
  void AddDeleted(Reader& effects);

  std::vector<Change> changes_;
  std::vector<std::unique_ptr<const api::Transaction>> transactions_;
  std::deque<std::string> texts_;  // keys and values that the block does not have
  Revision before_ = 0;
  Revision revision_ = 0;
};

}  // namespace cairn::kv
