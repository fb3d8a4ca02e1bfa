#pragma once
// The disk of one simulated node: it keeps what a ledger keeps, and loses what was not synced. Blocks
// below its base stay for the checks, which use Read; the node itself reads by ReadKept.

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/common/block.h"
#include "base/common/coding.h"
#include "core/chain/ed25519.h"
#include "core/chain/sha256.h"
#include "core/replica/effects.h"
#include "core/replica/proofs/heads.h"
#include "core/replica/replica.h"
#include "core/replica/transfer/file_fetch.h"
#include "sim/checkpoint.h"

namespace cairn::sim {

class Disk {
 public:
  Disk(const BlockPtr& genesis, Incarnation incarnation)
      : incarnation_(incarnation), blocks_{genesis} {}

  /// Writes one synced batch. If a crash comes first, nothing of it is written.
  void Commit(const replica::LedgerWrite& write) {
    blocks_.resize(write.head.tip + 1);
    rotten_ = rotten_ > write.head.tip ? 0 : rotten_;
    if (write.base && HasFile(write.base->block->slot(), write.base->digest)) {
      MoveBase(FileAt(write.base->block->slot()));
    }
    for (const BlockPtr& block : write.blocks) {
      blocks_.at(block->slot()) = block;
    }
    for (const BlockPtr& block : write.repaired) {
      if (block->slot() == rotten_) {
        rotten_ = 0;
      }
    }
    commits_ += replica::CountsAsCommit(write, head_) ? 1 : 0;
    head_ = write.head;
    version_ = replica::HeadVersionAfter(write, version_);
    member_ = member_ || head_.decided >= 1;
  }

  /// The node gets a new incarnation (R7): its blocks stay, its promises no longer count.
  void BeginAnew(Incarnation incarnation) {
    incarnation_ = incarnation;
    head_.promised = head_.accepted = {};
    ++commits_;
  }

  /// The ledger is lost. The files beside it still say whether the node was a member.
  void LoseLedger(Incarnation incarnation) {
    incarnation_ = incarnation;
    head_ = {};
    version_ = kFirstVersion;
    era_ = {};
    commits_ = 0;
    blocks_.resize(1);
    rotten_ = 0;
    base_ = nullptr;
    base_file_ = BaseFile::kReadable;
    files_.clear();
    rotten_part_.reset();
  }
  /// Whether the cluster that the node belongs to had formed.
  [[nodiscard]] bool member() const { return member_; }

  /// From now on every check of the block at the slot fails, until a sound copy replaces it.
  void Rot(Slot slot) { rotten_ = slot; }
  [[nodiscard]] bool rotten() const { return rotten_ != 0; }
  [[nodiscard]] bool IsRotten(Slot slot) const { return rotten() && slot == rotten_; }
  /// The same for a part of the base's file.
  void RotPart(std::optional<std::size_t> part) { rotten_part_ = part; }
  [[nodiscard]] std::optional<std::size_t> rotten_part() const { return rotten_part_; }
  /// Only a start notices these, so the node must be down.
  enum class BaseFile : std::uint8_t { kReadable, kIndexRotten, kMissing };
  void DamageBaseFile(BaseFile damage) { base_file_ = damage; }
  [[nodiscard]] BaseFile base_file() const { return base_file_; }
  [[nodiscard]] bool damaged() const {
    return rotten() || rotten_part_ || base_file_ != BaseFile::kReadable;
  }
  [[nodiscard]] std::vector<replica::Hole> holes() const {
    return rotten() ? std::vector<replica::Hole>{{rotten_, rotten_, blocks_.at(rotten_)->hash}}
                    : std::vector<replica::Hole>();
  }

  /// It replaces a file of the same slot.
  void StoreFile(const CheckpointPtr& file) {
    files_[file->base.slot] = file;
    if (file == base_) {
      base_file_ = BaseFile::kReadable;
      rotten_part_.reset();
    }
  }
  void RemoveFile(Slot slot) { files_.erase(slot); }
  /// Null if there is none.
  [[nodiscard]] CheckpointPtr FileAt(Slot slot) const {
    const auto found = files_.find(slot);
    return found == files_.end() ? nullptr : found->second;
  }
  [[nodiscard]] bool HasFile(Slot slot, const Hash& digest) const {
    return files_.contains(slot) && files_.at(slot)->base.digest == digest;
  }
  [[nodiscard]] std::size_t files() const { return files_.size(); }
  /// It also deletes the older files.
  void MoveBase(const CheckpointPtr& file) {
    base_ = file;
    std::ranges::copy(base_->chain, blocks_.begin());
    files_.erase(files_.begin(), files_.lower_bound(base_slot()));
    StoreFile(base_);
    rotten_ = rotten_ <= base_slot() ? 0 : rotten_;
  }
  /// Null if there is none.
  [[nodiscard]] const CheckpointPtr& base() const { return base_; }
  [[nodiscard]] Slot base_slot() const { return base_ ? base_->base.slot : 0; }
  /// Like Read, but a block below the base comes from the base's file, or is null.
  [[nodiscard]] BlockPtr ReadKept(Slot slot) const {
    if (slot >= base_slot()) {
      return Read(slot);
    }
    const auto kept = std::ranges::find(base_->kept, slot, &Block::slot);
    return kept == base_->kept.end() ? nullptr : *kept;
  }
  [[nodiscard]] replica::Part Serve(const replica::FetchPart& ask) const {
    replica::Part part{ask.slot, ask.of_index, ask.at};
    if (!HasFile(ask.slot, ask.digest) ||
        (ask.slot == base_slot() && base_file_ != BaseFile::kReadable)) {
      return part;
    }
    const CheckpointPtr file = FileAt(ask.slot);
    const checkpoint::Index& index = *file->reader.index();
    if (ask.of_index) {
      return replica::MakeIndexChunk(ask, index.bytes());
    }
    if (ask.at < index.part_count() && (file != base_ || rotten_part_ != ask.at)) {
      part.bytes = file->bytes.substr(index.PartOffset(ask.at), index.PartLength(ask.at));
    }
    return part;
  }

  [[nodiscard]] const replica::LedgerHead& head() const { return head_; }
  /// The cluster version in the head: an older program does not start.
  [[nodiscard]] ClusterVersion version() const { return version_; }
  [[nodiscard]] const Hash& era() const { return era_; }
  void SetEra(const Hash& era) { era_ = era; }
  /// From genesis to the tip.
  [[nodiscard]] const std::vector<BlockPtr>& blocks() const { return blocks_; }
  [[nodiscard]] const std::vector<std::string>& heads() const { return heads_; }
  [[nodiscard]] Incarnation incarnation() const { return incarnation_; }
  /// Each incarnation has a key of its own.
  [[nodiscard]] chain::SignerSeed seed() const {
    Writer w;
    return chain::Sha256(w.U64(incarnation_).U64(keys_lost_).bytes()).bytes;
  }
  /// Both files with the key are gone, and the node makes another one.
  void LoseKey() { ++keys_lost_; }
  void LoseHeads() { heads_.clear(); }
  [[nodiscard]] std::uint64_t commits() const { return commits_; }
  /// Stores a head that must be kept.
  void KeepHead(const std::string& note) { heads_.push_back(note); }
  /// Null above the tip.
  [[nodiscard]] const BlockPtr& Read(Slot slot) const {
    static const BlockPtr kNone;
    return slot < blocks_.size() ? blocks_[slot] : kNone;
  }
  /// `signers`: the slot of the last kIdentify request that is applied.
  [[nodiscard]] replica::KnownHeads ReadSigners(Slot signers) const {
    return replica::ReadSigners(
        signers, [this](Slot slot) { return IsRotten(slot) ? nullptr : ReadKept(slot); });
  }
  /// `applied`: the slot of the node's state, which shows that its block is decided.
  [[nodiscard]] replica::RecoveredState Recover(Slot signers, Slot applied = 0) const {
    replica::RecoveredState recovered{head_, {}, {}, commits_};
    recovered.head.decided = std::max(head_.decided, applied);
    recovered.heads = ReadSigners(signers);
    recovered.heads.kept = heads_;
    recovered.era = era_;
    recovered.base = base_ ? base_->base : replica::Base();
    for (const auto& [slot, file] : files_) {
      recovered.files.push_back(file->held);
    }
    for (Slot slot = base_slot(); slot <= head_.tip; ++slot) {
      recovered.block_bytes += blocks_.at(slot)->encoded.size();
    }
    recovered.holes = holes();
    for (Slot slot = recovered.head.decided; slot <= head_.tip; ++slot) {
      recovered.blocks.push_back(blocks_.at(slot));
    }
    return recovered;
  }

 private:
  Incarnation incarnation_;
  replica::LedgerHead head_;
  ClusterVersion version_ = kFirstVersion;
  Hash era_;
  std::uint64_t commits_ = 0;
  std::vector<BlockPtr> blocks_;  // by slot
  std::vector<std::string> heads_;
  std::uint64_t keys_lost_ = 0;
  Slot rotten_ = 0;  // 0: none
  bool member_ = false;
  std::map<Slot, CheckpointPtr> files_;
  CheckpointPtr base_;
  BaseFile base_file_ = BaseFile::kReadable;
  std::optional<std::size_t> rotten_part_;
};

}  // namespace cairn::sim
