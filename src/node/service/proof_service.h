#pragma once
// Serves signed heads, receipts and proofs of entries to clients. Each needs a head that a majority
// has signed (core/replica/proofs/heads.h), so these calls wait without blocking the node. A
// requested head starts from a read point (R9), so on any node it covers every write that was
// acknowledged before. A proof of an outcome or of entries needs a second round of signatures
// (core/replica/proofs/statements.h).

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/chain/proof_maker.h"
#include "core/engine/reads.h"
#include "core/replica/replica.h"
#include "node/durable_state.h"
#include "node/ports/client_port.h"

namespace cairn::node {

class ProofService {
 public:
  /// The pointers are not owned.
  ProofService(ports::ClientPort* port, replica::Replica* replica, const DurableState* durable,
               engine::Reads* reads)
      : port_(port), replica_(replica), durable_(durable), reads_(reads) {}

  /// Queues a ReceiptCall and reserves buffer space for its reply. Returns the reserved bytes.
  std::size_t BeginReceipt(const engine::InboundCall& call, Micros now);
  /// Like BeginReceipt, for a HeadCall. The caller must request a read point with `token`.
  std::size_t BeginHead(replica::Token token, const engine::InboundCall& call, Micros now);
  /// Handles the replica's answer to a read point request: the head must cover its slot, or the
  /// client gets its error. Returns false if the token belongs to no pending call.
  bool OnReadPoint(const replica::LocalAnswer& answer, Micros now);
  /// Answers the calls whose head is ready, until the time is up. A call that times out gets
  /// kUnavailable, and its client tries another node. Call it once per turn.
  void Serve(Micros now, const std::function<bool()>& time_is_up);
  [[nodiscard]] bool has_pending() const { return !pending_.empty(); }

 private:
  struct PendingProof {
    engine::ReturnAddress from;
    std::variant<api::HeadCall, api::ReceiptCall> call;
    std::shared_ptr<const api::Caller> caller = nullptr;  // Null if it may see everything.
    Micros since = 0;
    std::optional<replica::Token> read_token = {};  // Set until the read point is known.
    bool head_requested = false;
    std::optional<chain::Proof> proof = {};  // Complete except for its statement.
    std::optional<replica::Statements::Id> statement = {};
  };
  std::size_t Begin(PendingProof&& pending);
  /// Advances `cairn key recover`. Returns true while the call must wait for a renewal.
  bool AwaitsRenewal(PendingProof& pending);
  void ReplyWith(const PendingProof& pending, const Result<chain::Proof>& proof);
  void ComputeStatements(const std::function<bool()>& time_is_up);
  /// Returns true if the call was answered. Requires: the call has its proof.
  bool AddStatement(PendingProof& pending, Micros now);
  /// Returns true if the call was answered.
  bool TryAnswer(PendingProof& pending, Micros now);
  [[nodiscard]] Result<chain::Proof> Prove(const api::HeadCall& call, const PendingProof& pending);
  [[nodiscard]] Result<chain::Proof> Prove(const api::ReceiptCall& call, PendingProof& pending);
  /// Collects the stored data for the call's proof. Returns kUnavailable if a block is missing.
  [[nodiscard]] Result<chain::ProofSource> ReadProofSource(const PendingProof& pending);

  ports::ClientPort* port_;
  replica::Replica* replica_;
  const DurableState* durable_;
  engine::Reads* reads_;
  std::vector<PendingProof> pending_;
  std::vector<BlockPtr> signer_blocks_;  // A cache of the blocks that name signers.
};

}  // namespace cairn::node
