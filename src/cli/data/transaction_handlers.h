#pragma once
// Implements the commands that need a transaction: conditional put and del, del of a range, cas and
// txn. Each Run function returns the exit code. With `previous` it prints the replaced or deleted
// entries. If a Condition fails, it prints the key's current state and returns 3.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/transaction.h"
#include "cli/common/invocation.h"

namespace cairn::cli {

/// The preconditions for changing a key. All that are set must hold.
struct Condition {
  bool absent = false;
  std::optional<Revision> revision = {};
  std::optional<std::string> value = {};

  [[nodiscard]] bool any() const { return absent || revision || value; }
};

struct TxnOutcome {
  client::OperationResult result;
  api::TxnResult returned;
  bool result_lost = false;  ///< The node answered a late retry, and no longer had `returned`.
  bool wrote = false;        ///< A key was put or deleted. With `result_lost`, any write counts.
  Status missing = {};       ///< Not ok if `returned` lacks entries that the transaction asked for.
};

/// Decodes the result of a transaction.
[[nodiscard]] TxnOutcome DecodeOutcome(const api::Transaction& transaction,
                                       client::OperationResult result);
/// Passes the result of one operation to `print`. If that is a truncated get, reads the range at the
/// transaction's revision, passes each entry alone, and then passes the count. Returns the count and
/// `more` of the whole result. A failed read sets `outcome->missing`.
api::TxnPart StreamPart(client::Client* client, const api::TxnOperation& operation,
                        const api::TxnPart& part, TxnOutcome* outcome,
                        const std::function<void(const api::TxnPart& chunk)>& print);
/// Runs up to kMaxTxnOperations deletes of single keys as one write, so that none is applied unless
/// all earlier ones are. The results end with the first delete that failed.
[[nodiscard]] std::vector<client::OperationResult> DeleteInOrder(
    client::Client* client, const std::vector<client::Operation>& deletes);

/// Puts the key if `condition` holds, and attaches it to `lease` unless that is 0.
int RunPutIf(const Invocation& command, const std::string& key, const std::string& value,
             const Condition& condition, bool previous, api::LeaseId lease);
/// Like RunPutIf, but grants a new lease, which it revokes if the put definitely was not applied.
int RunPutWithTtl(const Invocation& command, const std::string& key, const std::string& value,
                  const Condition& condition, bool previous, std::uint32_t seconds);
int RunCas(const Invocation& command, const std::string& key, const std::string& old,
           const std::string& value);
int RunDelIf(const Invocation& command, const std::string& key, const Condition& condition,
             bool previous);
/// Deletes the keys in [from, to) in one transaction. An empty `to` means no upper bound.
int RunDelRange(const Invocation& command, const std::string& from, const std::string& to,
                bool previous);
/// Runs the transaction in `text`; see ParseTransaction for the format.
int RunTxn(const Invocation& command, const std::string& text);

}  // namespace cairn::cli
