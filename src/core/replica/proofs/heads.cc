#include "core/replica/proofs/heads.h"

#include <algorithm>

#include "base/text/text.h"
#include "core/chain/recovery.h"

namespace cairn::replica {
namespace {

/// A node collects at most one head per interval, however many clients request one.
constexpr Micros kHeadInterval = 100'000;
constexpr Micros kMaxHeadRetryInterval = 2 * kSecond;
/// Proofs count as lost only after this long with too few keys, as kept heads may be in flight.
constexpr Micros kLostProofsDelay = 2 * kSecond;

}  // namespace

Heads::Heads(Core& core, KnownHeads known)
    : core_(core), readmissions_(core), unverified_notes_(std::move(known.kept)) {
  if (known.lists.empty() && known.unreadable_slot == 0) {
    known.unreadable_slot = core_.machine->signers().last_slot;
  }
  SetSigners(std::move(known));
}

void Heads::SetSigners(KnownHeads known) {
  unreadable_slot_ = known.unreadable_slot;
  if (unreadable_slot_ == 0) {
    known.kept = std::exchange(unverified_notes_, {});
    signer_history_ = SignerHistory(std::move(known), core_.machine->applied());
  }
}

void Heads::RequestHead() {
  if (core_.now - newest_started_at_ > kHeadInterval) {
    newest_ = {};  // The head's signatures may be old, although no block has followed.
  }
  requested_size_ = core_.machine->applied() + 1;
  request_deadline_ = core_.now + core_.options.timing.expire;
}

void Heads::RequestRecovery() {
  recovery_requested_ = lost_proofs_.has_value() && core_.leader.has_value();
  renewal_requested_ = AreProofsLong() && core_.leader.has_value();
}

bool Heads::AreProofsLong() const {
  return signer_history_.KeyChanges() >= chain::kKeyChangesWarnThreshold;
}

std::string Heads::LongProofsWarning() const {
  if (!AreProofsLong()) {
    return "";
  }
  return "proofs contain " + text::CountText(signer_history_.KeyChanges()) +
         " changes of keys. At " + std::to_string(chain::kMaxKeyChanges) +
         " the cluster shortens them, and offline verifiers then need a value for "
         "--accept-recovery. To choose the time, run `cairn key recover`";
}

bool Heads::IsRenewalDue() const {
  return (renewal_requested_ || signer_history_.KeyChanges() >= chain::kMaxKeyChanges) &&
         !signer_history_.NeedsKeptHead();
}

std::string Heads::DescribeWait() const {
  if (unreadable_slot_ != 0) {
    return "the repair of block " + std::to_string(unreadable_slot_) + ", which names signing keys";
  }
  if (HasUnappliedSignerList(core_) ||
      TryMakeRegroupRequest(core_, core_.log().IncarnationsAt(core_.log().tip()))) {
    return "the block that names the signing keys of the voters";
  }
  const Slot list_slot = signer_history_.regrouped_at();
  const auto has_stored = [&](NodeId node) {
    return (node == core_.options.self ? stored_size_ : core_.election.Last(node)->kept) >
           list_slot;
  };
  if (list_slot == 0 || core_.HasQuorum(core_.members(), has_stored)) {
    return "";
  }
  if (signer_history_.KeptSize() > list_slot) {
    return "a quorum to store the signed head that leads verifiers to the new voters";
  }
  const std::vector<NodeId> nodes = MissingSigners();
  return (nodes.empty() ? "the voters" : text::NodesText(nodes)) +
         " to sign the head that leads verifiers to the new voters" +
         (lost_proofs_
              ? "; if their keys are gone, the change stays open until you run `cairn key recover`"
              : "");
}

std::vector<NodeId> Heads::MissingSigners() const {
  std::vector<NodeId> nodes;
  for (NodeId node = 1; collection_ && node <= kMaxNodes; ++node) {
    if (signer_history_.KeyAt(node, collection_->size) != nullptr &&
        !collection_->signatures.contains(node)) {
      nodes.push_back(node);
    }
  }
  return nodes;
}

void Heads::OnApplied(const Block& block) {
  const SignerList& signers = core_.machine->signers();
  if (signers.last_slot != block.slot() || unreadable_slot_ != 0) {
    return;
  }
  signer_history_.Add(block, signers);
  collection_.reset();  // The keys that it waits for may be gone.
  recovery_requested_ = renewal_requested_ = false;
  next_loss_check_ = 0;
}

void Heads::Tick() {
  if (core_.effects.keep.empty() && !is_store_pending_) {
    stored_size_ = signer_history_.KeptSize();
  }
  Run();
}

void Heads::Run() {
  ServeSignRequests();
  readmissions_.Poll();
  if (signer_lists().empty()) {
    return;
  }
  CheckLostProofs();
  if (!IsRequested() && !signer_history_.NeedsKeptHead()) {
    collection_.reset();
  } else if (!collection_ &&
             (last_started_at_ == 0 || core_.now >= last_started_at_ + kHeadInterval)) {
    StartCollection();
  } else if (collection_ && core_.now >= collection_->asked_at + collection_->retry_interval) {
    // Replace a stalled collection: nobody can sign its size if pruning has dropped the hashes.
    const bool is_stalled =
        core_.now >= collection_->started_at + 2 * core_.QuorumRttAtLeast(kMaxHeadRetryInterval);
    is_stalled && collection_->size < requested_size_ && !signer_history_.NeedsKeptHead()
        ? StartCollection()
        : RequestSignatures();
  }
}

api::LostProofs Heads::ClassifyKeyHolders(const SignerList& list) const {
  api::LostProofs holders;
  for (const auto& [node, signer] : list.signers) {
    const SignerKey key = node == core_.options.self
                              ? core_.options.signer_key
                              : SignerKeyOf(core_, node, core_.election.IncarnationOf(node));
    (key == signer.key    ? holders.same_key
     : key == SignerKey{} ? holders.unknown_key
                          : holders.other_key)
        .push_back(node);
  }
  return holders;
}

void Heads::CheckLostProofs() {
  if (core_.now < next_loss_check_) {
    return;
  }
  next_loss_check_ = core_.now + kHeadInterval;
  const Slot applied = core_.machine->applied();
  api::LostProofs holders;
  const auto can_sign = [&](const SignerList& list) {
    holders = ClassifyKeyHolders(list);
    return holders.same_key.size() >= QuorumOf(list.signers.size());
  };
  const bool enough = std::ranges::any_of(
      signer_history_.TrustPaths(applied + 1),
      [&](SignerHistory::TrustPath path) { return std::ranges::all_of(path, can_sign); });
  // A quorum of the voters is a majority of the signers, unless the set of signers has changed.
  const bool only_silent = holders.other_key.empty() && !signer_lists().back().regrouped;
  // A node that is cut off or far behind can't judge this.
  if (enough || only_silent || core_.LeaderHint() == 0 || !core_.HasConnectedQuorum() ||
      applied + core_.options.recent_blocks < core_.MaxPeerDecided()) {
    keys_missing_since_ = 0;
    lost_proofs_.reset();
    recovery_requested_ = false;
  } else if (keys_missing_since_ == 0) {
    keys_missing_since_ = core_.now;
  } else if (lost_proofs_ || core_.now >= keys_missing_since_ + kLostProofsDelay) {
    lost_proofs_ = std::move(holders);
  }
}

void Heads::ServeSignRequests() {
  if (!core_.effects.keep.empty()) {
    return;  // Readmission relies on a kept head being on disk before it is sent.
  }
  std::erase_if(sign_requests_, [this](const auto& entry) {
    const auto& [node, ask] = entry;
    if (origin().empty() || ask.size > core_.machine->applied() + 1) {
      return false;  // This node has not applied that many blocks yet.
    }
    core_.effects.sign.push_back({node, ask.size, origin()});
    const auto next = std::ranges::upper_bound(kept_heads(), ask.kept, {}, &HeadToKeep::size);
    if (node != core_.options.self && next != kept_heads().end()) {
      core_.Send(node, KeptHead{next->note});
    }
    if (core_.leader && std::exchange(announced_size_, ask.size) < ask.size) {
      core_.last_heartbeat_at =
          0;  // The followers can sign only when they know that the blocks are decided.
    }
    return true;
  });
}

void Heads::StartCollection() {
  last_started_at_ = core_.now;
  const Slot last =
      signer_history_.NeedsKeptHead() ? signer_lists().back().last_slot : core_.machine->applied();
  collection_ =
      Collection{.size = last + 1,
                 .started_at = last_started_at_,
                 .retry_interval = core_.QuorumRttAtLeast(2 * core_.options.timing.heartbeat)};
  RequestSignatures();
}

void Heads::RequestSignatures() {
  collection_->asked_at = core_.now;
  collection_->retry_interval = std::min(2 * collection_->retry_interval, kMaxHeadRetryInterval);
  const AskHead ask{collection_->size, signer_history_.KeptSize()};
  for (const NodeId node : core_.election.peers()) {
    const bool signs =
        signer_history_.KeyAt(node, ask.size) != nullptr && !collection_->signatures.contains(node);
    // Any other node may have a kept head that this node lacks.
    if (core_.election.Heard(node, core_.now) && (signs || signer_history_.NeedsKeptHead())) {
      core_.Send(node, ask);
    }
  }
  if (!collection_->root) {
    sign_requests_[core_.options.self] = ask;
    ServeSignRequests();
  }
}

void Heads::OnOwnSignature(const Cosigned& own, chain::NoteSignature log) {
  if (collection_ && own.size == collection_->size) {
    collection_->root = own.root;
    collection_->log = std::move(log);
    OnCosigned(core_.options.self, own);
  }
}

void Heads::OnCosigned(NodeId from, const Cosigned& cosigned) {
  if (!collection_ || cosigned.size != collection_->size) {
    return;
  }
  // The chain may not name the sender's key, for example because the sender has lost its disk.
  const SignerKey* const key = signer_history_.KeyAt(from, cosigned.size);
  if (key != nullptr &&
      chain::IsCosignedBy(*key, {origin(), cosigned.size, cosigned.root}, cosigned.cosignature)) {
    collection_->signatures[from] = {*key, cosigned};
  }
  if (collection_->root) {
    CheckSignatures();
  }
}

void Heads::CheckSignatures() {
  std::erase_if(collection_->signatures, [this](const auto& entry) {
    const auto& [node, other] = entry;
    if (other.cosigned.root == *collection_->root) {
      return false;
    }
    forks_[node] = "node " + std::to_string(node) + " has signed another history of the first " +
                   std::to_string(collection_->size) + " blocks than node " +
                   std::to_string(core_.options.self) +
                   " has: run `cairn verify` on the directories of both";
    return true;
  });
  const auto has_signed = [this](const SignerList& list) {
    return IsSignedByMajority(*collection_, list);
  };
  const auto is_confirmed = [&](SignerHistory::TrustPath path) {
    return std::ranges::all_of(path, has_signed);
  };
  if (has_signed(signer_history_.ListAt(collection_->size)) &&
      std::ranges::any_of(signer_history_.TrustPaths(collection_->size), is_confirmed)) {
    FinishCollection();
  }
}

bool Heads::IsSignedByMajority(const Collection& collection, const SignerList& list) {
  const auto count = std::ranges::count_if(collection.signatures, [&](const auto& entry) {
    const auto signer = list.signers.find(entry.first);
    return signer != list.signers.end() && signer->second.key == entry.second.key;
  });
  return static_cast<std::size_t>(count) >= QuorumOf(list.signers.size());
}

CollectedHead Heads::MakeHead(const Collection& collection) const {
  chain::Note note{chain::FormatHead({origin(), collection.size, *collection.root}), {}};
  // A note may only have signatures of keys that the chain names, which excludes learners.
  if (collection.signatures.contains(core_.options.self)) {
    note.signatures.push_back(collection.log);
  }
  for (const auto& [node, signature] : collection.signatures) {
    note.signatures.push_back(chain::MakeCosignatureLine(
        chain::MakeVerifier(origin(), node, signature.key), signature.cosigned.cosignature));
  }
  return {collection.size, chain::FormatNote(note)};
}

void Heads::FinishCollection() {
  newest_ = MakeHead(*collection_);
  newest_started_at_ = collection_->started_at;
  collection_.reset();
  if (signer_history_.NeedsKeptHead() && TryKeep(newest_.note) && newest_.size < requested_size_) {
    last_started_at_ =
        0;  // A client waits for a larger head, so start the next collection at once.
  }
}

bool Heads::TryKeep(const std::string& note) {
  if (!signer_history_.TryKeep(note, core_.machine->applied())) {
    return false;
  }
  core_.effects.keep.push_back(kept_heads().back());
  keys_missing_since_ = next_loss_check_ = 0;
  return true;
}

void Heads::OnKeptHead(NodeId from, Incarnation incarnation, const KeptHead& kept) {
  readmissions_.OnKeptHead(from, incarnation, kept);
  if (!signer_lists().empty() && signer_history_.NeedsKeptHead() && TryKeep(kept.note)) {
    collection_.reset();
    last_started_at_ = 0;  // Start the next collection at once.
  }
}

}  // namespace cairn::replica
