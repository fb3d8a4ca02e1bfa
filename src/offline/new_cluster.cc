#include "offline/new_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <optional>
#include <set>

#include "api/operation.h"
#include "api/user_format.h"
#include "base/common/retention.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "core/chain/closing.h"
#include "core/chain/head.h"
#include "core/chain/recovery.h"
#include "offline/new_directories.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"

namespace cairn::offline {
namespace {

/// See RebuildOptions::nodes.
std::vector<Member> KeepLearners(const std::vector<Member>& nodes, const Members& before) {
  Members kept{.entries = nodes};
  for (Member& node : kept.entries) {
    if (const Member* const earlier = before.Find(node.id);
        earlier != nullptr && earlier->role == MemberRole::kLearner) {
      node.role = MemberRole::kLearner;
    }
  }
  return kept.CountVoters() > 0 ? kept.entries : nodes;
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
class ChainCopier {
 public:
  ChainCopier(OldChain* old_chain, const RebuildOptions& options, NewDirectories* directories,
              std::string partial)
      : old_chain_(old_chain),
        options_(options),
        directories_(directories),
        partial_(std::move(partial)),
        last_kept_(old_chain->genesis()),
        last_read_(old_chain->genesis()) {}

  /// `base` must be in the first directory, or null. The paths in the result are relative.
  Result<NewCluster> Run(const OldChain::Base& base) {
    Status status = base == nullptr ? Status::Ok() : LoadBase(base);
    status = status.ok() ? ReadAll() : status;
    status = status.ok() ? ValidateRestorePoint() : status;
    status = status.ok() ? ValidateNodeKeys() : status;
    const Micros wall = options_.wall_clock();
    status =
        status.ok() ? chain::CheckClock(wall, last_read_->slot(), last_read_->header.time) : status;
    CAIRN_RETURN_IF_ERROR(status);
    chain::ClosingOptions plan = PlanClosing();
    plan.highest_revision = std::max(machine().revision(), max_skip_) + dropped_writes_;
    plan.bump = options_.bump;
    result_.is_bumped = options_.bump.has_value();
    result_.chain_ahead = last_read_->header.time - std::min(last_read_->header.time, wall);
    const Result<BlockPtr> closing = chain::SealClosingBlock(*last_kept_, plan, wall);
    CAIRN_RETURN_IF_ERROR(closing.status());
    result_.closing_block = closing.value();
    result_.time = last_kept_->header.time;
    for (const auto& [name, user] : machine().users().users) {
      if (!user.is_removed) {
        result_.users.push_back(name);
      }
    }
    result_.revision = machine().revision();
    result_.last_read = last_read_->slot();
    directories_->AppendClosingBlock(result_.closing_block);
    RecordSigners(*result_.closing_block);
    result_.new_revision = machine().revision();
    result_.version = machine().version();
    result_.nodes_before = MemberIds(plan.members.entries);
    for (const Member& node : plan.nodes) {
      result_.directories.push_back(
          {node.id, plan.keys.at(node.id).incarnation, DirectoryName(node.id), node.role});
    }
    status = directories_->Finish([this](const std::string& directory) {
      return old_chain_->CopyHeads(directory, last_kept_->slot());
    });
    return status.ok() ? Result<NewCluster>(result_) : status;
  }

 private:
  [[nodiscard]] kv::StateMachine& machine() const { return directories_->machine(); }

  [[nodiscard]] chain::ClosingOptions PlanClosing() const {
    // A quorum has applied an agreed checkpoint, so all blocks up to it are decided.
    const Slot certain = std::max(result_.base, machine().retention().agreed.slot);
    const Members before = machine().members().entries.empty()
                               ? InitialMembers(chain::ReadGenesis(*old_chain_->genesis())->nodes)
                               : machine().members();
    return {.version = machine().version(),
            .members = before,
            .signers = machine().signers(),
            .nodes = KeepLearners(options_.nodes, before),
            .keys = directories_->nodes(),
            .blocks_in_doubt = std::min(old_chain_->CountUndecided(last_kept_->slot()),
                                        last_kept_->slot() - certain),
            .prune = MissingPruneRequest()};
  }

  Status LoadBase(const OldChain::Base& file) {
    base_ = file->index();
    CAIRN_RETURN_IF_ERROR(
        CheckSpaceForNodes(base_->file_bytes(), directories_->nodes().size(), partial_));
    const auto progress = [this](std::uint64_t done, std::uint64_t total) {
      options_.base_progress(total + done, 2 * total);
    };
    CAIRN_RETURN_IF_ERROR(directories_->SetBase(file, progress));
    for (const BlockPtr& block : directories_->base().blocks()) {
      RecordSignerList(*block);
      last_kept_ = last_read_ = block;
      RecordMembers(*block);
    }
    result_.base = last_kept_->slot();
    RecordWrites(last_kept_);
    return ValidatePointNotPruned();
  }

  [[nodiscard]] Status ValidatePointNotPruned() const {
    const RestorePoint& point = options_.point;
    const Revision revision = machine().revision();
    if (point.slot.value_or(result_.base) >= result_.base &&
        point.revision.value_or(revision) >= revision &&
        point.time.value_or(last_kept_->header.time) >= last_kept_->header.time) {
      return Status::Ok();
    }
    return Status::Usage(fmt::format(
        "the backup begins at slot {} and revision {}, of {}; that point is earlier, and its "
        "blocks were pruned. Name an older backup, or the archive before this one, or a later "
        "point.",
        result_.base, revision, text::TimeText(last_kept_->header.time)));
  }

  /// Returns the base's kPrune request if the kept chain ends before that request.
  [[nodiscard]] std::optional<Request> MissingPruneRequest() const {
    const kv::Checkpoint& pending = machine().retention().pending;
    if (base_ == nullptr || pending.slot != base_->slot()) {
      return std::nullopt;
    }
    // Only an import has keys before the first block that a client can write.
    const bool imported = pending.slot == 2 && pending.revision > 1;
    return MakePruneRequest({pending.slot, base_->digest(), pending.revision, imported});
  }

  Status ReadAll() {
    std::uintmax_t bytes = base_ == nullptr ? 0 : base_->file_bytes();
    for (Result<std::vector<BlockPtr>> batch = old_chain_->Next();;) {
      if (!batch.ok() || batch->empty()) {
        return batch.status();
      }
      auto prefetch = std::async([this] { return old_chain_->Next(); });
      const std::uintmax_t before = bytes;
      for (const BlockPtr& block : batch.value()) {
        bytes += block->encoded.size();
        max_skip_ = std::max(max_skip_, chain::FindSkipTarget(*block).value_or(0));
      }
      if (ShouldKeep(*batch->front())) {
        // A full disk under a ledger would terminate the process and leave the files behind.
        CAIRN_RETURN_IF_ERROR(
            CheckSpaceForNodes(bytes - before, directories_->nodes().size(), partial_));
        directories_->Append(batch.value(), [&] { Apply(batch.value()); });
      }
      for (const BlockPtr& block : batch.value()) {
        RecordWrites(block);
        RecordMembers(*block);
      }
      last_read_ = batch->back();
      options_.progress(last_read_->slot(), bytes);
      batch = prefetch.get();
    }
  }

  [[nodiscard]] bool ShouldKeep(const Block& block) const {
    const RestorePoint& point = options_.point;
    // An empty store already has revision 1, so keep going until the cluster has a key.
    const bool has_revision =
        point.revision && machine().revision() >= *point.revision && !result_.cluster_key.empty();
    return block.slot() == last_kept_->slot() + 1 && !has_revision &&
           block.slot() <= point.slot.value_or(block.slot()) &&
           block.header.time <= point.time.value_or(block.header.time);
  }

  void Apply(const std::vector<BlockPtr>& blocks) {
    for (auto block = blocks.begin(); block != blocks.end() && ShouldKeep(**block); ++block) {
      revision_before_ = result_.cluster_key.empty() ? 0 : machine().revision();
      last_kept_ = *block;
      machine().Apply(*last_kept_);
      RecordSigners(*last_kept_);
    }
  }

  /// Requires: if the block is kept, it has been applied.
  void RecordWrites(const BlockPtr& block) {
    if (block->slot() > last_kept_->slot() && !options_.accepts_old_users) {
      dropped_user_changes_.Add(*block);
    }
    for (std::size_t index = 0; index < block->requests.size(); ++index) {
      const Op op = block->requests[index].op;
      const api::OperationInfo* const row = api::FindOperation(op);
      if (row == nullptr || !(row->has_key || api::IsTransaction(op) || op == Op::kRevoke)) {
        continue;
      }
      if (block->slot() <= last_kept_->slot()) {
        result_.last_kept = {block, index};
      } else if (++dropped_writes_ == 1) {
        result_.first_dropped = {block, index};
      }
    }
  }

  /// Requires: if the block is kept, it has been applied.
  void RecordMembers(const Block& block) {
    if (chain::FindSkipTarget(block)) {
      closing_slots_.insert(block.slot());
    }
    if (block.slot() > last_kept_->slot() && ChangesMembers(block)) {
      members_in_dropped_ = MembersAfter(members_in_dropped_.value_or(machine().members()), block);
    }
  }

  void RecordSigners(const Block& block) {
    if (machine().signers().last_slot == block.slot()) {
      RecordSignerList(block);
    }
  }

  /// Requires: the block's signer list, if it has one, took effect.
  void RecordSignerList(const Block& block) {
    const auto list = std::ranges::find_if(block.requests, IsIdentifyRequest);
    if (list == block.requests.end()) {
      return;
    }
    if (result_.cluster_key.empty()) {
      result_.cluster_key = chain::MakeOrigin(block.hash);
    } else if (chain::IsRecovery(signers_, list->value)) {
      result_.recoveries.emplace_back(block.slot(), block.hash);
    }
    if (const auto after = SignersAfter(signers_, block.slot(), list->value); after.ok()) {
      signers_ = after.value();
    }
  }

  /// A node's key has an admin's rights, and may have been retired because it was stolen. A key
  /// that only a restore to other nodes has replaced may come back.
  [[nodiscard]] Status ValidateNodeKeys() const {
    Members members = members_in_dropped_.value_or(machine().members());
    std::erase_if(members.former, [this](const FormerMember& former) {
      return closing_slots_.contains(former.end_slot);
    });
    std::vector<NodeId> nodes;
    for (const Member& node : options_.nodes) {
      if (members.IsRetiredKey(node.address.key)) {
        nodes.push_back(node.id);
      }
    }
    return nodes.empty()
               ? Status::Ok()
               : Status::Usage(fmt::format(
                     "the chain has retired the key that the cluster file has for {}. Name a "
                     "current file with --config. Or run `cairn keys new nodeN --add --config "
                     "FILE` for each such node, and install its new key as keys/nodeN.key.",
                     text::NodesText(nodes)));
  }

  [[nodiscard]] Status ValidateRestorePoint() const {
    const RestorePoint& point = options_.point;
    const Revision reached = machine().revision();
    if (point.slot.value_or(0) > last_read_->slot() || point.revision.value_or(0) > reached) {
      return Status::Usage(fmt::format(
          "the backup ends at slot {} and revision {}, before that point. Add the later "
          "incremental backups, or name an earlier point.",
          last_read_->slot(), reached));
    }
    // The backup of an idle cluster covers all time up to its signature.
    if (const Micros end = std::max(last_read_->header.time, old_chain_->signed_at());
        point.time > end) {
      return Status::Usage(fmt::format(
          "the backup ends at {}, before that point. Add the later incremental backups, or omit "
          "--at-time to restore all of it.",
          text::TimeText(end)));
    }
    if (point.revision && *point.revision != reached) {
      const std::string earlier = revision_before_ == 0
                                      ? ""
                                      : fmt::format("--at {} for revision {}, or ",
                                                    last_kept_->slot() - 1, revision_before_);
      return Status::Usage(fmt::format(
          "no block ends at revision {}, and a restore keeps whole blocks. Use {}--at {} for "
          "revision {}.",
          *point.revision, earlier, last_kept_->slot(), reached));
    }
    if (last_kept_->slot() < last_read_->slot() && result_.cluster_key.empty()) {
      return Status::Usage(
          "at that point the cluster had not yet formed, and had no key. Name a later point. The "
          "backup ends at slot " +
          std::to_string(last_read_->slot()) + ", of " + text::TimeText(last_read_->header.time) +
          ".");
    }
    return dropped_user_changes_.CheckEmpty();
  }

  OldChain* old_chain_;
  const RebuildOptions& options_;
  NewDirectories* directories_;
  std::string partial_;
  checkpoint::IndexPtr base_;
  BlockPtr last_kept_;  // The last applied block.
  BlockPtr last_read_;
  Revision revision_before_ = 0;  // Before last_kept_; 0 if no restore can end there.
  Revision max_skip_ = 0;         // The highest kSkip target, even in dropped blocks.
  Revision dropped_writes_ = 0;   // Each used at most one revision.
  SignerList signers_;            // As of the last RecordSignerList.
  DroppedUserChanges dropped_user_changes_;
  std::optional<Members> members_in_dropped_;  // After the last dropped block that changes them.
  std::set<Slot> closing_slots_;
  NewCluster result_;
};

Result<NewCluster> FillDirectories(OldChain* old_chain, const RebuildOptions& options,
                                   const std::string& out_path, const std::string& partial) {
  const RestorePoint& point = options.point;
  const bool keeps_all = !point.slot && !point.revision && !point.time;
  // Creating a directory needs the genesis block, which a pruned backup has only inside its base.
  const std::string staged = partial + "/" + kStagedBaseDir;
  const auto progress = [&options](std::uint64_t done, std::uint64_t total) {
    options.base_progress(done, 2 * total);
  };
  CAIRN_RETURN_IF_ERROR(
      CheckSpaceForNodes(keeps_all ? old_chain->bytes() : 0, options.nodes.size(), partial));
  CAIRN_RETURN_IF_ERROR(storage::MakeDirectories(staged));
  const Result<OldChain::Base> file = old_chain->Open(staged, progress);
  CAIRN_RETURN_IF_ERROR(file.status());
  const Result<chain::GenesisParameters> parameters = chain::ReadGenesis(*old_chain->genesis());
  CAIRN_RETURN_IF_ERROR(parameters.status());
  NewDirectories directories(old_chain->genesis(), parameters.value(), MemberIds(options.nodes),
                             partial);
  CAIRN_RETURN_IF_ERROR(directories.Create());
  const Result<OldChain::Base> base = Unstage(file.value(), staged, directories.first_path());
  CAIRN_RETURN_IF_ERROR(base.status());
  Result<NewCluster> copied =
      ChainCopier(old_chain, options, &directories, partial).Run(base.value());
  CAIRN_RETURN_IF_ERROR(copied.status());
  NewCluster result = std::move(copied).value();
  for (NewDirectory& directory : result.directories) {
    directory.path.insert(0, out_path + "/");
  }
  return result;
}

}  // namespace

void DroppedUserChanges::Add(const Block& block) {
  for (const Request& request : block.requests) {
    if (request.op != Op::kAuth) {
      continue;
    }
    const auto edits = api::DecodeUserEdits(request.value);
    if (edits.ok() &&
        (edits->size() > 1 || edits->front().kind != api::UserEdit::Kind::kCompleteLogin)) {
      lines_ += fmt::format("  slot {}: {}\n", block.slot(), api::DescribeUserEdits(request.value));
    }
  }
}

Status DroppedUserChanges::CheckEmpty() const {
  return lines_.empty()
             ? Status::Ok()
             : Status::Usage(
                   "these later changes of users would be dropped, so old credentials and "
                   "rights would work again:\n" +
                   lines_ +
                   "Pass --accept-old-users, and repeat the changes before clients connect.");
}

Result<NewCluster> RebuildCluster(OldChain* chain, const RebuildOptions& options) {
  std::optional<Result<NewCluster>> result;
  const Status status =
      CreateOutputDirectory(options.out, [&](const auto& out_path, const auto& partial) {
        return result.emplace(FillDirectories(chain, options, out_path, partial)).status();
      });
  return status.ok() ? *std::move(result) : status;
}

}  // namespace cairn::offline
