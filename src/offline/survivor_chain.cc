#include "offline/survivor_chain.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "base/common/return_if_error.h"
#include "core/checkpoint/contents.h"
#include "core/kv/state_machine.h"
#include "offline/new_directories.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"
#include "storage/history/history_store.h"

namespace cairn::offline {
namespace {

/// Deletes the signed heads that cover blocks after `tip`, which are not in the new chain.
Status DropHeadsAbove(const std::string& directory, Slot tip) {
  const std::string heads = directory + "/history/heads";
  const Result<std::vector<std::string>> names = storage::ListFiles(heads, "");
  Status status = names.status();
  for (std::size_t i = 0; status.ok() && i < names->size(); ++i) {
    if (std::strtoull(names->at(i).c_str(), nullptr, 10) > tip + 1) {
      status = storage::DeleteDurably(heads + "/" + names->at(i));
    }
  }
  return status;
}

/// Returns the block at the survivor's base and the members after it, or nullopt if unreadable.
std::optional<std::pair<BlockPtr, Members>> MembersAtBase(const Survivor& owner) {
  const auto file = storage::CheckpointFile::Open(owner.path(), owner.base(),
                                                  owner.ledger->record().lifecycle.digest);
  const Result<BlockPtr> block =
      file.ok() ? checkpoint::ReadBlock(file.value()->reader(), owner.base()) : file.status();
  if (!block.ok()) {
    return std::nullopt;
  }
  kv::MemoryTable rows;
  for (const char* key : {"c", "n"}) {  // The members' rows (core/kv/state_machine.h).
    const Result<std::string> row = checkpoint::ReadTableRow(file.value()->reader(), key);
    if (row.ok()) {
      rows.Put(key, row.value());
    } else if (row.status().code() != Code::kNotFound) {
      return std::nullopt;
    }
  }
  const std::optional<Members> members = kv::MembersIn(rows);
  return members ? std::optional(std::pair(block.value(), *members)) : std::nullopt;
}

}  // namespace

Members SurvivorChain::ReadMembers() const {
  // Start at the highest block of the chain for which a state or a base records the members.
  BlockPtr block = survivors_.genesis;
  Members members = InitialMembers(survivors_.parameters.nodes);
  for (const Survivor& survivor : survivors_.all) {
    const std::optional<MembersAtBlock>& state = survivor.state_members;
    if (state && state->slot > block->slot() && state->slot <= chosen_.head().tip) {
      const Result<BlockPtr> state_block = chosen_.ledger->Read(state->slot);
      if (state_block.ok() && state_block.value() != nullptr &&
          state_block.value()->hash == state->hash) {
        block = state_block.value();
        members = state->members;
      }
    }
    if (survivor.base() > block->slot() && ContainsBaseOf(survivor)) {
      std::tie(block, members) = MembersAtBase(survivor).value_or(std::pair(block, members));
    }
  }
  while (block->slot() < chosen_.head().tip) {
    const Result<BlockPtr> next = ReadBlockAfter(*block);
    if (!next.ok()) {
      break;
    }
    block = next.value();
    members = MembersAfter(std::move(members), *block);
  }
  return members.entries.empty() ? InitialMembers(survivors_.parameters.nodes) : members;
}

Status SurvivorChain::CheckFormed() const {
  if (chosen_.head().tip > 0) {
    return Status::Ok();
  }
  if (chosen_.base() > 0) {
    return Status::Usage(fmt::format(
        "the blocks below slot {} in {} are pruned, and no later block is usable. Name a "
        "later slot with --up-to, name other directories, or restore a backup.",
        chosen_.base(), chosen_.ledger->path()));
  }
  const bool member = std::ranges::any_of(survivors_.all, [](const Survivor& each) {
    return each.directory->identity().formed || each.max_recorded_slot > 1;
  });
  return Status::Usage(
      "the chain in " + chosen_.ledger->path() + " has only the genesis block" +
      (member ? ", though its cluster has formed. Keep all directories as they are, and name one "
                "that has blocks, or a backup."
              : ". If the cluster has ever served, name a directory that it had then, or a backup. "
                "If it has not formed yet, there is nothing to recover: start all of its nodes."));
}

std::uintmax_t SurvivorChain::bytes() const {
  return storage::BytesOfFiles(chosen_.ledger->path()) +
         storage::BytesOfFiles(storage::CheckpointFolder(chosen_.path()));
}

Slot SurvivorChain::CountUndecided(Slot tip) const {
  // The chosen chain contains every block that any survivor knows to be decided.
  const Slot decided = std::ranges::max_element(survivors_.all, {}, &Survivor::decided)->decided;
  return tip - std::min(tip, decided);
}

bool SurvivorChain::ContainsBaseOf(const Survivor& owner) const {
  const Slot slot = owner.base();
  if (slot == 0 || slot > chosen_.head().tip) {
    return false;
  }
  const Result<BlockPtr> chosen_block = chosen_.ledger->Read(slot);
  const Result<BlockPtr> owner_block = owner.ledger->Read(slot);
  return !chosen_block.ok() || !owner_block.ok() || chosen_block.value() == nullptr ||
         owner_block.value() == nullptr || chosen_.ledger->IsSuspect(slot) ||
         chosen_block.value()->hash == owner_block.value()->hash;
}

Result<OldChain::Base> SurvivorChain::CopyBaseOf(const Survivor& owner,
                                                 const std::string& directory,
                                                 const Progress& progress) const {
  std::vector<Base> files;
  Status problem;
  for (const Survivor& survivor : survivors_.all) {
    const Result<Base> file = storage::CheckpointFile::Open(
        survivor.path(), owner.base(), owner.ledger->record().lifecycle.digest);
    if (file.ok()) {
      files.push_back(file.value());
    } else if (file.status().code() == Code::kOther) {
      return file.status();
    } else if (&survivor == &owner) {
      problem = file.status();
    }
  }
  if (files.empty()) {
    return Status::Integrity(problem.message());
  }
  const checkpoint::IndexPtr& index = files.front()->index();
  return StoreCheckpoint(directory, index, [&](std::size_t number) {
    progress(index->PartOffset(number), index->file_bytes());
    Result<std::string> part = files.front()->reader().ReadPart(number);
    for (auto file = files.begin() + 1; !part.ok() && file != files.end(); ++file) {
      part = (*file)->reader().ReadPart(number);
    }
    return part;
  });
}

Result<OldChain::Base> SurvivorChain::Open(const std::string& directory, const Progress& progress) {
  std::map<Slot, const Survivor*, std::greater<>> owners;
  for (const Survivor& survivor : survivors_.all) {
    if (ContainsBaseOf(survivor)) {
      owners.try_emplace(survivor.base(), &survivor);
    }
  }
  Status problem;
  for (const auto& [slot, owner] : owners) {
    Result<Base> file = CopyBaseOf(*owner, directory, progress);
    const Result<BlockPtr> block =
        file.ok() ? checkpoint::ReadBlock(file.value()->reader(), slot) : file.status();
    if (block.ok()) {
      last_ = block.value();
      return file;
    }
    if (file.ok() || file.status().code() != Code::kIntegrity) {
      return block.status();
    }
    problem = Status::Integrity(fmt::format(
        "the checkpoint of slot {} in {} replaces the pruned blocks, and none of these directories "
        "has all of it: {} Add the directory of another node, or restore a backup.",
        slot, owner->path(), file.status().message()));
  }
  const auto is_unpruned = [](const Survivor& each) {
    return each.base() == 0 && each.head().tip > 0;
  };
  return problem.ok() || std::ranges::any_of(survivors_.all, is_unpruned) ? Result<Base>(Base())
                                                                          : problem;
}

Result<std::vector<BlockPtr>> SurvivorChain::Next() {
  CAIRN_RETURN_IF_ERROR(CheckFormed());
  std::vector<BlockPtr> blocks;
  for (std::size_t bytes = 0; last_->slot() < chosen_.head().tip &&
                              blocks.size() < kMaxBatchBlocks && bytes < kMaxBatchBytes;) {
    Result<BlockPtr> block = ReadBlockAfter(*last_);
    CAIRN_RETURN_IF_ERROR(block.status());
    last_ = blocks.emplace_back(std::move(block).value());
    bytes += last_->encoded.size();
  }
  return blocks;
}

/// If the chosen survivor's block is uncertain or pruned, this prefers survivors that know the slot
/// to be decided.
Result<BlockPtr> SurvivorChain::ReadBlockAfter(const Block& parent) const {
  const Slot slot = parent.slot() + 1;
  std::vector<const Survivor*> sources = {&chosen_};
  if (chosen_.ledger->IsSuspect(slot) || slot < chosen_.base()) {
    for (const Survivor& other : survivors_.all) {
      const bool certain = slot <= other.decided && !other.ledger->IsSuspect(slot);
      sources.insert(certain ? sources.begin() : sources.end(), &other);
    }
  }
  for (const Survivor* source : sources) {
    Result<BlockPtr> block = source->ledger->Read(slot);
    if (!block.ok() ||
        (block.value() != nullptr && chain::VerifyLink(parent, *block.value()).ok())) {
      return block;
    }
  }
  return Status::Integrity(fmt::format(
      "the block of slot {} in {} is lost or damaged. Add the directory of another node that has "
      "the lost blocks.{}",
      slot, chosen_.ledger->path(),
      slot == 1 ? std::string()
                : fmt::format(" If there is none, --up-to {} discards all writes from that "
                              "block to slot {}.",
                              slot - 1, chosen_.head().tip)));
}

Status SurvivorChain::CopyHeads(const std::string& directory, Slot tip) const {
  for (const Survivor& survivor : survivors_.all) {
    CAIRN_RETURN_IF_ERROR(storage::CopyHeads(survivor.path(), directory));
  }
  return DropHeadsAbove(directory, tip);
}

}  // namespace cairn::offline
