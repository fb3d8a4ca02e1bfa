#include "core/replica/proofs/heads.h"

#include <algorithm>

#include "base/text/text.h"
#include "core/chain/recovery.h"

namespace cairn::replica {
namespace {

/// A node collects at most one head per interval, however many clients request one.
constexpr Micros kHeadInterval = 100'000;
constexpr Micros kLongestHeadPause = 2 * kSecond;
/// Proofs count as lost only after this long with too few keys, as kept heads may be in flight.
constexpr Micros kLostAfter = 2 * kSecond;

}  // namespace

Heads::Heads(Core& core, KnownHeads known)
    : core_(core), newcomers_(core), unread_(std::move(known.kept)) {
  if (known.lists.empty() && known.missing == 0) {
    known.missing = core_.machine->signers().last;
  }
  KnowSigners(std::move(known));
}

void Heads::KnowSigners(KnownHeads known) {
  missing_ = known.missing;
  if (missing_ == 0) {
    known.kept = std::exchange(unread_, {});
    succession_ = Succession(std::move(known), core_.machine->applied());
  }
}

void Heads::Want() {
  if (core_.now - newest_began_ > kHeadInterval) {
    newest_ = {};  // The head's signatures may be old, although no block has followed.
  }
  wanted_ = core_.machine->applied() + 1;
  wanted_until_ = core_.now + core_.options.timing.expire;
}

void Heads::WantRecovery() {
  recover_ = lost_.has_value() && core_.leader.has_value();
  renew_ = ProofsAreLong() && core_.leader.has_value();
}

bool Heads::ProofsAreLong() const { return succession_.KeyChanges() >= chain::kKeyChangesToWarn; }

std::string Heads::LongProofsWarning() const {
  if (!ProofsAreLong()) {
    return "";
  }
  return "proofs contain " + text::CountText(succession_.KeyChanges()) + " changes of keys. At " +
         std::to_string(chain::kMaxKeyChanges) +
         " the cluster shortens them, and offline verifiers then need a value for "
         "--accept-recovery. To choose the time, run `cairn key recover`";
}

bool Heads::IsRenewalDue() const {
  return (renew_ || succession_.KeyChanges() >= chain::kMaxKeyChanges) && !succession_.MustKeep();
}

std::string Heads::Awaited() const {
  if (missing_ != 0) {
    return "the repair of block " + std::to_string(missing_) + ", which names signing keys";
  }
  if (IsNamingSigners(core_) ||
      RequestToRegroup(core_, core_.log().IncarnationsAt(core_.log().tip()))) {
    return "the block that names the signing keys of the voters";
  }
  const Slot list = succession_.regrouped_at();
  const auto stores = [&](NodeId node) {
    return (node == core_.options.self ? stored_ : core_.election.Last(node)->kept) > list;
  };
  if (list == 0 || core_.HasQuorum(core_.members(), stores)) {
    return "";
  }
  if (succession_.KeptSize() > list) {
    return "a quorum to store the signed head that leads verifiers to the new voters";
  }
  const std::vector<NodeId> nodes = YetToSign();
  return (nodes.empty() ? "the voters" : text::NodesText(nodes)) +
         " to sign the head that leads verifiers to the new voters" +
         (lost_
              ? "; if their keys are gone, the change stays open until you run `cairn key recover`"
              : "");
}

std::vector<NodeId> Heads::YetToSign() const {
  std::vector<NodeId> nodes;
  for (NodeId node = 1; collection_ && node <= kMaxNodes; ++node) {
    if (succession_.KeyAt(node, collection_->size) != nullptr &&
        !collection_->signed_by.contains(node)) {
      nodes.push_back(node);
    }
  }
  return nodes;
}

void Heads::OnApplied(const Block& block) {
  const SignerList& signers = core_.machine->signers();
  if (signers.last != block.slot() || missing_ != 0) {
    return;
  }
  succession_.Add(block, signers);
  collection_.reset();  // The keys that it waits for may be gone.
  recover_ = renew_ = false;
  watch_at_ = 0;
}

void Heads::Tick() {
  if (core_.effects.keep.empty() && !unstored_) {
    stored_ = succession_.KeptSize();
  }
  Run();
}

void Heads::Run() {
  Serve();
  newcomers_.Run();
  if (lists().empty()) {
    return;
  }
  Watch();
  if (!IsWanted() && !succession_.MustKeep()) {
    collection_.reset();
  } else if (!collection_ && (began_ == 0 || core_.now >= began_ + kHeadInterval)) {
    Begin();
  } else if (collection_ && core_.now >= collection_->asked_at + collection_->pause) {
    // Replace a stalled collection: nobody can sign its size if pruning has dropped the hashes.
    const bool is_stalled = core_.now >= collection_->began + 2 * core_.AtLeast(kLongestHeadPause);
    is_stalled && collection_->size < wanted_ && !succession_.MustKeep() ? Begin() : Ask();
  }
}

api::LostProofs Heads::HoldersOf(const SignerList& list) const {
  api::LostProofs holders;
  for (const auto& [node, signer] : list.signers) {
    const SignerKey key = node == core_.options.self
                              ? core_.options.key
                              : KeyOf(core_, node, core_.election.IncarnationOf(node));
    (key == signer.key    ? holders.same
     : key == SignerKey{} ? holders.silent
                          : holders.other)
        .push_back(node);
  }
  return holders;
}

void Heads::Watch() {
  if (core_.now < watch_at_) {
    return;
  }
  watch_at_ = core_.now + kHeadInterval;
  const Slot applied = core_.machine->applied();
  api::LostProofs holders;
  const auto can_sign = [&](const SignerList& list) {
    holders = HoldersOf(list);
    return holders.same.size() >= QuorumOf(list.signers.size());
  };
  const bool enough =
      std::ranges::any_of(succession_.Vouchers(applied + 1),
                          [&](Succession::Way way) { return std::ranges::all_of(way, can_sign); });
  // A quorum of the voters is a majority of the signers, unless the set of signers has changed.
  const bool only_silent = holders.other.empty() && !lists().back().regrouped;
  // A node that is cut off or far behind can't judge this.
  if (enough || only_silent || core_.LeaderHint() == 0 || !core_.HasLinkedQuorum() ||
      applied + core_.options.recent_blocks < core_.GoalSlot()) {
    short_since_ = 0;
    lost_.reset();
    recover_ = false;
  } else if (short_since_ == 0) {
    short_since_ = core_.now;
  } else if (lost_ || core_.now >= short_since_ + kLostAfter) {
    lost_ = std::move(holders);
  }
}

void Heads::Serve() {
  if (!core_.effects.keep.empty()) {
    return;  // Readmission relies on a kept head being on disk before it is sent.
  }
  std::erase_if(asked_, [this](const auto& entry) {
    const auto& [node, ask] = entry;
    if (origin().empty() || ask.size > core_.machine->applied() + 1) {
      return false;  // This node has not applied that many blocks yet.
    }
    core_.effects.sign.push_back({node, ask.size, origin()});
    const auto next = std::ranges::upper_bound(kept(), ask.kept, {}, &HeadToKeep::size);
    if (node != core_.options.self && next != kept().end()) {
      core_.Send(node, KeptHead{next->note});
    }
    if (core_.leader && std::exchange(announced_, ask.size) < ask.size) {
      core_.beat_at = 0;  // The followers can sign only when they know that the blocks are decided.
    }
    return true;
  });
}

void Heads::Begin() {
  began_ = core_.now;
  const Slot last = succession_.MustKeep() ? lists().back().last : core_.machine->applied();
  collection_ = Collection{.size = last + 1,
                           .began = began_,
                           .pause = core_.AtLeast(2 * core_.options.timing.heartbeat)};
  Ask();
}

void Heads::Ask() {
  collection_->asked_at = core_.now;
  collection_->pause = std::min(2 * collection_->pause, kLongestHeadPause);
  const AskHead ask{collection_->size, succession_.KeptSize()};
  for (const NodeId node : core_.election.peers()) {
    const bool signs =
        succession_.KeyAt(node, ask.size) != nullptr && !collection_->signed_by.contains(node);
    // Any other node may have a kept head that this node lacks.
    if (core_.election.Heard(node, core_.now) && (signs || succession_.MustKeep())) {
      core_.Send(node, ask);
    }
  }
  if (!collection_->root) {
    asked_[core_.options.self] = ask;
    Serve();
  }
}

void Heads::TakeSignature(const Cosigned& own, chain::NoteSignature log) {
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
  const SignerKey* const key = succession_.KeyAt(from, cosigned.size);
  if (key != nullptr &&
      chain::IsCosignedBy(*key, {origin(), cosigned.size, cosigned.root}, cosigned.cosignature)) {
    collection_->signed_by[from] = {*key, cosigned};
  }
  if (collection_->root) {
    Weigh();
  }
}

void Heads::Weigh() {
  std::erase_if(collection_->signed_by, [this](const auto& entry) {
    const auto& [node, other] = entry;
    if (other.by.root == *collection_->root) {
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
  const auto vouches = [&](Succession::Way way) { return std::ranges::all_of(way, has_signed); };
  if (has_signed(succession_.ListAt(collection_->size)) &&
      std::ranges::any_of(succession_.Vouchers(collection_->size), vouches)) {
    Finish();
  }
}

bool Heads::IsSignedByMajority(const Collection& collection, const SignerList& list) {
  const auto count = std::ranges::count_if(collection.signed_by, [&](const auto& entry) {
    const auto signer = list.signers.find(entry.first);
    return signer != list.signers.end() && signer->second.key == entry.second.key;
  });
  return static_cast<std::size_t>(count) >= QuorumOf(list.signers.size());
}

GatheredHead Heads::HeadOf(const Collection& whole) const {
  chain::Note note{chain::FormatHead({origin(), whole.size, *whole.root}), {}};
  // A note may only have signatures of keys that the chain names, which excludes learners.
  if (whole.signed_by.contains(core_.options.self)) {
    note.signatures.push_back(whole.log);
  }
  for (const auto& [node, each] : whole.signed_by) {
    note.signatures.push_back(
        chain::LineOf(chain::VerifierOf(origin(), node, each.key), each.by.cosignature));
  }
  return {whole.size, chain::FormatNote(note)};
}

void Heads::Finish() {
  newest_ = HeadOf(*collection_);
  newest_began_ = collection_->began;
  collection_.reset();
  if (succession_.MustKeep() && Keep(newest_.note) && newest_.size < wanted_) {
    began_ = 0;  // A client waits for a larger head, so start the next collection at once.
  }
}

bool Heads::Keep(const std::string& note) {
  if (!succession_.Keep(note, core_.machine->applied())) {
    return false;
  }
  core_.effects.keep.push_back(kept().back());
  short_since_ = watch_at_ = 0;
  return true;
}

void Heads::OnKeptHead(NodeId from, Incarnation incarnation, const KeptHead& kept) {
  newcomers_.OnKeptHead(from, incarnation, kept);
  if (!lists().empty() && succession_.MustKeep() && Keep(kept.note)) {
    collection_.reset();
    began_ = 0;  // Start the next collection at once.
  }
}

}  // namespace cairn::replica
