#include "offline/import.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/common/check.h"
#include "base/common/retention.h"
#include "base/common/return_if_error.h"
#include "base/common/version.h"
#include "core/chain/closing.h"
#include "core/chain/head.h"
#include "core/chain/history_tree.h"
#include "core/kv/state_machine.h"
#include "core/kv/user_rows.h"
#include "offline/new_directories.h"
#include "offline/output_directory.h"
#include "offline/scratch_state.h"
#include "storage/checkpoints/checkpoint_builder.h"

namespace cairn::offline {
namespace {

/// Bytes that the scratch state may write between two checks of the free space.
constexpr std::uintmax_t kImportScratchMargin = std::uintmax_t{128} << 20;

class Importer {
 public:
  Importer(ImportSource* source, const ImportOptions& options)
      : source_(source), options_(options), blocks_{chain::MakeGenesis(options.cluster)} {}

  Status Run(const std::string& out_path, const std::string& partial) {
    const Status sorted = LoadSource();
    now_ = options_.wall_clock();
    CAIRN_RETURN_IF_ERROR(sorted);
    CAIRN_RETURN_IF_ERROR(ChooseRevision());
    CAIRN_RETURN_IF_ERROR(ImportUsers());
    CAIRN_RETURN_IF_ERROR(
        CheckSpaceForNodes(result_.counts.bytes, options_.cluster.nodes.size(), partial));
    NewDirectories directories(blocks_.front(), options_.cluster, options_.cluster.nodes, partial);
    CAIRN_RETURN_IF_ERROR(directories.Create());
    CAIRN_RETURN_IF_ERROR(MakeBase(&directories));
    AppendLastBlock(&directories);
    for (const auto& [node, signer] : directories.nodes()) {
      result_.directories.push_back(
          {node, signer.incarnation, out_path + "/" + DirectoryName(node)});
    }
    return directories.Finish();
  }
  [[nodiscard]] const ImportResult& result() const { return result_; }

 private:
  /// Reads the source into the scratch state. RocksDB's compaction can double the space needed.
  Status LoadSource() {
    auto scratch = ScratchState::Make(2 * source_->bytes());
    if (!scratch.ok()) {
      return AddTmpdirHint(scratch.status());
    }
    scratch_ = std::move(scratch).value();
    scratch_->state()->SetRebuilding(true);
    const auto on_progress = [this](const ImportCounts& counts) {
      options_.progress("reading the keys", source_->read_bytes(), source_->bytes());
      // A full disk under the state would terminate the process.
      return AddTmpdirHint(scratch_->CheckFreeSpace(
          counts.bytes + std::min<std::uintmax_t>(counts.bytes, kImportScratchMargin)));
    };
    const Result<ImportCounts> counts =
        RowImporter(scratch_->state()).Load(source_, options_.on_invalid, on_progress);
    result_.counts = counts.ok() ? counts.value() : ImportCounts{};
    return counts.status();
  }

  /// Accounts that the source has not enforced may be forgotten, so they must not come alive.
  Status ImportUsers() {
    const SourceUsers source = source_->users();
    if (source.is_enabled && options_.accepts_certificates) {
      CAIRN_RETURN_IF_ERROR(CheckNoRightsGained(source.users, options_.file_clients));
    }
    std::set<std::string> file_names;
    for (const api::FileClient& client : options_.file_clients) {
      file_names.insert(client.name);
    }
    const bool has_keys = options_.nodes.front().address.key != LinkKey{};
    result_.users =
        ConvertUsers(source.users, file_names,
                     !source.is_enabled ? "the snapshot has authentication disabled"
                     : has_keys         ? ""
                                : "the cluster file has no keys, so ANY CLIENT MAY READ AND WRITE "
                                  "ALL KEYS (run `cairn keys init`, and import again)");
    const api::Users& users = result_.users.users;
    if (users.revision != 0) {
      kv::SaveUsers(users, scratch_->state());
      scratch_->state()->EndBlock();
    }
    return Status::Ok();
  }

  Status ChooseRevision() {
    const Revision max_bump = kMaxImportedNumber - result_.counts.revision;
    if (options_.bump > max_bump) {
      return Status::Usage("the source has revision " + std::to_string(result_.counts.revision) +
                           ", so --bump-revision can add " + std::to_string(max_bump) + " at most");
    }
    result_.compacted = result_.counts.revision + options_.bump.value_or(0);
    if (options_.bump) {
      return Status::Ok();
    }
    const Result<Revision> revision = chain::RevisionFromClock(now_, result_.compacted);
    if (revision.ok()) {
      skip_ = revision.value();
    }
    return revision.status();
  }

  const Block& Seal(std::vector<Request> requests) {
    return *blocks_.emplace_back(
        chain::Seal(blocks_.size(), blocks_.back()->hash, now_, std::move(requests)));
  }

  /// Applies blocks 1 and 2 on top of the imported rows.
  void ApplyFirstBlocks(const Signers& nodes) {
    const Members table{.entries = chain::MakeMemberEntries(0, {}, options_.nodes, nodes)};
    kv::StateMachine machine(scratch_->state(), options_.cluster.max_sessions);
    machine.Apply(Seal({MakeFormRequest(table.incarnations()), MakeVersionRequest(kNewestVersion),
                        MakeMembersRequest({.entries = table.entries})}));
    machine.TakeRevision(result_.compacted);
    machine.Apply(Seal({MakeCheckpointRequest()}));
  }

  Status MakeBase(NewDirectories* directories) {
    ApplyFirstBlocks(directories->nodes());
    chain::HistoryTree tree;
    std::vector<Hash> leaves;
    leaves.reserve(blocks_.size());
    for (const BlockPtr& block : blocks_) {
      leaves.push_back(tree.Append(block->hash).front());
    }
    const checkpoint::Source content{
        .slot = kImportSlot,
        .table = scratch_->state(),
        .block = [this](Slot slot) { return blocks_.at(slot); },
        .levels =
            [&leaves](std::size_t level, std::uint64_t first, std::size_t count) {
              std::vector<Hash> hashes;
              for (std::uint64_t i = first; level == 0 && i < leaves.size() && count-- > 0; ++i) {
                hashes.push_back(leaves[i]);
              }
              return hashes;
            }};
    std::uint64_t done = 0;  // Counts each byte twice: it is written and read back.
    const auto file = storage::CheckpointBuilder::Write(
        directories->first_path(), content, [&](std::size_t bytes) {
          done += bytes;
          options_.progress("writing the checkpoint", done / 2,
                            std::max(done / 2, result_.counts.bytes));
          return true;
        });
    scratch_.reset();
    CAIRN_RETURN_IF_ERROR(file.status());
    result_.digest = file.value()->index()->digest();
    return directories->SetBase(file.value(), [this](std::uint64_t bytes, std::uint64_t total) {
      options_.progress("filling the directories", bytes, total);
    });
  }

  void AppendLastBlock(NewDirectories* directories) {
    std::vector<Request> requests = {
        MakePruneRequest({kImportSlot, result_.digest, result_.compacted, /*imported=*/true}),
        MakeIdentifyRequest(0, directories->nodes())};
    if (skip_) {
      requests.push_back(MakeSkipRequest(*skip_));
    }
    result_.cluster_key = chain::MakeOrigin(Seal(std::move(requests)).hash);
    directories->AppendClosingBlock(blocks_.back());
    const kv::StateMachine& machine = directories->machine();
    CAIRN_CHECK(
        machine.retention().digest == result_.digest && machine.compacted() == result_.compacted &&
            machine.signers().last_slot == machine.applied() && machine.members().changed_slot == 1,
        "the blocks of an import take effect");
    result_.new_revision = machine.revision();
  }

  ImportSource* source_;
  const ImportOptions& options_;
  std::vector<BlockPtr> blocks_;  // Indexed by slot.
  std::unique_ptr<ScratchState> scratch_;
  Micros now_ = 0;
  std::optional<Revision> skip_;
  ImportResult result_;
};

}  // namespace

Status AddTmpdirHint(const Status& status) {
  return status.ok() ? status
                     : Status(status.code(), "the keys can't be sorted: " + status.message() +
                                                 ". Name another directory with TMPDIR.");
}

Result<ImportResult> Import(ImportSource* source, const ImportOptions& options) {
  Importer importer(source, options);
  const Status status = CreateOutputDirectory(
      options.out, [&importer](const std::string& out_path, const std::string& partial) {
        return importer.Run(out_path, partial);
      });
  return status.ok() ? Result<ImportResult>(importer.result()) : status;
}

}  // namespace cairn::offline
