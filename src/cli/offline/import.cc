#include "cli/offline/import.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/common/check.h"
#include "base/common/retention.h"
#include "base/common/return_if_error.h"
#include "base/common/version.h"
#include "cli/offline/new_directories.h"
#include "cli/offline/new_place.h"
#include "cli/offline/scratch_state.h"
#include "core/chain/closing.h"
#include "core/chain/head.h"
#include "core/chain/history_tree.h"
#include "core/kv/state_machine.h"
#include "storage/checkpoints/new_checkpoint.h"

namespace cairn::offline {
namespace {

/// Bytes that the scratch state may write between two checks of the free space.
constexpr std::uintmax_t kImportScratchMargin = std::uintmax_t{128} << 20;

class ImportRun {
 public:
  ImportRun(ImportSource* source, const ImportOptions& options)
      : source_(source), options_(options), blocks_{chain::MakeGenesis(options.cluster)} {}

  Status Fill(const std::string& place, const std::string& partial) {
    const Status sorted = Sort();
    wall_ = options_.wall();
    CAIRN_RETURN_IF_ERROR(sorted);
    CAIRN_RETURN_IF_ERROR(ChooseRevision());
    CAIRN_RETURN_IF_ERROR(CheckRoom(made_.counts.bytes, options_.cluster.nodes.size(), partial));
    NewDirectories directories(blocks_.front(), options_.cluster, options_.cluster.nodes, partial);
    CAIRN_RETURN_IF_ERROR(directories.Make());
    CAIRN_RETURN_IF_ERROR(MakeBase(&directories));
    Close(&directories);
    for (const auto& [node, signer] : directories.nodes()) {
      made_.directories.push_back({node, signer.incarnation, place + "/" + DirectoryName(node)});
    }
    return directories.Finish();
  }
  [[nodiscard]] const Imported& made() const { return made_; }

 private:
  /// Reads the source into the scratch state. RocksDB's compaction can double the space needed.
  Status Sort() {
    auto scratch = ScratchState::Make(2 * source_->bytes());
    if (!scratch.ok()) {
      return NoRoomToSort(scratch.status());
    }
    scratch_ = std::move(scratch).value();
    scratch_->state()->SetRebuilding(true);
    const auto goes_on = [this](const ImportCounts& counts) {
      options_.progress("reading the keys", source_->read_bytes(), source_->bytes());
      // A full disk under the state would terminate the process.
      return NoRoomToSort(scratch_->CheckRoom(
          counts.bytes + std::min<std::uintmax_t>(counts.bytes, kImportScratchMargin)));
    };
    const Result<ImportCounts> counts =
        ImportRows(scratch_->state()).Fill(source_, options_.fault, goes_on);
    made_.counts = counts.ok() ? counts.value() : ImportCounts{};
    return counts.status();
  }

  Status ChooseRevision() {
    const Revision room = kGreatestImportedNumber - made_.counts.revision;
    if (options_.margin > room) {
      return Status::Usage("the source has revision " + std::to_string(made_.counts.revision) +
                           ", so --bump-revision can add " + std::to_string(room) + " at most");
    }
    made_.compacted = made_.counts.revision + options_.margin.value_or(0);
    if (options_.margin) {
      return Status::Ok();
    }
    const Result<Revision> revision = chain::RevisionFromClock(wall_, made_.compacted);
    if (revision.ok()) {
      skip_ = revision.value();
    }
    return revision.status();
  }

  const Block& Seal(std::vector<Request> requests) {
    return *blocks_.emplace_back(
        chain::Seal(blocks_.size(), blocks_.back()->hash, wall_, std::move(requests)));
  }

  /// Applies blocks 1 and 2 on top of the imported rows.
  void ApplyFirstBlocks(const Signers& nodes) {
    const Members table{.all = chain::EntriesAt(0, {}, options_.nodes, nodes)};
    kv::StateMachine machine(scratch_->state(), options_.cluster.max_sessions);
    machine.Apply(Seal({MakeFormRequest(table.incarnations()), VersionRequest(kFloorVersion),
                        MembersRequest({.all = table.all})}));
    machine.TakeRevision(made_.compacted);
    machine.Apply(Seal({CheckpointRequest()}));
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
              std::vector<Hash> some;
              for (std::uint64_t i = first; level == 0 && i < leaves.size() && count-- > 0; ++i) {
                some.push_back(leaves[i]);
              }
              return some;
            }};
    std::uint64_t done = 0;  // Counts each byte twice: it is written and read back.
    const auto file =
        storage::NewCheckpoint::Write(directories->first(), content, [&](std::size_t bytes) {
          done += bytes;
          options_.progress("writing the checkpoint", done / 2,
                            std::max(done / 2, made_.counts.bytes));
          return true;
        });
    scratch_.reset();
    CAIRN_RETURN_IF_ERROR(file.status());
    made_.digest = file.value()->index()->digest();
    return directories->SetBase(file.value(), [this](std::uint64_t bytes, std::uint64_t all) {
      options_.progress("filling the directories", bytes, all);
    });
  }

  void Close(NewDirectories* directories) {
    std::vector<Request> requests = {
        PruneRequest({kImportSlot, made_.digest, made_.compacted, /*imported=*/true}),
        MakeIdentifyRequest(0, directories->nodes())};
    if (skip_) {
      requests.push_back(SkipRequest(*skip_));
    }
    made_.cluster_key = chain::OriginOf(Seal(std::move(requests)).hash);
    directories->Close(blocks_.back());
    const kv::StateMachine& machine = directories->machine();
    CAIRN_CHECK(machine.retention().digest == made_.digest &&
                    machine.compacted() == made_.compacted &&
                    machine.signers().last == machine.applied() && machine.members().changed == 1,
                "the blocks of an import take effect");
    made_.new_revision = machine.revision();
  }

  ImportSource* source_;
  const ImportOptions& options_;
  std::vector<BlockPtr> blocks_;  // Indexed by slot.
  std::unique_ptr<ScratchState> scratch_;
  Micros wall_ = 0;
  std::optional<Revision> skip_;
  Imported made_;
};

}  // namespace

Status NoRoomToSort(const Status& why) {
  return why.ok() ? why
                  : Status(why.code(), "the keys can't be sorted: " + why.message() +
                                           ". Name another directory with TMPDIR.");
}

Result<Imported> Import(ImportSource* source, const ImportOptions& options) {
  ImportRun run(source, options);
  const Status status =
      MakePlace(options.out, [&run](const std::string& place, const std::string& partial) {
        return run.Fill(place, partial);
      });
  return status.ok() ? Result<Imported>(run.made()) : status;
}

}  // namespace cairn::offline
