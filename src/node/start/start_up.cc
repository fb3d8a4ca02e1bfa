#include "node/start/start_up.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/log_context.h"
#include "core/chain/block_format.h"
#include "core/kv/range.h"
#include "core/replica/transfer/startup_transfer.h"
#include "node/peer_plan.h"
#include "node/start/open_directory.h"
#include "node/start/replay.h"
#include "node/start/resource_checks.h"
#include "node/start/transfer_loop.h"
#include "storage/directory/base.h"
#include "storage/directory/damage.h"
#include "storage/directory/open_or_salvage.h"
#include "storage/directory/signing_seed.h"
#include "storage/files/files.h"
#include "storage/files/tracked_files.h"
#include "storage/migration/migration.h"

namespace cairn::start {
namespace {

using storage::DamagedPart;

constexpr Micros kLoadProgressInterval = 2 * kSecond;
/// The store has no running total of its keys, and a report must not delay the start.
constexpr Micros kKeyCountTimeLimit = 10'000;
/// Release 0.3 needs only the current values, so going back to it is safer than the usual advice
/// for data that no node has.
constexpr char kMigrationAdvice[] =
    ". But first try release 0.3: only the migration needs all of these data, and it has kept the "
    "state. With that release, run `cairn prune` for a damaged checkpoint, or move to a new "
    "cluster with `cairn export` and `cairn import` for lost blocks";

/// Returns whether the state's last applied block is the chain's block at that slot. Returns an
/// error if that block can't be read, which proves nothing about the state.
Result<bool> StateMatchesChain(const kv::StateMachine& machine, const storage::Ledger& ledger) {
  if (machine.applied() == 0) {
    return true;
  }
  if (machine.applied() > ledger.head().tip) {
    return false;
  }
  // A state that was swept up to a higher base lacks the effects of blocks that this ledger has.
  if (machine.applied() > ledger.base() &&
      !machine.store().table().Get(kv::EffectsRecorder::RowKey(ledger.base() + 1))) {
    return false;
  }
  const auto block = ledger.Read(machine.applied());
  CAIRN_RETURN_IF_ERROR(block.status());
  return block.value()->hash == machine.applied_hash();
}

/// The result of a step that prepares the replay: an error, the data that only the peers can
/// supply, or kComplete.
using StepResult = Result<std::optional<MissingData>>;
const std::optional<MissingData> kComplete;

bool IsComplete(const StepResult& step) { return step.ok() && !step.value(); }

/// Converts the status of a read of the base's file. The peers can repair only damage.
StepResult MissingIfDamaged(const Status& read) {
  if (read.code() == Code::kIntegrity) {
    return {MissingData{.blocks_from = std::nullopt, .base_damage = read}};
  }
  return read.ok() ? StepResult(kComplete) : read;
}

/// One start of a node whose directory is locked. Run has the steps of docs/internals/recovery.md,
/// and the other functions follow in that order.
class Start {
 public:
  Start(node::DurableState* durable, const config::Cluster& cluster,
        const StartUpCallbacks& callbacks)
      : durable_(*durable),
        cluster_(cluster),
        callbacks_(callbacks),
        path_(durable->directory.path()) {}

  Status Run() {
    // Open. The saved state is opened even without a base, because it lists the peers to ask.
    CAIRN_RETURN_IF_ERROR(OpenLedger());
    StepResult step = OpenBase();
    CAIRN_RETURN_IF_ERROR(step.status());
    CAIRN_RETURN_IF_ERROR(OpenSavedState());
    step = IsComplete(step) ? PrepareState() : step;

    // Transfer what is missing. A transfer may install a later base, so the base is reopened.
    std::optional<Slot> repaired_base;
    while (!IsComplete(step)) {
      CAIRN_RETURN_IF_ERROR(step.status());
      const MissingData missing = *step.value();
      if (!missing.blocks_from) {
        if (repaired_base == ledger().base()) {
          return missing.base_damage;  // Each base gets one repair, so that the loop ends.
        }
        repaired_base = ledger().base();
      }
      CAIRN_RETURN_IF_ERROR(Transfer(missing));
      step = OpenBase();
      step = IsComplete(step) ? PrepareState() : step;
    }

    // Replay. The caller then starts the node's event loop.
    return ReplayChain();
  }

 private:
  // --- open

  Status OpenLedger() {
    storage::Ledger::Options options;
    // With equal buffers, all nodes would flush at the same block.
    options.write_buffer_bytes -=
        options.write_buffer_bytes / 16 * ((durable_.directory.identity().node - 1) % 5);
    options.on_damage = [restart = callbacks_.restart](const Status& reason) {
      restart(reason.message());
    };
    options.on_reclaim_failure = [warn = callbacks_.warn](const Status& reason) {
      warn(reason.message());
    };
    auto opened = storage::OpenOrSalvage(&durable_.directory, chain::MakeGenesis(durable_.genesis),
                                         options, callbacks_.warn);
    CAIRN_RETURN_IF_ERROR(opened.status());
    if (opened->salvaged) {
      durable_.repaired.insert("ledger");
    }
    durable_.ledger = std::move(opened).value().ledger;
    durable_.start = {.head = ledger().head(), .base = ledger().base()};
    if (!ledger().holes().empty()) {
      durable_.repaired.insert("blocks");
    }
    CAIRN_RETURN_IF_ERROR(
        SalvageIfDamaged(storage::MigrateLedger(durable_.directory, &ledger(), callbacks_.info)));
    const Result<chain::SignerSeed> seed =
        storage::LoadOrCreateSigningSeed(durable_.directory, callbacks_.warn);
    CAIRN_RETURN_IF_ERROR(seed.status());
    durable_.seed = seed.value();
    return Status::Ok();
  }

  /// Opens the base, and then finds the node's cluster if the directory belongs to none.
  StepResult OpenBase() {
    StepResult base =
        MissingIfDamaged(storage::OpenBase(path_, &ledger(), durable_.base, /*verify=*/false));
    CAIRN_RETURN_IF_ERROR(IsComplete(base) ? storage::DeleteCrashLeftovers(path_, ledger().base())
                                           : base.status());
    CAIRN_RETURN_IF_ERROR(SettleMembership(&durable_, cluster_, callbacks_));
    return base;
  }

  Status OpenSavedState() {
    const Result<bool> resumed = storage::ResumeQuarantine(path_);
    CAIRN_RETURN_IF_ERROR(resumed.status());
    if (resumed.value()) {
      callbacks_.warn(
          "ITS STATE DIFFERS from that of a quorum, as the last run has found. It keeps the state "
          "in " +
          path_ + "/quarantine, and rebuilds");
    }
    const Result<Slot> reloads_at = storage::FinishWrongStateRepair(path_, ledger().base());
    CAIRN_RETURN_IF_ERROR(reloads_at.status());
    durable_.reload_slot = reloads_at.value();
    // A running node moves a damaged state away, and then restarts.
    if (const Result<bool> exists = storage::Exists(durable_.directory.Sub("state"));
        exists.ok() && !exists.value() && ledger().head().tip > 0) {
      durable_.repaired.insert("state");
    }
    const Status opened = OpenState();
    return opened.code() == Code::kIntegrity ? QuarantineState(opened.message()) : opened;
  }

  /// Opens the state machine on the saved state if it matches the chain, or else on a new state.
  StepResult PrepareState() {
    if (const Status format = CheckStateFormat(); !format.ok()) {
      CAIRN_RETURN_IF_ERROR(QuarantineState(format.message() + "."));
    } else if (StepResult migrated = MigrateState(); !IsComplete(migrated)) {
      return migrated;
    }
    // This must follow MigrateState, so that the user can still act on kMigrationAdvice.
    ledger().MoveHead();
    if (StateSlot() < ledger().base()) {
      return RebuildState();
    }
    if (std::optional<MissingData> lost = LostBlocksOfReplay()) {
      return lost;
    }
    const Result<bool> belongs = OpenMachine();
    CAIRN_RETURN_IF_ERROR(belongs.status());
    if (belongs.value()) {
      return kComplete;
    }
    CAIRN_RETURN_IF_ERROR(QuarantineState(ForeignStateMessage()));
    return RebuildState();
  }

  /// Deletes a state that lacks its large values, so that the start rebuilds it. The old state
  /// stays until the base and the chain are complete: it lists the members, and may have the only
  /// copy of some keys.
  StepResult MigrateState() {
    if (durable_.state == nullptr) {
      return kComplete;
    }
    const Result<std::uint64_t> external_bytes =
        storage::FindExternalValues(durable_.state.get(), callbacks_.info);
    CAIRN_RETURN_IF_ERROR(external_bytes.status());
    if (external_bytes.value() == 0) {
      return kComplete;
    }
    CAIRN_RETURN_IF_ERROR(SalvageIfDamaged(storage::VerifyChain(ledger(), callbacks_.info)));
    const StepResult base =
        MissingIfDamaged(storage::OpenBase(path_, &ledger(), durable_.base, /*verify=*/true));
    CAIRN_RETURN_IF_ERROR(base.status());
    if (std::optional<MissingData> missing = base.value() ? base.value() : LostBlocks(0)) {
      missing->advice = kMigrationAdvice;
      return missing;
    }
    const std::uint64_t space =
        storage::SpaceToRebuildState(durable_.directory, external_bytes.value());
    CAIRN_RETURN_IF_ERROR(CheckFreeSpace(path_, space, "migrating the state"));
    callbacks_.info("migrating " + durable_.directory.Sub("state") +
                    ": it is rebuilt from the chain, with its own copy of large values");
    CAIRN_RETURN_IF_ERROR(DeleteState());
    CAIRN_RETURN_IF_ERROR(OpenState());
    return kComplete;
  }

  /// Opens the state machine on the base's state, or on the empty state if there is no base.
  StepResult RebuildState() {
    const auto unusable = [this](const std::string& reason) {
      CAIRN_CHECK(ledger().base() > 0, "the empty state belongs to every chain");
      return Status::Integrity("the state in " + durable_.base->get()->path() +
                               " can't be used: " + reason);
    };
    if (ledger().base() > 0) {
      if (StepResult loaded = MissingIfDamaged(LoadStateOfBase()); !IsComplete(loaded)) {
        return loaded;
      }
      durable_.start.loaded_checkpoint = true;
    }
    if (const Status format = CheckStateFormat(); !format.ok()) {
      return unusable(format.message() + ".");
    }
    if (std::optional<MissingData> lost = LostBlocksOfReplay()) {
      return lost;
    }
    const Result<bool> belongs = OpenMachine();
    CAIRN_RETURN_IF_ERROR(belongs.status());
    return belongs.value() ? StepResult(kComplete) : unusable(ForeignStateMessage());
  }

  Status LoadStateOfBase() {
    CAIRN_RETURN_IF_ERROR(DeleteState());
    callbacks_.info("loading the state from " + durable_.base->get()->path());
    Micros logged_at = system::MonotonicNow();
    const auto progress = [&](std::uint64_t done, std::uint64_t total) {
      if (const Micros now = system::MonotonicNow(); now - logged_at >= kLoadProgressInterval) {
        logged_at = now;
        callbacks_.info(fmt::format("loading the state: {} of {} MiB", done >> 20, total >> 20));
      }
    };
    CAIRN_RETURN_IF_ERROR(
        storage::LoadState(path_, *durable_.base->get(), StateOptions(), progress));
    return OpenState();
  }

  /// Opens the state machine, and returns whether its state belongs to the chain.
  Result<bool> OpenMachine() {
    durable_.machine =
        std::make_unique<kv::StateMachine>(durable_.state.get(), durable_.genesis.max_sessions);
    Result<bool> belongs = StateMatchesChain(*durable_.machine, ledger());
    CAIRN_RETURN_IF_ERROR(SalvageIfDamaged(belongs.status()));
    return belongs;
  }

  // --- transfer

  /// Fetches the missing data from the peers. If no peer can supply it, the node gives up its
  /// incarnation and restarts with an empty ledger.
  Status Transfer(const MissingData& missing) {
    CAIRN_CHECK(durable_.machine == nullptr, "no state machine is open during a transfer");
    if (!missing.blocks_from) {
      callbacks_.warn(missing.base_damage.message());
      durable_.repaired.insert("checkpoint");
    }
    const bool has_members = durable_.state && CheckStateFormat().ok();
    const Members members =
        has_members ? kv::MembersIn(*durable_.state).value_or(Members{}) : Members{};
    const Ballot promised = ledger().head().promised;
    Status status = RunTransfer(missing, cluster_, members, durable_.directory, &ledger(),
                                callbacks_.warn, &durable_.start.repaired_by);
    CAIRN_CHECK(ledger().head().promised >= promised, "R1: a transfer lowers no promise");
    if (status.code() == Code::kNotFound) {
      durable_.ledger.reset();
      CAIRN_RETURN_IF_ERROR(
          storage::DiscardLedger(&durable_.directory, status.message(), callbacks_.warn));
      // Creating the ledger now keeps the incarnation that was just logged. If this fails, the next
      // start creates one.
      (void)storage::OpenOrSalvage(&durable_.directory, chain::MakeGenesis(durable_.genesis), {},
                                   callbacks_.warn);
      callbacks_.restart("it has a new ledger");
    }
    return status;
  }

  // --- replay

  Status ReplayChain() {
    CAIRN_CHECK(durable_.machine != nullptr, "the replay has a state machine");
    const Slot applied = durable_.machine->applied();
    CAIRN_CHECK(ledger().base() <= applied && applied <= ledger().head().tip,
                "the replay begins at a block of the ledger");
    CAIRN_CHECK(!LostBlocksOfReplay(), "the ledger has every block that the replay reads");
    CAIRN_RETURN_IF_ERROR(FillRecovered());
    const Micros began = system::MonotonicNow();
    const ReplayContext context{&ledger(), durable_.directory.Sub("ledger"), durable_.state.get(),
                                durable_.machine.get()};
    CAIRN_RETURN_IF_ERROR(
        SalvageIfDamaged(Replay(context, &durable_.recovered, callbacks_.progress)));
    const replica::LedgerHead& head = durable_.recovered.head;
    CAIRN_CHECK(durable_.machine->applied() == head.decided,
                "the state has all decided blocks, and no undecided block");
    durable_.start.saved_state = applied;
    CountKeys();
    RestoreEra();
    CAIRN_RETURN_IF_ERROR(OpenHistory());
    const system::ScopedLogEmphasis dim(system::Emphasis::kDim);
    callbacks_.info(
        fmt::format("{} block{} verified, {} replayed in {:.2f} s; tip {} ({:.12}), decided {}",
                    head.tip - applied, head.tip - applied == 1 ? "" : "s",
                    durable_.machine->applied() - applied,
                    static_cast<double>(system::MonotonicNow() - began) / kSecond, head.tip,
                    durable_.recovered.blocks.back()->hash.Hex(), head.decided));
    return Status::Ok();
  }

  /// Records the ledger's holes and size, and all checkpoint files, for the replica.
  Status FillRecovered() {
    replica::RecoveredState& recovered = durable_.recovered;
    recovered.holes = ledger().holes();
    recovered.commits = ledger().commits();
    recovered.is_rebuilt = durable_.repaired.contains("state");
    recovered.block_bytes = storage::BytesOfFiles(durable_.directory.Sub("ledger"));
    if (const std::shared_ptr<storage::CheckpointFile> file = durable_.base->get()) {
      recovered.base = {file->index()->slot(), durable_.base->blocks().back()->hash,
                        file->index()->digest(), file->index()->version()};
    }
    durable_.checkpoints = std::make_unique<storage::CheckpointStore>(path_, durable_.base);
    Result<std::vector<replica::HeldFile>> files = durable_.checkpoints->Load(callbacks_.warn);
    CAIRN_RETURN_IF_ERROR(files.status());
    recovered.files = std::move(files).value();
    return Status::Ok();
  }

  void CountKeys() {
    api::RangeCall range{.from = {}, .count_only = true, .counts_rest = true};
    const Micros until = system::MonotonicNow() + kKeyCountTimeLimit;
    do {
      api::RangePart part = kv::ReadRange(*durable_.machine, range);
      durable_.start.keys += part.count;
      range.from = std::move(part.next);
    } while (!range.from.empty() && system::MonotonicNow() < until);
    durable_.start.counted_all_keys = range.from.empty();
  }

  /// Takes the era from the chain if the ledger has lost it with both its head and its guard.
  void RestoreEra() {
    const std::vector<kv::Skip>& skips = durable_.machine->skips().all();
    if (ledger().era().IsZero() && !skips.empty()) {
      if (const Result<BlockPtr> closing = ledger().Read(skips.back().slot); closing.ok()) {
        ledger().SetEra(closing.value()->hash);
      }
    }
    durable_.recovered.era = ledger().era();
  }

  /// Opens the history for proofs and signed heads, which is built from the chain in the
  /// background.
  Status OpenHistory() {
    auto history = storage::HistoryStore::Open(path_, &ledger(), durable_.machine->applied(),
                                               callbacks_.warn, durable_.base);
    CAIRN_RETURN_IF_ERROR(history.status());
    durable_.history = std::move(history).value();
    durable_.recovered.heads =
        replica::ReadSigners(durable_.machine->signers().last_slot, [&](Slot slot) {
          const Result<BlockPtr> block = ledger().Read(slot);
          return block.ok() ? block.value() : nullptr;
        });
    Result<std::vector<std::string>> kept = durable_.history->KeptHeads();
    CAIRN_RETURN_IF_ERROR(kept.status());
    durable_.recovered.heads.kept = std::move(kept).value();
    return Status::Ok();
  }

  // --- helpers for all steps

  [[nodiscard]] storage::Ledger& ledger() const { return *durable_.ledger; }

  [[nodiscard]] std::optional<MissingData> LostBlocks(Slot from) const {
    const bool is_lost = replica::StartupTransfer::LacksBlocks(ledger().holes(), from);
    return is_lost ? std::optional(MissingData{from}) : std::nullopt;
  }

  /// The replay needs the blocks from the state's slot on, and the replica the last decided block.
  [[nodiscard]] std::optional<MissingData> LostBlocksOfReplay() const {
    return LostBlocks(std::min(StateSlot(), ledger().head().decided));
  }

  /// Returns the status of a ledger read. On damage it restarts the node, which salvages the
  /// ledger.
  Status SalvageIfDamaged(const Status& read) {
    if (read.code() == Code::kIntegrity) {
      const auto marked = storage::HandleDamage(path_, DamagedPart::kLedger, read.message());
      CAIRN_RETURN_IF_ERROR(marked.status);
      callbacks_.restart(marked.message);
    }
    return read;
  }

  /// No state is open if loading the base has found damage. That counts as an empty state.
  [[nodiscard]] Status CheckStateFormat() const {
    return durable_.state ? kv::CheckFormat(*durable_.state) : Status::Ok();
  }

  /// Returns the last slot that the state has applied. Requires: CheckStateFormat has passed.
  [[nodiscard]] Slot StateSlot() const {
    return durable_.state ? kv::PositionOf(*durable_.state)->applied : 0;
  }

  [[nodiscard]] std::string ForeignStateMessage() const {
    return "the state in " + durable_.directory.Sub("state") + " does not belong to this chain.";
  }

  [[nodiscard]] storage::State::Options StateOptions() const {
    storage::State::Options options;
    options.writes_tallies = true;
    options.on_damage = [path = path_, restart = callbacks_.restart](const Status& damage) {
      restart(storage::HandleDamage(path, DamagedPart::kState, damage.message()).message);
    };
    return options;
  }

  Status OpenState() {
    CAIRN_CHECK(durable_.state == nullptr, "a state is opened only once");
    auto state = storage::State::Open(path_, StateOptions());
    CAIRN_RETURN_IF_ERROR(state.status());
    durable_.state = std::move(state).value();
    return Status::Ok();
  }

  Status DeleteState() {
    return RemoveState([this] { return storage::DeleteDerivedFolder(path_, "state"); });
  }

  /// Moves the state to quarantine/, and opens an empty one.
  Status QuarantineState(const std::string& reason) {
    durable_.repaired.insert("state");
    CAIRN_RETURN_IF_ERROR(RemoveState([&] {
      const auto moved = storage::HandleDamage(path_, DamagedPart::kState, reason);
      if (moved.status.ok()) {
        callbacks_.warn(moved.message);
      }
      return moved.status;
    }));
    return OpenState();
  }

  /// Closes the state, and calls `remove` to dispose of its directory. A database that can't be
  /// closed keeps its lock on that path, so only a new process can open another one there.
  Status RemoveState(const std::function<Status()>& remove) {
    durable_.machine.reset();
    const bool is_closed = storage::State::Close(std::move(durable_.state));
    CAIRN_RETURN_IF_ERROR(remove());
    if (is_closed) {
      return Status::Ok();
    }
    const std::string reason = "the old state in " + path_ + " has failed, and is rebuilt";
    callbacks_.restart(reason);
    return Status::Other(reason);
  }

  node::DurableState& durable_;
  const config::Cluster& cluster_;
  const StartUpCallbacks& callbacks_;
  const std::string path_;
};

}  // namespace

Result<node::DurableState> StartUp(const std::string& path, const config::Cluster& cluster,
                                   NodeId self, StartUpCallbacks callbacks) {
  callbacks.info = callbacks.info ? callbacks.info : callbacks.warn;
  CAIRN_RETURN_IF_ERROR(CheckSpaceToStart(path));
  Result<node::DurableState> opened = OpenDirectory(path, cluster, self, callbacks);
  CAIRN_RETURN_IF_ERROR(opened.status());
  node::DurableState durable = std::move(opened).value();
  storage::TrackExistingFiles();
  CAIRN_RETURN_IF_ERROR(Start(&durable, cluster, callbacks).Run());
  storage::TrackExistingFiles();  // The start may have created files directly.
  CAIRN_RETURN_IF_ERROR(node::CheckFormsNoSecondCluster(durable.machine->members(), cluster, self));
  return durable;
}

}  // namespace cairn::start
