#pragma once
// The first changes of a transaction. Laid over the revision before it, they show what its next operation saw.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/ops/query.h"
#include "api/transaction.h"

namespace cairn::ops {

class Overlay {
 public:
  /// Where the transaction was applied.
  Overlay(Slot slot, Revision revision) : slot_(slot), revision_(revision) {}

  /// Adds the next change. A put is not owned, and must outlive the overlay.
  void Add(const api::TxnPut& put) { puts_[put.key] = &put; }
  void Add(const api::TxnDelete& del);

  /// `entries` are all that the revision before has from `from` on and before `to` (empty: to the end).
  void Apply(const std::string& from, const std::string& to, bool keys_only,
             std::vector<api::Entry>* entries) const;

 private:
  Slot slot_;
  Revision revision_;
  std::map<std::string_view, const api::TxnPut*> puts_;  // those that no later delete has undone
  std::vector<std::pair<std::string, std::string>> deleted_;
};

}  // namespace cairn::ops
