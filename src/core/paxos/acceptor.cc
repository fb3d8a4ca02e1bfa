#include "core/paxos/acceptor.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/common/check.h"
#include "base/common/limits.h"
#include "core/paxos/quorum.h"

namespace cairn::paxos {
namespace {

bool IsChain(const std::vector<BlockPtr>& blocks) {
  for (std::size_t i = 1; i < blocks.size(); ++i) {
    if (blocks[i]->slot() != blocks[i - 1]->slot() + 1 ||
        blocks[i]->header.parent != blocks[i - 1]->hash) {
      return false;
    }
  }
  return true;
}

}  // namespace

Acceptor::Acceptor(Ballot promised, Ballot accepted, Log log)
    : promised_(promised), accepted_(accepted), log_(std::move(log)) {
  CAIRN_CHECK(accepted_ <= promised_, "R1: accepted <= promised");
}

bool Acceptor::IsVoter(NodeId self, Incarnation incarnation) const {
  const Slot known = std::max(log_.decided(), std::min<Slot>(1, log_.tip()));
  return log_.MembersAt(known).IsVoter(self, incarnation);
}

std::variant<std::monostate, Promise, Refuse> Acceptor::OnPrepare(const Prepare& prepare) {
  if (prepare.ballot < promised_) {
    return Refuse{promised_};
  }
  if (prepare.ballot == accepted_) {
    return std::monostate{};  // phase 1 of that ballot is over
  }
  if (prepare.ballot > promised_) {
    Raise(prepare.ballot);
  }  // else the promise got lost: nothing was accepted since, so it can be sent again
  Promise promise{prepare.ballot, accepted_, log_.tip(), log_.decided(), {}, log_.tip_hash()};
  if (std::tie(accepted_, promise.tip) > std::tie(prepare.accepted, prepare.tip)) {
    if (log_.Has(prepare.tip, prepare.tip_hash)) {
      promise.blocks = log_.From(prepare.tip + 1);
    } else {
      const bool in_memory = log_.first() <= prepare.decided + 1;
      promise.blocks = log_.From((in_memory ? prepare.decided : log_.decided()) + 1);
    }
  }
  return promise;
}

bool Acceptor::Continues(const AcceptSync& sync) const {
  const Slot decided = log_.decided();
  const Hash& mine = log_.At(decided)->hash;
  if (sync.blocks.empty()) {
    return log_.Has(sync.tip, sync.tip_hash);
  }
  const Slot first = sync.blocks.front()->slot();
  if (first > decided) {
    return log_.Has(first - 1, sync.blocks.front()->header.parent);
  }
  return sync.blocks[decided - first]->hash == mine;
}

Verdict Acceptor::OnAcceptSync(const AcceptSync& sync) {
  if (sync.ballot < promised_) {
    return Verdict::kRefused;
  }
  const bool well_formed = sync.decided <= sync.tip && IsChain(sync.blocks) &&
                           (sync.blocks.empty() || (sync.blocks.back()->slot() == sync.tip &&
                                                    sync.blocks.back()->hash == sync.tip_hash));
  if (!well_formed || sync.tip < log_.decided()) {
    return Verdict::kNothing;  // an older leader: what is decided stays (R5)
  }
  if (sync.ballot == accepted_ && sync.tip <= log_.tip()) {
    if (!log_.Has(sync.tip, sync.tip_hash)) {
      return Verdict::kNothing;
    }
    matched_ = std::max(matched_, sync.tip);
    OnDecided(sync.ballot, sync.decided);
    return Verdict::kAccepted;
  }
  if (!Continues(sync)) {
    // Above the decided slot this log may have changed, or it is a different one.
    const Slot on = sync.blocks.empty() ? sync.tip : sync.blocks.front()->slot() - 1;
    return on > log_.decided() ? Verdict::kBehind : Verdict::kNothing;
  }
  Raise(sync.ballot);
  accepted_ = sync.ballot;
  ReplaceAfterDecided(sync.blocks, sync.tip);
  matched_ = sync.tip;
  OnDecided(sync.ballot, sync.decided);
  return Verdict::kAccepted;
}

Verdict Acceptor::OnAccept(const Accept& accept) {
  if (accept.ballot < promised_) {
    return Verdict::kRefused;
  }
  const Slot slot = accept.block->slot();
  if (accept.decided > slot + kMaxSlotLeap) {
    return Verdict::kNothing;  // no leader can say so
  }
  if (accept.ballot != promised_ || accept.ballot != accepted_ || slot > log_.tip() + 1) {
    return Verdict::kBehind;
  }
  if (!log_.Has(slot, accept.block->hash)) {
    if (slot == 0 || !log_.Has(slot - 1, accept.block->header.parent)) {
      return slot <= log_.first() ? Verdict::kNothing : Verdict::kBehind;
    }
    if (slot <= log_.tip()) {
      return Verdict::kNothing;  // learned as decided from a newer leader: this one is deposed
    }
    Append(accept.block);
  }
  matched_ = std::max(matched_, slot);
  OnDecided(accept.ballot, accept.decided);
  return Verdict::kAccepted;
}

void Acceptor::OnDecided(const Ballot& ballot, Slot decided) {
  // A follower that is further behind gets its blocks as decided ones, so a false number that is
  // extreme decides nothing.
  if (ballot == accepted_ && decided <= matched_ + kMaxSlotLeap) {
    SetDecided(std::min(decided, matched_));
  }
}

void Acceptor::OnLeaderVote(const Accepted& vote) {
  // A vote may overtake its blocks. A false number that is extreme must decide nothing.
  if (vote.ballot == accepted_ && vote.tip <= matched_ + kMaxSlotsInFlight) {
    leader_vote_ = vote;
  }
}

void Acceptor::DecideWithLeader(NodeId self, Incarnation incarnation, const Accepted& own_vote) {
  const Slot both = std::min({leader_vote_.tip, own_vote.tip, matched_});
  if (both > log_.decided() && leader_vote_.ballot == accepted_ && own_vote.ballot == accepted_ &&
      only_appended_ && DecidesWithLeader(log_, accepted_, self, incarnation)) {
    SetDecided(both);
  }
}

bool Acceptor::Contradicts(std::span<const BlockPtr> blocks) const {
  const Block* before = nullptr;
  for (const BlockPtr& block : blocks) {
    const Slot slot = block->slot();
    const bool follows = before == nullptr || slot > before->slot() + 1 ||
                         (slot > before->slot() && block->header.parent == before->hash);
    const bool fits = slot <= log_.decided()
                          ? slot < log_.first() || log_.Has(slot, block->hash)
                          : slot > log_.decided() + 1 || log_.Has(slot - 1, block->header.parent);
    if (!follows || !fits) {
      return true;
    }
    before = block.get();
  }
  return false;
}

bool Acceptor::Contradicts(const Promise& promise) const {
  if (promise.decided < log_.decided() || promise.decided > promise.tip) {
    return false;
  }
  const bool other_tip = promise.tip == log_.decided() && promise.tip_hash != Hash{} &&
                         !log_.Has(promise.tip, promise.tip_hash);
  return other_tip || Contradicts(promise.blocks);
}

bool Acceptor::Learn(std::span<const BlockPtr> blocks) {
  bool replaced = false;
  for (const BlockPtr& block : blocks) {
    const Slot slot = block->slot();
    if (slot <= log_.decided()) {
      CAIRN_CHECK(slot < log_.first() || log_.Has(slot, block->hash),
                  "R5: two different blocks are known as decided at one slot");
      continue;
    }
    if (slot != log_.decided() + 1) {
      break;
    }
    CAIRN_CHECK(log_.Has(slot - 1, block->header.parent),
                "R5: two different blocks are known as decided at one slot");
    if (!log_.Has(slot, block->hash)) {
      replaced = replaced || slot <= log_.tip();
      CutTo(slot - 1);
      Append(block);
    }
    SetDecided(slot);
  }
  return replaced;
}

void Acceptor::StartBallot(const Ballot& ballot) {
  CAIRN_CHECK(ballot > promised_, "R1: a promise only goes up");
  Raise(ballot);
}

void Acceptor::Adopt(const Promise& best) {
  CAIRN_CHECK(best.tip >= log_.decided(), "R3: the adopted log holds all that is decided");
  std::span<const BlockPtr> blocks = best.blocks;
  if (!blocks.empty()) {
    const Slot first = blocks.front()->slot();
    CAIRN_CHECK(first <= log_.decided() + 1, "R3: the adopted log has no gap");
    const std::size_t known = log_.decided() + 1 - first;
    const Hash& on = known == 0 ? blocks.front()->header.parent : blocks[known - 1]->hash;
    CAIRN_CHECK(log_.Has(log_.decided(), on), "R3: the adopted log holds all that is decided");
  } else {
    CAIRN_CHECK(best.tip == log_.decided(), "R3: an adopted log without blocks is all decided");
  }
  ReplaceAfterDecided(blocks, best.tip);
  AdoptOwn();
}

void Acceptor::AdoptOwn() {
  CAIRN_CHECK(accepted_ < promised_, "R3: a ballot begins with one log");
  accepted_ = promised_;
  matched_ = log_.tip();
  NoteChange();
}

void Acceptor::Extend(BlockPtr block) {
  CAIRN_CHECK(accepted_ == promised_, "R4: a leader extends a log that is in its ballot");
  Append(std::move(block));
  matched_ = log_.tip();
}

Acceptor::Changes Acceptor::TakeChanges() {
  Changes changes{changed_, promise_changed_, {}, only_appended_};
  if (first_unwritten_ != 0) {
    changes.blocks = log_.From(first_unwritten_);
  }
  changed_ = promise_changed_ = false;
  only_appended_ = true;
  first_unwritten_ = 0;
  unwritten_bytes_ = 0;
  return changes;
}

void Acceptor::NoteChange() {
  changed_ = true;
  only_appended_ = false;
}

void Acceptor::SetDecided(Slot slot) {
  // The decided slot becomes durable with the next block, but decided members at once: after a
  // crash of all nodes, a majority must know by itself who may vote (R7, R12).
  if (log_.Decide(slot)) {
    NoteChange();
  }
}

void Acceptor::Raise(const Ballot& ballot) {
  if (ballot > promised_) {
    promised_ = ballot;
    promise_changed_ = true;
    NoteChange();
  }
}

void Acceptor::ReplaceAfterDecided(std::span<const BlockPtr> blocks, Slot tip) {
  for (const BlockPtr& block : blocks) {
    if (block->slot() <= log_.decided() || log_.Has(block->slot(), block->hash)) {
      continue;
    }
    CutTo(block->slot() - 1);
    Append(block);
  }
  CutTo(std::max(tip, log_.decided()));
  NoteChange();
}

void Acceptor::Append(BlockPtr block) {
  if (first_unwritten_ == 0) {
    first_unwritten_ = block->slot();
  }
  unwritten_bytes_ += block->encoded.size();
  log_.Append(std::move(block));
  changed_ = true;
}

void Acceptor::CutTo(Slot slot) {
  if (slot >= log_.tip()) {
    return;
  }
  log_.CutTo(slot);
  matched_ = std::min(matched_, slot);
  NoteChange();
  if (first_unwritten_ > slot) {
    first_unwritten_ = 0;
  }
}

}  // namespace cairn::paxos
