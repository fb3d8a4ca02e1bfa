#pragma once
// The verbs that need a transaction: put and del under a condition, del of a range, cas, txn.
// With `previous` they print what was replaced or deleted. If a condition does not hold, they print
// what is there, and return 3.

#include <cstdint>
#include <optional>
#include <string>

#include "api/transaction.h"
#include "cli/invocation.h"

namespace cairn::cli {

/// What must hold of a key before it is changed. All that is set must hold.
struct Condition {
  bool absent = false;
  std::optional<Revision> revision = {};
  std::optional<std::string> value = {};

  [[nodiscard]] bool any() const { return absent || revision || value; }
};

struct TxnOutcome {
  client::OperationResult result;
  api::TxnResult returned;
  bool lost = false;    ///< A late retry was answered, and the node no longer had `returned`.
  bool wrote = false;   ///< A key was put or deleted. With `lost`, any write of the branch counts.
  Status missing = {};  ///< Not ok if `returned` lacks entries that the transaction asked for.
};

/// Decodes the result of a transaction. If the transaction wrote nothing, also reads the entries that
/// exceeded the limits of a result.
[[nodiscard]] TxnOutcome CompleteOutcome(client::Client* client,
                                         const api::Transaction& transaction,
                                         client::OperationResult result);

/// `lease`: attaches the key to it; 0: to none.
int RunPutIf(const Invocation& verb, const std::string& key, const std::string& value,
             const Condition& condition, bool previous, api::LeaseId lease);
/// The same with a lease that is made for this key, and ended if the put is surely not applied.
int RunPutFor(const Invocation& verb, const std::string& key, const std::string& value,
              const Condition& condition, bool previous, std::uint32_t seconds);
int RunCas(const Invocation& verb, const std::string& key, const std::string& old,
           const std::string& value);
int RunDelIf(const Invocation& verb, const std::string& key, const Condition& condition,
             bool previous);
/// Deletes the keys from `from` on and before `to` (empty: all).
/// One transaction deletes them all.
int RunDelRange(const Invocation& verb, const std::string& from, const std::string& to,
                bool previous);
/// `text`: as ParseTransaction takes it.
int RunTxn(const Invocation& verb, const std::string& text);

}  // namespace cairn::cli
