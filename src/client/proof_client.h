#pragma once
// Fetches proofs (core/chain/proof.h) from a cluster, verifies each, and compares it with the
// user's stored head (head_store.h). A proof omits the signer lists before its last renewal
// (core/chain/recovery.h), so the client also fetches the proof that leads to that renewal.

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "api/call.h"
#include "client/client.h"
#include "client/head_store.h"
#include "core/chain/audit.h"
#include "core/chain/proof_check.h"

namespace cairn::client {

class ProofClient {
 public:
  /// `client` is not owned. The cluster key comes from `trusted`, else from the cluster file, else
  /// from first use. If `trusted` has a kept proof, each new proof must continue it
  /// (core/chain/audit.h). With `no_outcome`, receipts show only that a request was decided.
  ProofClient(Client* client, chain::TrustAnchors trusted, bool no_outcome = false);

  /// Fetches and stores the newest head, which covers at least `slot` and the stored head. Returns
  /// kCompacted if the cluster has dropped the hashes that are needed to compare the two heads.
  [[nodiscard]] Result<HeadStore::CheckedProof> GetHead(Slot slot);
  /// Fetches a head that also shows the root at size `older`, for someone with a head of that size.
  [[nodiscard]] Result<HeadStore::CheckedProof> GetHeadSince(Slot slot, std::uint64_t older);
  /// Fetches a receipt. If it lacks the request's outcome, the result's `notices` explain why.
  [[nodiscard]] Result<HeadStore::CheckedProof> GetReceipt(api::ReceiptCall call);
  /// Fetches the receipt of the put or delete that produced the key's version at revision `at`.
  [[nodiscard]] Result<HeadStore::CheckedProof> GetReceiptAt(const std::string& key, Revision at,
                                                             bool hash_only);
  /// Reissues a receipt under the newest head, for which the node does not need the block. An
  /// outcome in the receipt is preserved, unless the block is pruned or may not be read.
  [[nodiscard]] Result<HeadStore::CheckedProof> RefreshReceipt(const chain::Proof& receipt);
  /// Passes each part of a proof of entries or changes to `visit`, in order, until `visit` returns
  /// an error. All parts have the same revision. In an audit, each part continues the previous one,
  /// and changes begin where the kept proof's changes end, unless the query has a first revision.
  [[nodiscard]] Status GetEntries(
      api::EntriesQuery query, const std::function<Status(const HeadStore::CheckedProof&)>& visit);

 private:
  /// `depth` is the number of proofs that wait for this one to confirm a renewal.
  Result<HeadStore::CheckedProof> Fetch(const api::CallBody& call, int depth = 0);
  Result<HeadStore::CheckedProof> Verify(const std::string& file, int depth);
  [[nodiscard]] Status CheckContinues(const std::string& file);
  /// Returns the reason why the changes from revision `first` on can't continue the audit.
  [[nodiscard]] Status ExplainNoChanges(Revision first, const Status& refusal);
  /// Fetches a proof of the file's renewal and verifies the file again. Returns `refusal` if there
  /// is no such proof.
  Result<HeadStore::CheckedProof> ConfirmRenewal(const std::string& file, int depth,
                                                 const Status& refusal);

  Client* client_;
  HeadStore head_store_;
  chain::TrustAnchors trusted_;
  bool no_outcome_;
  // The renewals in trusted_ that the user did not name.
  std::set<chain::RecoveryId> confirmed_renewals_;
  std::optional<chain::Audit> audit_;
  Slot after_size_ = 0;  // Size of the head that the next proof must continue.
};

}  // namespace cairn::client
