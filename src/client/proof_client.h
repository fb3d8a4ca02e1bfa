#pragma once
// Gets proofs (core/chain/proof.h) from a cluster. Each one is checked, and compared with the head that
// this user remembers (client/head_memory.h), before it is returned. If a proof starts at
// a renewal (core/chain/recovery.h), the client also fetches the proof that leads to the renewal.

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "api/call.h"
#include "client/client.h"
#include "client/head_memory.h"
#include "core/chain/audit.h"
#include "core/chain/proof_check.h"

namespace cairn::client {

class ProofClient {
 public:
  /// `client` is not owned. Without a key in `trusted`, the key is that of the cluster file, else the
  /// one that was met first. With `no_outcome`, receipts show only that a request was decided.
  /// If `trusted` has a kept file, each proof must continue it (core/chain/audit.h).
  ProofClient(Client* client, chain::Trusted trusted, bool no_outcome = false);

  /// The newest head; it covers at least the slot, and all that was remembered. It is remembered from
  /// now on. Compacted if the cluster has dropped the hashes that would compare the two heads.
  [[nodiscard]] Result<HeadMemory::Met> Head(Slot slot);
  /// A head that shows the root at the size `older`, for somebody else who has a head of that size.
  [[nodiscard]] Result<HeadMemory::Met> HeadSince(Slot slot, std::uint64_t older);
  /// The receipt has the request's outcome, or else the news explain why not.
  [[nodiscard]] Result<HeadMemory::Met> Receipt(api::ReceiptCall call);
  /// Of the put or delete that made the version which the key had at the revision (api/ops/find_write.h).
  [[nodiscard]] Result<HeadMemory::Met> ReceiptAt(const std::string& key, Revision at,
                                                  bool hash_only);
  /// The receipt under the newest head. The node needs only its history for that, not the block. If the
  /// receipt has an outcome, so has the new one, unless its block is pruned.
  [[nodiscard]] Result<HeadMemory::Met> Refresh(const chain::Proof& receipt);
  /// Passes the proof of each part of the entries or changes to `take`, in order, until that returns an error.
  /// All parts have one revision. In an audit, each part continues the part before it, and changes begin
  /// where the kept file's changes end, unless the query has a first revision.
  [[nodiscard]] Status Entries(api::EntriesQuery query,
                               const std::function<Status(const HeadMemory::Met&)>& take);

 private:
  /// `depth` is the number of proofs that wait for this one to confirm a renewal.
  Result<HeadMemory::Met> Ask(const api::CallBody& call, int depth = 0);
  Result<HeadMemory::Met> Check(const std::string& file, int depth);
  [[nodiscard]] Status CheckContinues(const std::string& file);
  /// Returns the reason why the changes from the revision `first` on can't continue the audit.
  [[nodiscard]] Status ExplainNoChanges(Revision first, const Status& refusal);
  /// Checks the file again after the cluster has proven its renewal. Returns `refusal` if there is no
  /// such proof.
  Result<HeadMemory::Met> ConfirmRenewal(const std::string& file, int depth, const Status& refusal);

  Client* client_;
  HeadMemory memory_;
  chain::Trusted trusted_;
  bool no_outcome_;
  std::set<chain::Recovery> confirmed_;  // the renewals in trusted_ that the user did not name
  std::optional<chain::Audit> audit_;
  Slot after_ = 0;  // the size of the head that the next proof must continue
};

}  // namespace cairn::client
