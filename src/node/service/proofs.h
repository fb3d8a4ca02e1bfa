#pragma once
// Signed heads, receipts and proofs of entries for clients. Each needs a head that a majority signs, so these calls
// wait for one (core/replica/proofs/heads.h) while the node goes on with its work. A head that a client asks for
// covers every write acknowledged before, whichever node is asked: it starts from a read point (R9).
// An outcome or entries then need a second round of signatures (core/replica/proofs/statements.h).

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/chain/proof_maker.h"
#include "core/engine/reads.h"
#include "core/replica/replica.h"
#include "node/door/door.h"
#include "node/durable_state.h"

namespace cairn::node {

class Proofs {
 public:
  /// Owns none of the pointers.
  Proofs(door::Door* door, replica::Replica* replica, const DurableState* durable,
         engine::Reads* reads)
      : door_(door), replica_(replica), durable_(durable), reads_(reads) {}

  /// Takes a ReceiptCall, and reserves room for its reply. Returns the size of that.
  std::size_t BeginReceipt(const engine::InboundCall& call, Micros now);
  /// The same for a HeadCall. The caller asks the replica for a read point under this token.
  std::size_t BeginHead(replica::Token token, const engine::InboundCall& call, Micros now);
  /// False if the token belongs to no call. Otherwise the head has to cover the slot in the answer, or
  /// the client is told why there is no read point.
  bool Take(const replica::LocalAnswer& answer, Micros now);
  /// Once a turn: answers the calls for which there is a head, until the time is up. A call that has
  /// waited too long is refused, and its client asks another node.
  void Serve(Micros now, const std::function<bool()>& time_is_up);
  /// Whether calls wait for a head.
  [[nodiscard]] bool waiting() const { return !waiting_.empty(); }

 private:
  struct Waiting {
    engine::ReturnAddress from;
    std::variant<api::HeadCall, api::ReceiptCall> call;
    std::shared_ptr<const api::Caller> caller = nullptr;  // null: may see everything
    Micros since = 0;
    std::optional<replica::Token> point = {};  // of the read point that is not known yet
    bool asked = false;                        // for a head
    std::optional<chain::Proof> proof = {};    // complete but for its statement
    std::optional<replica::Statements::Id> statement = {};
  };
  std::size_t Begin(Waiting&& waiting);
  /// Takes the next step of `cairn key recover`. Returns true while the call must wait for a renewal.
  bool AwaitsRenewal(Waiting& waiting);
  void ReplyWith(const Waiting& waiting, const Result<chain::Proof>& proof);
  void ComputeStatements(const std::function<bool()>& time_is_up);
  /// Returns true if the call was answered. Requires: it has its proof.
  bool AddStatement(Waiting& waiting, Micros now);
  /// True if the call was answered.
  bool Answer(Waiting& waiting, Micros now);
  [[nodiscard]] Result<chain::Proof> Prove(const api::HeadCall& call, const Waiting& waiting);
  [[nodiscard]] Result<chain::Proof> Prove(const api::ReceiptCall& call, Waiting& waiting);
  /// What this node keeps for the proof of that call. Unavailable if a block is missing.
  [[nodiscard]] Result<chain::Archive> ReadArchive(const Waiting& waiting);

  door::Door* door_;
  replica::Replica* replica_;
  const DurableState* durable_;
  engine::Reads* reads_;
  std::vector<Waiting> waiting_;
  std::vector<BlockPtr> changes_;  // the blocks that name signers, each read once
};

}  // namespace cairn::node
