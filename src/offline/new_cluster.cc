#include "offline/new_cluster.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "common/roster.h"
#include "storage/files/files.h"
#include "storage/history/history_store.h"
#include "storage/ledger/ledger.h"

namespace cairn::offline {
namespace {

namespace fs = std::filesystem;

// The chain is copied in pieces. Each new ledger syncs once per piece.
constexpr std::size_t kPieceBlocks = 4096;
constexpr std::size_t kPieceBytes = std::size_t{8} << 20;
// A ledger is written twice, to its log and to its tables; then the log is deleted.
constexpr std::uintmax_t kRoomFactor = 2;
constexpr std::uintmax_t kRoomForRest = std::uintmax_t{16} << 20;

std::string NodeName(NodeId node) { return "node" + std::to_string(node); }

/// Removes what an earlier attempt left. Usage if anything there can't come from one.
Status ClearPartial(const std::string& partial) {
  std::error_code error;
  fs::directory_iterator entry(partial, error);
  if (error == std::errc::no_such_file_or_directory) {
    return Status::Ok();
  }
  for (; !error && entry != fs::directory_iterator(); entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    bool ours = false;
    for (NodeId node = 1; node <= kMaxNodes; ++node) {
      ours = ours || name == NodeName(node);
    }
    if (!ours) {
      return Status::Usage(entry->path().string() +
                           " is in the way: the new directories are made "
                           "in " +
                           partial + " first. Name another place with --out.");
    }
  }
  return error ? storage::SystemError("read the directory", partial, error.value(),
                                      "Name another place with --out.")
               : storage::DeleteTree(partial);
}

Status CheckRoom(const Survivor& survivor, std::size_t nodes, const std::string& partial) {
  std::error_code error;
  const fs::space_info space = fs::space(partial, error);
  if (error) {
    return storage::SystemError("ask for the room of", partial, error.value());
  }
  const std::uintmax_t needed =
      nodes * (storage::BytesOfFiles(survivor.ledger->path()) * kRoomFactor + kRoomForRest);
  return space.available >= needed
             ? Status::Ok()
             : Status::Other(fmt::format(
                   "there is no room for the directories of {} nodes in {}: they may take {} MiB "
                   "while they are written, and {} MiB are free. Name another place with --out.",
                   nodes, partial, needed >> 20, space.available >> 20));
}

/// The chain of the chosen survivor, read in pieces. Each block is verified against the one before.
class Chain {
 public:
  Chain(const Survivors& survivors, std::size_t chosen)
      : survivors_(survivors), chosen_(survivors.all[chosen]), last_(survivors.genesis) {}

  [[nodiscard]] const BlockPtr& last() const { return last_; }
  [[nodiscard]] Slot tip() const { return chosen_.head().tip; }
  /// Requires: last() is below the tip.
  Result<std::vector<BlockPtr>> Next() {
    std::vector<BlockPtr> blocks;
    for (std::size_t bytes = 0;
         last_->slot() < tip() && blocks.size() < kPieceBlocks && bytes < kPieceBytes;) {
      Result<BlockPtr> block = Above();
      if (!block.ok()) {
        return block.status();
      }
      last_ = blocks.emplace_back(std::move(block).value());
      bytes += last_->encoded.size();
    }
    return blocks;
  }

 private:
  /// The block that stands on last(). Where the chosen one is in doubt, those that are certain of
  /// the slot come first.
  [[nodiscard]] Result<BlockPtr> Above() const {
    const Slot slot = last_->slot() + 1;
    std::vector<const Survivor*> sources = {&chosen_};
    if (chosen_.ledger->InDoubt(slot)) {
      for (const Survivor& other : survivors_.all) {
        const bool certain = slot <= other.decided && !other.ledger->InDoubt(slot);
        sources.insert(certain ? sources.begin() : sources.end(), &other);
      }
    }
    for (const Survivor* source : sources) {
      Result<BlockPtr> block = source->ledger->Read(slot);
      if (!block.ok() ||
          (block.value() != nullptr && chain::VerifyLink(*last_, *block.value()).ok())) {
        return block;
      }
    }
    return Status::Integrity(fmt::format(
        "the block of slot {} in {} is lost or damaged. Name the directory of another node beside "
        "it, from which lost blocks can be taken.{}",
        slot, chosen_.ledger->path(),
        slot == 1 ? std::string()
                  : fmt::format(" If there is none, --up-to {} gives up all writes from that "
                                "block to slot {}.",
                                slot - 1, tip())));
  }

  const Survivors& survivors_;
  const Survivor& chosen_;
  BlockPtr last_;
};

/// Deletes the signed heads that cover blocks above `tip`: those are no part of the new chain.
Status DropHeadsAbove(const storage::DataDirectory& directory, Slot tip) {
  const std::string heads = directory.Sub("history/heads");
  const Result<std::vector<std::string>> names = storage::ListFiles(heads, "");
  Status status = names.status();
  for (std::size_t i = 0; status.ok() && i < names->size(); ++i) {
    if (std::strtoull(names->at(i).c_str(), nullptr, 10) > tip + 1) {
      status = storage::DeleteDurably(heads + "/" + names->at(i));
    }
  }
  return status;
}

/// The new directories, open.
class Directories {
 public:
  Directories(const Survivors& survivors, std::string place)
      : survivors_(survivors), place_(std::move(place)) {}

  Status Make() {
    const std::string& name = survivors_.parameters.name;
    for (const NodeId node : survivors_.parameters.nodes) {
      auto directory = storage::DataDirectory::Open(place_ + "/" + NodeName(node),
                                                    survivors_.genesis->hash, name, node);
      if (!directory.ok()) {
        return directory.status();
      }
      directories_.push_back(std::move(directory).value());
    }
    return OpenLedgers(false);
  }
  void Commit(const Ballot& ballot, std::vector<BlockPtr> blocks, bool promise) {
    replica::LedgerWrite write;
    write.needed = true;
    write.promise = promise;
    write.head = {ballot, ballot, blocks.back()->slot(), blocks.back()->slot()};
    write.blocks = std::move(blocks);
    for (const auto& ledger : ledgers_) {
      ledger->Commit(write);
    }
  }
  /// Closes the ledgers, opens each again to check it, and makes all file names durable.
  Status Finish(Slot tip) {
    if (Status read = OpenLedgers(true); !read.ok()) {
      return read;
    }
    ledgers_.clear();
    for (const storage::DataDirectory& directory : directories_) {
      Status synced = storage::SyncFiles(directory.Sub("ledger"));
      for (const Survivor& survivor : survivors_.all) {
        synced = synced.ok() ? storage::CopyHeads(survivor.path(), directory.path()) : synced;
      }
      synced = synced.ok() ? DropHeadsAbove(directory, tip) : synced;
      synced = synced.ok() ? storage::SyncDirectory(directory.path()) : synced;
      if (!synced.ok()) {
        return synced;
      }
    }
    return storage::SyncDirectory(place_);
  }
  [[nodiscard]] Incarnations incarnations() const {
    Incarnations incarnations;
    for (const storage::DataDirectory& directory : directories_) {
      incarnations[directory.identity().node] = directory.identity().incarnation;
    }
    return incarnations;
  }

 private:
  Status OpenLedgers(bool read_only) {
    ledgers_.clear();
    for (const storage::DataDirectory& directory : directories_) {
      storage::Ledger::Options options;
      options.read_only = read_only;
      options.node = directory.identity().node;
      options.incarnation = directory.identity().incarnation;
      auto ledger = storage::Ledger::Open(directory.path(), survivors_.genesis, options);
      if (!ledger.ok()) {
        return ledger.status();
      }
      ledgers_.push_back(std::move(ledger).value());
    }
    return Status::Ok();
  }

  const Survivors& survivors_;
  std::string place_;
  std::vector<storage::DataDirectory> directories_;
  std::vector<std::unique_ptr<storage::Ledger>> ledgers_;
};

/// The first ballot of a new incarnation. It need not be above what the survivors have promised:
/// none of the nodes that promised is among the new ones, and a wrong message may have driven the
/// old ballots to the highest possible round.
Ballot BallotFor(NodeId node, const Incarnations& incarnations) {
  return {1, node, incarnations.at(node)};
}

Result<BlockPtr> Fill(const Survivors& survivors, std::size_t chosen, Micros wall,
                      Directories* directories,
                      const std::function<void(Slot done, Slot all)>& progress) {
  if (Status made = directories->Make(); !made.ok()) {
    return made;
  }
  const Incarnations incarnations = directories->incarnations();
  const Ballot ballot = BallotFor(survivors.all[chosen].node(), incarnations);
  Chain chain(survivors, chosen);
  while (chain.last()->slot() < chain.tip()) {
    auto blocks = chain.Next();
    if (!blocks.ok()) {
      return blocks.status();
    }
    directories->Commit(ballot, std::move(blocks).value(), false);
    progress(chain.last()->slot(), chain.tip());
  }
  BlockPtr decision =
      chain::Seal(chain.tip() + 1, chain.last()->hash, std::max(wall, chain.last()->header.time),
                  {MakeRecoverRequest(incarnations)});
  directories->Commit(ballot, {decision}, true);
  if (Status finished = directories->Finish(chain.tip()); !finished.ok()) {
    return finished;
  }
  return decision;
}

}  // namespace

Status MayRebuild(const Survivors& survivors, std::size_t chosen, const std::string& out) {
  const Survivor& survivor = survivors.all[chosen];
  const std::string place = storage::AbsolutePath(out);
  const Result<bool> taken = storage::Exists(place);
  if (!taken.ok()) {
    return taken.status();
  }
  if (taken.value()) {
    return Status::Usage(place +
                         " is there already. Move it away, or name another place with "
                         "--out.");
  }
  if (survivor.head().tip > 0) {
    return Status::Ok();
  }
  const bool member = std::ranges::any_of(survivors.all, [](const Survivor& each) {
    return each.directory->identity().formed || each.remembered > 1;
  });
  return Status::Usage(
      "the chain in " + survivor.ledger->path() +
      " has no block but the first one, which the cluster file makes" +
      (member ? ", though its cluster has formed. Keep all directories as they are, and name one "
                "that has blocks, or a backup."
              : ". If the cluster has ever served, name a directory that it had then, or a backup. "
                "If it has not formed yet, there is nothing to recover: start all of its nodes."));
}

Result<NewCluster> Rebuild(const Survivors& survivors, std::size_t chosen, const std::string& out,
                           Micros wall, const std::function<void(Slot done, Slot all)>& progress) {
  const Survivor& survivor = survivors.all[chosen];
  const std::string place = storage::AbsolutePath(out);
  const std::string partial = place + ".partial";
  Status status = MayRebuild(survivors, chosen, place);
  status = status.ok() ? ClearPartial(partial) : status;
  status = status.ok() ? storage::MakeDirectories(partial) : status;
  if (!status.ok()) {
    return status;
  }
  NewCluster made;
  status = CheckRoom(survivor, survivors.parameters.nodes.size(), partial);
  if (status.ok()) {
    Directories directories(survivors, partial);
    Result<BlockPtr> decision = Fill(survivors, chosen, wall, &directories, progress);
    status = decision.status();
    made.decision = decision.ok() ? decision.value() : nullptr;
    for (const auto& [node, incarnation] : directories.incarnations()) {
      made.directories.push_back({node, incarnation, place + "/" + NodeName(node)});
    }
  }
  status = status.ok() ? storage::MoveDurably(partial, place) : status;
  if (!status.ok()) {
    const Status removed = storage::DeleteTree(partial);
    return removed.ok() ? status
                        : Status(status.code(), status.message() + " " + removed.message());
  }
  return made;
}

}  // namespace cairn::offline
