#include "cli/offline/new_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>

#include "api/operation.h"
#include "base/common/retention.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/offline/new_directories.h"
#include "core/chain/closing.h"
#include "core/chain/head.h"
#include "core/chain/recovery.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

/// See RebuildOptions::nodes.
std::vector<Member> KeepLearners(const std::vector<Member>& nodes, const Members& before) {
  Members kept{.all = nodes};
  for (Member& node : kept.all) {
    if (const Member* const earlier = before.Find(node.id);
        earlier != nullptr && earlier->role == MemberRole::kLearner) {
      node.role = MemberRole::kLearner;
    }
  }
  return kept.CountVoters() > 0 ? kept.all : nodes;
}

/// Moves the base, if any, from `staged` into the data directory, and removes `staged`.
Result<OldChain::Base> Unstage(const OldChain::Base& file, const std::string& staged,
                               const std::string& directory) {
  if (file != nullptr) {
    CAIRN_RETURN_IF_ERROR(storage::MoveDurably(storage::CheckpointFolder(staged),
                                               storage::CheckpointFolder(directory)));
  }
  CAIRN_RETURN_IF_ERROR(storage::DeleteTree(staged));
  if (file == nullptr) {
    return file;
  }
  return storage::CheckpointFile::Open(directory, file->index()->slot(), file->index()->digest());
}

/// Copies the old chain into the new directories, up to the restore point.
class ChainCopy {
 public:
  ChainCopy(OldChain* old, const RebuildOptions& options, NewDirectories* directories,
            std::string partial)
      : old_(old),
        options_(options),
        directories_(directories),
        partial_(std::move(partial)),
        kept_(old->genesis()),
        read_(old->genesis()) {}

  /// `base` must be in the first directory, or null. The paths in the result are relative.
  Result<NewCluster> Run(const OldChain::Base& base) {
    Status status = base == nullptr ? Status::Ok() : Begin(base);
    status = status.ok() ? ReadAll() : status;
    status = status.ok() ? CheckPoint() : status;
    const Micros wall = options_.wall();
    status = status.ok() ? chain::CheckClock(wall, read_->slot(), read_->header.time) : status;
    CAIRN_RETURN_IF_ERROR(status);
    chain::Closing plan = PlanClosing();
    plan.highest = std::max(machine().revision(), skipped_) + dropped_writes_;
    plan.bump = options_.bump;
    made_.is_bumped = options_.bump.has_value();
    made_.chain_ahead = read_->header.time - std::min(read_->header.time, wall);
    const Result<BlockPtr> closing = chain::SealClosing(*kept_, plan, wall);
    CAIRN_RETURN_IF_ERROR(closing.status());
    made_.decision = closing.value();
    made_.time = kept_->header.time;
    made_.revision = machine().revision();
    made_.last_read = read_->slot();
    directories_->Close(made_.decision);
    NoteSigners(*made_.decision);
    made_.new_revision = machine().revision();
    made_.version = machine().version();
    made_.nodes_before = IdsOfNodes(plan.members.all);
    for (const Member& node : plan.nodes) {
      made_.directories.push_back(
          {node.id, plan.keys.at(node.id).incarnation, DirectoryName(node.id), node.role});
    }
    status = directories_->Finish(
        [this](const std::string& directory) { return old_->CopyHeads(directory, kept_->slot()); });
    return status.ok() ? Result<NewCluster>(made_) : status;
  }

 private:
  [[nodiscard]] kv::StateMachine& machine() const { return directories_->machine(); }

  [[nodiscard]] chain::Closing PlanClosing() const {
    // A quorum has applied an agreed checkpoint, so all blocks up to it are decided.
    const Slot certain = std::max(made_.base, machine().retention().agreed.slot);
    const Members before = machine().members().all.empty()
                               ? Founders(chain::ReadGenesis(*old_->genesis())->nodes)
                               : machine().members();
    return {.version = machine().version(),
            .members = before,
            .signers = machine().signers(),
            .nodes = KeepLearners(options_.nodes, before),
            .keys = directories_->nodes(),
            .doubted = std::min(old_->DoubtedUpTo(kept_->slot()), kept_->slot() - certain),
            .prune = CutOffPrune()};
  }

  Status Begin(const OldChain::Base& file) {
    base_ = file->index();
    CAIRN_RETURN_IF_ERROR(CheckRoom(base_->file_bytes(), directories_->nodes().size(), partial_));
    const auto progress = [this](std::uint64_t done, std::uint64_t all) {
      options_.base_progress(all + done, 2 * all);
    };
    CAIRN_RETURN_IF_ERROR(directories_->SetBase(file, progress));
    for (const BlockPtr& block : directories_->base().blocks()) {
      NoteList(*block);
      kept_ = read_ = block;
    }
    made_.base = kept_->slot();
    NoteWrites(kept_);
    return CheckPointIsKept();
  }

  [[nodiscard]] Status CheckPointIsKept() const {
    const RestorePoint& point = options_.point;
    const Revision revision = machine().revision();
    if (point.slot.value_or(made_.base) >= made_.base &&
        point.revision.value_or(revision) >= revision &&
        point.time.value_or(kept_->header.time) >= kept_->header.time) {
      return Status::Ok();
    }
    return Status::Usage(fmt::format(
        "the backup begins at slot {} and revision {}, of {}; that point is earlier, and its "
        "blocks were pruned. Name an older backup, or the archive before this one, or a later "
        "point.",
        made_.base, revision, text::TimeText(kept_->header.time)));
  }

  /// Returns the base's kPrune request if the kept chain ends before that request.
  [[nodiscard]] std::optional<Request> CutOffPrune() const {
    const kv::Checkpoint& pending = machine().retention().pending;
    if (base_ == nullptr || pending.slot != base_->slot()) {
      return std::nullopt;
    }
    // Only an import has keys before the first block that a client can write.
    const bool imported = pending.slot == 2 && pending.revision > 1;
    return PruneRequest({pending.slot, base_->digest(), pending.revision, imported});
  }

  Status ReadAll() {
    std::uintmax_t bytes = base_ == nullptr ? 0 : base_->file_bytes();
    for (Result<std::vector<BlockPtr>> piece = old_->Next();;) {
      if (!piece.ok() || piece->empty()) {
        return piece.status();
      }
      auto ahead = std::async([this] { return old_->Next(); });
      const std::uintmax_t before = bytes;
      for (const BlockPtr& block : piece.value()) {
        bytes += block->encoded.size();
        skipped_ = std::max(skipped_, chain::SkipIn(*block).value_or(0));
      }
      if (Wants(*piece->front())) {
        // A full disk under a ledger would terminate the process and leave the files behind.
        CAIRN_RETURN_IF_ERROR(CheckRoom(bytes - before, directories_->nodes().size(), partial_));
        directories_->Append(piece.value(), [&] { Apply(piece.value()); });
      }
      for (const BlockPtr& block : piece.value()) {
        NoteWrites(block);
      }
      read_ = piece->back();
      options_.progress(read_->slot(), bytes);
      piece = ahead.get();
    }
  }

  [[nodiscard]] bool Wants(const Block& block) const {
    const RestorePoint& point = options_.point;
    // An empty store already has revision 1, so keep going until the cluster has a key.
    const bool has_revision =
        point.revision && machine().revision() >= *point.revision && !made_.cluster_key.empty();
    return block.slot() == kept_->slot() + 1 && !has_revision &&
           block.slot() <= point.slot.value_or(block.slot()) &&
           block.header.time <= point.time.value_or(block.header.time);
  }

  void Apply(const std::vector<BlockPtr>& blocks) {
    for (auto block = blocks.begin(); block != blocks.end() && Wants(**block); ++block) {
      revision_before_ = made_.cluster_key.empty() ? 0 : machine().revision();
      kept_ = *block;
      machine().Apply(*kept_);
      NoteSigners(*kept_);
    }
  }

  /// Requires: if the block is kept, it has been applied.
  void NoteWrites(const BlockPtr& block) {
    for (std::size_t index = 0; index < block->requests.size(); ++index) {
      const Op op = block->requests[index].op;
      const api::OperationRow* const row = api::FindOperation(op);
      if (row == nullptr || !(row->has_key || api::IsTransaction(op) || op == Op::kRevoke)) {
        continue;
      }
      if (block->slot() <= kept_->slot()) {
        made_.last_kept = {block, index};
      } else if (++dropped_writes_ == 1) {
        made_.first_dropped = {block, index};
      }
    }
  }

  void NoteSigners(const Block& block) {
    if (machine().signers().last == block.slot()) {
      NoteList(block);
    }
  }

  /// Requires: the block's signer list, if it has one, took effect.
  void NoteList(const Block& block) {
    const auto list = std::ranges::find_if(block.requests, NamesSigners);
    if (list == block.requests.end()) {
      return;
    }
    if (made_.cluster_key.empty()) {
      made_.cluster_key = chain::OriginOf(block.hash);
    } else if (chain::IsRecovery(signers_, list->value)) {
      made_.recoveries.emplace_back(block.slot(), block.hash);
    }
    if (const auto after = SignersAfter(signers_, block.slot(), list->value); after.ok()) {
      signers_ = after.value();
    }
  }

  [[nodiscard]] Status CheckPoint() const {
    const RestorePoint& point = options_.point;
    const Revision reached = machine().revision();
    if (point.slot.value_or(0) > read_->slot() || point.revision.value_or(0) > reached) {
      return Status::Usage(fmt::format(
          "the backup ends at slot {} and revision {}, before that point. Add the later "
          "incremental backups, or name an earlier point.",
          read_->slot(), reached));
    }
    // The backup of an idle cluster covers all time up to its signature.
    if (const Micros end = std::max(read_->header.time, old_->signed_at()); point.time > end) {
      return Status::Usage(fmt::format(
          "the backup ends at {}, before that point. Add the later incremental backups, or omit "
          "--at-time to restore all of it.",
          text::TimeText(end)));
    }
    if (point.revision && *point.revision != reached) {
      const std::string earlier =
          revision_before_ == 0
              ? ""
              : fmt::format("--at {} for revision {}, or ", kept_->slot() - 1, revision_before_);
      return Status::Usage(fmt::format(
          "no block ends at revision {}, and a restore keeps whole blocks. Use {}--at {} for "
          "revision {}.",
          *point.revision, earlier, kept_->slot(), reached));
    }
    if (kept_->slot() < read_->slot() && made_.cluster_key.empty()) {
      return Status::Usage(
          "at that point the cluster had not yet formed, and had no key. Name a later point. The "
          "backup ends at slot " +
          std::to_string(read_->slot()) + ", of " + text::TimeText(read_->header.time) + ".");
    }
    return Status::Ok();
  }

  OldChain* old_;
  const RebuildOptions& options_;
  NewDirectories* directories_;
  std::string partial_;
  checkpoint::IndexPtr base_;
  BlockPtr kept_;  // The last applied block.
  BlockPtr read_;
  Revision revision_before_ = 0;  // Before last_kept_; 0 if no restore can end there.
  Revision skipped_ = 0;          // The highest kSkip target, even in dropped blocks.
  Revision dropped_writes_ = 0;   // Each used at most one revision.
  SignerList signers_;            // As of the last RecordSignerList.
  NewCluster made_;
};

Result<NewCluster> Fill(OldChain* old, const RebuildOptions& options, const std::string& place,
                        const std::string& partial) {
  const RestorePoint& point = options.point;
  const bool keeps_all = !point.slot && !point.revision && !point.time;
  // Creating a directory needs the genesis block, which a pruned backup has only inside its base.
  const std::string staged = partial + "/" + kStagedBase;
  const auto progress = [&options](std::uint64_t done, std::uint64_t all) {
    options.base_progress(done, 2 * all);
  };
  CAIRN_RETURN_IF_ERROR(CheckRoom(keeps_all ? old->bytes() : 0, options.nodes.size(), partial));
  CAIRN_RETURN_IF_ERROR(storage::MakeDirectories(staged));
  const Result<OldChain::Base> file = old->Open(staged, progress);
  CAIRN_RETURN_IF_ERROR(file.status());
  const Result<chain::GenesisParameters> parameters = chain::ReadGenesis(*old->genesis());
  CAIRN_RETURN_IF_ERROR(parameters.status());
  NewDirectories directories(old->genesis(), parameters.value(), IdsOfNodes(options.nodes),
                             partial);
  CAIRN_RETURN_IF_ERROR(directories.Make());
  const Result<OldChain::Base> base = Unstage(file.value(), staged, directories.first());
  CAIRN_RETURN_IF_ERROR(base.status());
  Result<NewCluster> copied = ChainCopy(old, options, &directories, partial).Run(base.value());
  CAIRN_RETURN_IF_ERROR(copied.status());
  NewCluster made = std::move(copied).value();
  for (NewDirectory& directory : made.directories) {
    directory.path.insert(0, place + "/");
  }
  return made;
}

}  // namespace

Result<NewCluster> Rebuild(OldChain* chain, const RebuildOptions& options) {
  std::optional<Result<NewCluster>> made;
  const Status status = MakePlace(options.out, [&](const auto& place, const auto& partial) {
    return made.emplace(Fill(chain, options, place, partial)).status();
  });
  return status.ok() ? *std::move(made) : status;
}

}  // namespace cairn::offline
