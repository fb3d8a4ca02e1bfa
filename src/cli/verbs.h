#pragma once
// Executes the one-shot verbs after their arguments were parsed. Each verb prints its result and
// returns its exit code.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "api/transaction.h"
#include "chain/proof_check.h"
#include "cli/streams.h"
#include "client/client.h"
#include "client/head_memory.h"
#include "render/render.h"
#include "render/stop_words.h"

namespace cairn::cli {

/// What must hold of a key before it is changed. All that is set must hold.
struct Condition {
  bool absent = false;
  std::optional<Revision> revision = {};
  std::optional<std::string> value = {};

  [[nodiscard]] bool any() const { return absent || revision || value; }
};

class Verbs {
 public:
  /// The client is not owned.
  Verbs(client::Client* client, const Streams& streams, bool json);

  /// A value of "-" means standard input to its end.
  int Put(const std::string& key, const std::string& value);
  /// `raw`: prints the bytes without a newline. `stale_node`: reads this node's own state, if not
  /// 0.
  int Get(const std::string& key, bool raw, NodeId stale_node);
  /// Says why the verb `op` can't be executed.
  int Reject(const std::string& op, const cairn::Status& why);
  /// Prints one entry per line: key and value, or the key alone. `count`: prints only their number.
  int Range(const api::RangeCall& range, NodeId stale_node, bool descending);
  int Del(const std::string& key);
  // The verbs that need a transaction (transaction_verbs.cc). `previous`: print what was replaced or
  // deleted. If a condition does not hold, they print what is there, and return 3.
  /// `lease`: attaches the key to it; 0: to none.
  int PutIf(const std::string& key, const std::string& value, const Condition& condition,
            bool previous, api::LeaseId lease = 0);
  /// The same with a lease that is made for this key, and ended if the put is surely not applied.
  int PutFor(const std::string& key, const std::string& value, const Condition& condition,
             bool previous, std::uint32_t seconds);
  int DelIf(const std::string& key, const Condition& condition, bool previous);
  /// Deletes the keys from `from` on and before `to` (empty: all). One transaction does it, or
  /// several if there are more than kMaxTxnKeys keys.
  int DelRange(const std::string& from, const std::string& to, bool previous);
  /// `text`: as ParseTransaction takes it.
  int Txn(const std::string& text);
  /// Executes the lines of standard input (batch.h).
  int Batch();
  // The past (past_verbs.cc).
  /// Prints the value that a key had. `call`: of one key, with the view kAt.
  int GetAt(const api::RangeCall& call, bool raw, NodeId stale_node);
  int History(const std::string& key, std::uint64_t limit);
  /// Ends reads of the store as it was before this revision (api/compaction.h).
  int Compact(Revision first);
  /// Prints the changes of a range as they come, from revision `first` on (nothing: from now on), until
  /// the process is ended. `previous`: with what was there before.
  int Watch(api::RangeCall range, const std::optional<Revision>& first, bool previous);
  // Proofs (proof_verbs.cc).
  /// Writes the receipt of the last write that these verbs made into the file.
  int SaveReceipt(const std::string& file);
  /// `what`: SLOT or SLOT:INDEX; empty: the last write of `key`. `file`: empty: standard output.
  int Receipt(const std::string& what, const std::string& key, const std::string& file,
              bool hash_only, const chain::Trusted& trusted);
  /// Has a cluster that has lost its proofs give them again, and prints what verifiers must accept.
  int RecoverKeys();
  /// Replaces the file by a proof of the same under a newer head.
  int RefreshReceipt(const std::string& file, const chain::Trusted& trusted);
  /// Prints, or writes into the file, a signed head that covers at least the slot. `older`: it shows
  /// the root at this size; nothing: at that of the remembered head, and it is remembered instead.
  int Head(Slot slot, const std::optional<std::uint64_t>& older, const std::string& file,
           const chain::Trusted& trusted);
  /// What `ClusterKey` prints.
  enum class KeyForm : std::uint8_t { kKey, kSigners, kPolicy };
  int ClusterKey(KeyForm form);
  int Cas(const std::string& key, const std::string& old, const std::string& value);
  /// Reads `what` from standard input to its end, up to the limit of a value. If the result is not
  /// ok, nothing may be sent.
  [[nodiscard]] Result<std::string> ReadInput(const std::string& what) const;
  /// Returns 0 only if there is a leader with a majority.
  int Status();
  int Chain(NodeId node, Slot from, std::optional<Slot> to);
  /// Returns 6 if nodes differ or a block does not verify, 4 if there is no majority. `full`:
  /// verifies the chain of every node, not of one only.
  int VerifyCluster(bool full);
  int FaultLink(const std::string& name, api::FaultCall::Kind kind, NodeId a, NodeId b);
  int FailProcess(NodeId node);
  /// Has all nodes read the keys and clients of their cluster files again.
  int ReloadKeys();
  int Stop(NodeId node, const StopVerb& verb, const std::vector<std::string>& arguments);

 private:
  /// The result of a transaction. `lost`: it is decided, but what it read is no longer remembered.
  struct Done {
    client::OperationResult result;
    api::TxnResult returned;
    bool lost = false;
  };
  Done Transact(const api::Transaction& transaction);
  /// `lease`: that was made for the key; 0: none.
  int SayChange(const std::string& op, const std::string& key, bool is_delete, Done done,
                api::LeaseId lease = 0);
  int DelLargeRange(const std::string& first, const std::string& to);
  /// What the change has replaced or deleted; nothing if it can't be read any more.
  std::optional<api::RangePart> Before(const api::Entry& change);
  void SayWatched(const api::Entry& change, bool previous);
  int Finish(const Asked& asked, const client::OperationResult& result, const std::string& note);
  int WriteProof(const std::string& op, const Result<client::HeadMemory::Met>& met,
                 const std::string& file);
  int FinishFault(const std::string& name, const Result<std::string>& done);

  client::Client* client_;
  Streams streams_;
  bool json_;
};

}  // namespace cairn::cli
