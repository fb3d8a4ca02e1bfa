#pragma once
// Holds the changes that a transaction made before one of its operations. Applied to the revision
// before the transaction, they reconstruct what that operation saw.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/ops/scan_query.h"
#include "api/transaction.h"

namespace cairn::ops {

class Overlay {
 public:
  /// `slot` and `revision` are those at which the transaction was applied.
  Overlay(Slot slot, Revision revision) : slot_(slot), revision_(revision) {}

  /// Adds the next change. A put is not copied, and must outlive the overlay.
  void Add(const api::TxnPut& put) { puts_[put.key] = &put; }
  void Add(const api::TxnDelete& del);

  /// Applies the changes to `entries`, which must hold all of [from, to) at the revision before the
  /// transaction. An empty `to` means no upper bound.
  void Apply(const std::string& from, const std::string& to, bool keys_only,
             std::vector<api::Entry>* entries) const;

 private:
  Slot slot_;
  Revision revision_;
  std::map<std::string_view, const api::TxnPut*> puts_;  // Excludes puts that a later delete undid.
  std::vector<std::pair<std::string, std::string>> deleted_ranges_;
};

}  // namespace cairn::ops
