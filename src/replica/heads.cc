#include "replica/heads.h"

#include <algorithm>

namespace cairn::replica {
namespace {

/// A node gathers no more heads than one in this time, however many clients want one.
constexpr Micros kHeadInterval = 100'000;
/// The longest pause between two questions for the same head.
constexpr Micros kLongestHeadPause = 2 * kSecond;
/// Known keys are too few for this time before proofs count as lost: kept heads may be on their way.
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
    newest_ = {};  // it may be old, though nothing has happened since
  }
  wanted_ = core_.machine->applied() + 1;
  wanted_until_ = core_.now + core_.options.timing.expire;
}

void Heads::OnApplied(const Block& block) {
  const SignerList& signers = core_.machine->signers();
  if (signers.last != block.slot() || missing_ != 0) {
    return;
  }
  succession_.Add(block, signers);
  collection_.reset();  // the keys that it waits for may be gone
  recover_ = false;
  watch_at_ = 0;
}

void Heads::Run() {
  Serve();
  newcomers_.Run();
  if (lists().empty()) {
    return;
  }
  Watch();
  const bool wanted = newest_.size < wanted_ && core_.now < wanted_until_;
  if (!wanted && !succession_.MustKeep()) {
    collection_.reset();
  } else if (!collection_ && (began_ == 0 || core_.now >= began_ + kHeadInterval)) {
    Begin();
  } else if (collection_ && core_.now >= collection_->asked_at + collection_->pause) {
    Ask();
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
  const std::size_t quorum = QuorumOf(core_.options.nodes.size());
  api::LostProofs holders;
  const bool enough = std::ranges::any_of(succession_.Vouchers(applied + 1), [&](const auto* list) {
    holders = HoldersOf(*list);
    return holders.same.size() >= quorum;
  });
  // A node that is cut off or far behind can't tell.
  if (enough || holders.other.empty() || core_.LeaderHint() == 0 || !core_.HasLinkedQuorum() ||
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
    return;  // a kept head is sent only when it is on the disk: Newcomers count on that
  }
  std::erase_if(asked_, [this](const auto& entry) {
    const auto& [node, ask] = entry;
    if (origin().empty() || ask.size > core_.machine->applied() + 1) {
      return false;  // it has not decided as much
    }
    core_.effects.sign.push_back({node, ask.size, origin()});
    const auto next = std::ranges::upper_bound(kept(), ask.kept, {}, &HeadToKeep::size);
    if (node != core_.options.self && next != kept().end()) {
      core_.Send(node, KeptHead{next->note});
    }
    return true;
  });
}

void Heads::Begin() {
  began_ = core_.now;
  const Slot last = succession_.MustKeep() ? lists().back().last : core_.machine->applied();
  collection_ =
      Collection{.size = last + 1, .pause = core_.AtLeast(2 * core_.options.timing.heartbeat)};
  Ask();
}

void Heads::Ask() {
  collection_->asked_at = core_.now;
  collection_->pause = std::min(2 * collection_->pause, kLongestHeadPause);
  const AskHead ask{collection_->size, succession_.KeptSize()};
  for (const NodeId node : core_.election.peers()) {
    // Who has signed already may have a kept head that this node lacks.
    if (core_.election.Heard(node, core_.now) &&
        (succession_.MustKeep() || !collection_->signed_by.contains(node))) {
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
  const Signers& signers = succession_.ListAt(cosigned.size).signers;
  const auto signer = signers.find(from);
  if (signer != signers.end() &&
      chain::IsCosignedBy(signer->second.key, {origin(), cosigned.size, cosigned.root},
                          cosigned.cosignature)) {
    collection_->signed_by[from] = {signer->second.key, cosigned};
  }  // else the chain does not name its key, for example because its disk was lost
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
  const auto has_signed = [this](const SignerList* list) { return IsSignedByMajority(*list); };
  if (has_signed(&succession_.ListAt(collection_->size)) &&
      std::ranges::any_of(succession_.Vouchers(collection_->size), has_signed)) {
    Finish();
  }
}

bool Heads::IsSignedByMajority(const SignerList& list) const {
  const auto count = std::ranges::count_if(collection_->signed_by, [&](const auto& entry) {
    const auto signer = list.signers.find(entry.first);
    return signer != list.signers.end() && signer->second.key == entry.second.key;
  });
  return static_cast<std::size_t>(count) >= QuorumOf(list.signers.size());
}

void Heads::Finish() {
  const Collection done = *std::exchange(collection_, std::nullopt);
  chain::Note note{chain::FormatHead({origin(), done.size, *done.root}), {done.log}};
  for (const auto& [node, each] : done.signed_by) {
    note.signatures.push_back(
        chain::LineOf(chain::VerifierOf(origin(), node, each.key), each.by.cosignature));
  }
  newest_ = {done.size, chain::FormatNote(note)};
  newest_began_ = began_;
  if (succession_.MustKeep() && Keep(newest_.note) && done.size < wanted_) {
    began_ = 0;  // a client waits for a larger head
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
    began_ = 0;  // asks at once for the next one
  }
}

}  // namespace cairn::replica
