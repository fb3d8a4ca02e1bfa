#include "sim/restores.h"

#include <algorithm>
#include <span>
#include <utility>
#include <variant>

#include "core/chain/closing.h"
#include "formats/backup/file_writer.h"
#include "sim/proofs.h"

namespace cairn::sim {
namespace {

constexpr Micros kOperatorsPause = 50'000;

/// The disk's base, if a block below `size` vouches for it.
CheckpointPtr BaseBelow(const Disk& disk, Slot size) {
  for (Slot slot = disk.base_slot(); disk.base() && slot < size; ++slot) {
    for (const Request& request : disk.Read(slot)->requests) {
      if (ParsePruneRequest(request).value_or(PruneRecord()).slot == disk.base_slot()) {
        return disk.base();
      }
    }
  }
  return nullptr;
}

/// One file with the node's blocks from `first` up to its newest head. `base` may stand for the first ones.
std::string BackupFile(const World& world, NodeId node, Slot first, const CheckpointPtr& base,
                       const chain::Proof& proof) {
  const Disk& disk = world.disk(node);
  const replica::Heads& heads = world.replica(node).heads();
  const Slot last = heads.newest().size - 1;
  std::string file;
  const auto sink = [&file](std::string_view bytes) {
    file += bytes;
    return Status::Ok();
  };
  backup::FileWriter writer(sink, {"sim", disk.Read(1)->hash, first,
                                   first == 0 ? Hash{} : disk.Read(first - 1)->hash, last});
  const auto add_heads = [&](Slot least, Slot most) {
    for (const replica::HeadToKeep& head : heads.kept_heads()) {
      if (head.size >= least && head.size <= most) {
        (void)writer.AddHead(head.note);
      }
    }
  };
  if (base) {
    const checkpoint::Index& index = *base->reader.index();
    (void)writer.AddIndex(index);
    for (std::size_t part = 0; part < index.part_count(); ++part) {
      (void)writer.AddPart(base->bytes.substr(index.PartOffset(part), index.PartLength(part)));
    }
    first = index.slot() + 1;
  }
  add_heads(1, first);
  for (Slot slot = first; slot <= last; ++slot) {
    (void)writer.AddBlock(disk.Read(slot)->encoded);
    add_heads(slot + 1, slot + 1);
  }
  (void)writer.Finish(chain::FormatProof(proof));
  return file;
}

}  // namespace

void Restores::BackUp(Random dice, int tries) {
  const NodeId node = world_->ids()[dice.Below(world_->ids().size())];
  world_->HoldBase(node, 6 * kOperatorsPause);
  world_->WantHead(node);
  world_->At(world_->now() + kOperatorsPause, [=, this]() mutable {
    if (!stopped_ && !BackUpFrom(node, dice) && tries > 1) {
      BackUp(dice, tries - 1);
    }
  });
}

bool Restores::BackUpFrom(NodeId node, Random& dice) {
  const Disk& disk = world_->disk(node);
  if (!world_->Up(node) || disk.rotten() || world_->replica(node).heads().newest().size == 0) {
    return false;
  }
  Prover prover(world_);
  const Result<chain::Proof> proof = prover.ProveNewestHead(node);
  if (!proof.ok()) {
    return false;
  }
  const Slot size = world_->replica(node).heads().newest().size;
  const auto is_continued = [&](const Series& series) {
    return series.chain.size() <= size &&
           series.chain.back()->hash == disk.Read(series.chain.size() - 1)->hash;
  };
  const bool continues = !series_.empty() && is_continued(series_.back()) && dice.Chance(0.6);
  Series& series = continues ? series_.back() : series_.emplace_back();
  // Without the base it stands for a series with archives. After its restore no node has the agreed file.
  if (!continues && dice.Chance(0.7)) {
    series.base = BaseBelow(disk, size);
  }
  series.files.push_back(BackupFile(*world_, node, series.chain.size(),
                                    continues ? nullptr : series.base, proof.value()));
  series.trusted = prover.trusted;
  series.chain = disk.blocks();
  series.chain.resize(size);
  world_->Note(continues ? Situation::kIncrementalBackup : Situation::kFullBackup);
  if (const Result<Kept> read = Read(series, 0); !read.ok()) {
    world_->Fail("D: a whole backup does not verify: " + read.status().message());
  }
  CheckDamaged(series, dice);
  return true;
}

void Restores::CheckDamaged(const Series& series, Random& dice) {
  Series damaged = series;
  std::string& file = damaged.files[dice.Below(damaged.files.size())];
  const std::uint64_t how = dice.Below(4);
  if (how == 0) {
    file[dice.Below(file.size())] ^= static_cast<char>(dice.Between(1, 127));
  } else if (how == 1) {
    file.resize(dice.Below(file.size()));
  } else {
    // Behind a whole frame, where no checksum objects. Most often the last frames are missing.
    std::vector<std::size_t> ends;
    for (std::size_t at = backup::kMagic.size() + 1; at < file.size();) {
      ends.push_back(at);
      at += backup::kFrameHeaderBytes + Reader(std::string_view(file).substr(at + 1)).U32() +
            backup::kFrameTrailerBytes;
    }
    file.resize(ends[ends.size() - 1 - dice.Below(how == 2 ? 2 : ends.size())]);
  }
  if (Read(damaged, 0).status().code() != Code::kIntegrity) {
    world_->Fail(std::string("D: a backup that is ") + (how == 0 ? "changed" : "cut") +
                 " is not refused as damaged");
  }
}

Result<Restores::Kept> Restores::Read(const Series& series, Slot slot) {
  std::vector<backup::Source> sources;
  sources.reserve(series.files.size());
  for (const std::string& file : series.files) {
    sources.push_back(backup::MemorySource("file " + std::to_string(sources.size() + 1), file));
  }
  backup::SeriesReader reader(std::move(sources), series.trusted);
  Kept kept;
  for (;;) {
    const Result<backup::Item> item = reader.Next();
    if (!item.ok()) {
      return item.status();
    }
    if (const auto* block = std::get_if<BlockPtr>(&item.value())) {
      if ((*block)->slot() <= slot) {
        kept.chain.push_back(*block);
      }
    } else if (const auto* head = std::get_if<backup::KeptHead>(&item.value())) {
      if (head->size <= slot + 1) {
        kept.heads.push_back(head->note);
      }
    } else if (const auto* base = std::get_if<backup::Base>(&item.value())) {
      if (!series.base || base->file.index()->digest() != series.base->base.digest) {
        return Status(Code::kOther, "it has another base than the node had");
      }
      kept.base = series.base;
      kept.chain = series.base->chain;
    } else {
      return kept;
    }
  }
}

void Restores::Restore(Random dice, int tries) {
  if (stopped_) {
    return;
  }
  const std::optional<Kept> kept = dice.Chance(series_.empty() ? 0.02 : 0.2) || tries == 1
                                       ? FromASurvivor(dice)
                                       : FromABackup(dice);
  if (kept) {
    Rebuild(*kept, dice);
  } else if (tries > 1) {
    world_->At(world_->now() + kOperatorsPause, [=, this] { Restore(dice, tries - 1); });
  }
}

std::optional<Restores::Kept> Restores::FromABackup(Random& dice) {
  if (series_.empty()) {
    return std::nullopt;
  }
  const Series& series = series_[dice.Below(series_.size())];
  const Slot last = series.chain.size() - 1;
  Slot slot = dice.Chance(0.4) ? last : dice.Between(1, last);
  if (series.base && (slot < series.base->base.slot || dice.Chance(0.2))) {
    slot = std::min(last, series.base->base.slot + dice.Below(3));  // mostly below its kPrune
  }
  for (const BlockPtr& block : std::span(series.chain).subspan(slot)) {
    // Only the closing block of a recovery says that the blocks below it are in doubt.
    if (Slot doubted = 0; chain::FindSkipTarget(*block) &&
                          ParseSkipRequest(block->requests.back(), &doubted) &&
                          slot + doubted >= block->slot()) {
      slot = std::max(slot, block->slot());
    }
  }
  Result<Kept> kept = Read(series, slot);
  const auto content = [](const BlockPtr& block) { return std::tie(block->hash, block->requests); };
  if (!kept.ok() || !std::ranges::equal(kept->chain, std::span(series.chain).first(slot + 1), {},
                                        content, content)) {
    world_->Fail("D: a backup does not give the chain up to slot " + std::to_string(slot));
    return std::nullopt;
  }
  world_->Note(Situation::kRestored);
  return std::move(kept).value();
}

std::optional<Restores::Kept> Restores::FromASurvivor(Random& dice) {
  const Disk& disk = world_->disk(world_->ids()[dice.Below(world_->ids().size())]);
  if (disk.rotten() || disk.head().decided < std::max<Slot>(1, world_->closing())) {
    return std::nullopt;
  }
  const Slot doubted = disk.head().tip - disk.head().decided;
  if (doubted > 0) {
    series_.clear();  // they may have other blocks at the slots in doubt, and would not say so
  }
  world_->Note(Situation::kRecovered);
  return Kept{disk.blocks(), disk.heads(), doubted, disk.base()};
}

void Restores::Rebuild(const Kept& kept, Random& dice) {
  kv::MemoryTable table;
  kv::StateMachine fold = world_->NewMachine(&table);
  for (const BlockPtr& block : std::span(kept.chain).subspan(1)) {
    fold.Apply(*block);
  }
  // All machines that are on become the voters, whatever the kept chain says of them.
  world_->RenewKeys();
  chain::ClosingOptions wanted{.version = fold.version(),
                               .members = fold.members(),
                               .signers = fold.signers(),
                               .blocks_in_doubt = kept.doubted};
  wanted.highest_revision = fold.revision();
  std::vector<Disk> disks;
  std::vector<NodeId> go_on;
  const double share = dice.Chance(0.3) ? 0 : 0.7;
  for (const NodeId id : world_->ids()) {
    const Disk& disk = disks.emplace_back(kept.chain.front(), dice.Next() | 1);
    wanted.nodes.push_back({.id = id, .address = world_->AddressOf(id)});
    wanted.keys[id] = {disk.incarnation(), chain::DerivePublicKey(disk.seed())};
    if (dice.Chance(share) && !world_->disk(id).rotten()) {
      go_on.push_back(id);
    }
  }
  if (!HaveSameNodes(wanted.keys, fold.incarnations())) {
    world_->Note(Situation::kRestoredWithOtherMembers);
  } else if (fold.members().changed_slot == 0 && dice.Chance(0.5)) {
    wanted.nodes = fold.members().entries;  // As in `cairn recover` without a cluster file.
  }
  if (kept.base && fold.retention().agreed.slot < kept.base->base.slot) {
    wanted.prune =
        MakePruneRequest({kept.base->base.slot, kept.base->base.digest, kept.base->revision});
  }
  const Result<BlockPtr> closing =
      chain::SealClosingBlock(*kept.chain.back(), wanted, world_->TrueTime());
  if (!closing.ok()) {
    return world_->Fail("D1: no closing block: " + closing.status().message());
  }
  const Slot tip = closing.value()->slot();
  const Ballot ballot{1, world_->ids().front(), disks.front().incarnation()};
  replica::LedgerWrite write{true, true, {ballot, ballot, tip, tip}, kept.chain, {}};
  write.blocks.push_back(closing.value());
  for (Disk& disk : disks) {
    disk.SetEra(closing.value()->hash);
    disk.Commit(write);
    if (kept.base) {
      disk.MoveBase(kept.base);
      world_->Note(Situation::kRestoredWithABase);
    }
    std::ranges::for_each(kept.heads, [&disk](const std::string& note) { disk.KeepHead(note); });
  }
  if (world_->era() > 0) {
    world_->Note(Situation::kRestoredAgain);
  }
  world_->BeginEra(disks, go_on);
  if (dice.Chance(0.5)) {
    const NodeId wiped = world_->ids()[dice.Below(world_->ids().size())];
    world_->At(world_->now() + dice.Below(kSecond), [this, wiped] {
      if (!stopped_) {
        world_->LoseDisk(wiped);
      }
    });
  }
}

}  // namespace cairn::sim
