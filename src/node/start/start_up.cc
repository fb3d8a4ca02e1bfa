#include "node/start/start_up.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "core/chain/block_format.h"
#include "core/kv/range.h"
#include "core/replica/transfer/startup_transfer.h"
#include "node/start/migration.h"
#include "node/start/needs.h"
#include "node/start/open_directory.h"
#include "node/start/replay.h"
#include "node/start/transfer_loop.h"
#include "storage/directory/base.h"
#include "storage/directory/damage.h"
#include "storage/directory/open_or_salvage.h"
#include "storage/directory/signing_seed.h"
#include "storage/files/files.h"

namespace cairn::start {
namespace {

using storage::DamagedPart;

constexpr Micros kLoadProgressEvery = 2 * kSecond;
/// The store has no running total of its keys, and a report must not delay the start.
constexpr Micros kKeyCountTime = 10'000;
/// The older release needs only the present values, so going back to it is safer than the usual advice for
/// data that no node has.
constexpr char kMigrationAdvice[] =
    ". But first try the previous release: only the migration needs all of these data, and it has "
    "kept the state. With that release, run `cairn prune` for a damaged checkpoint, or move to a "
    "new "
    "cluster with `cairn export` and `cairn import` for lost blocks";

/// True if the state's last block is the chain's block at that slot. A block that can't be read
/// proves nothing about the state.
Result<bool> BelongsTo(const kv::StateMachine& machine, const storage::Ledger& ledger) {
  if (machine.applied() == 0) {
    return true;
  }
  if (machine.applied() > ledger.head().tip) {
    return false;
  }
  // A state that was swept up to a higher base lacks the effects of blocks that this ledger has.
  if (machine.applied() > ledger.base() &&
      !machine.store().table().Get(kv::Effects::RowKey(ledger.base() + 1))) {
    return false;
  }
  const auto block = ledger.Read(machine.applied());
  if (!block.ok()) {
    return block.status();
  }
  return block.value()->hash == machine.applied_hash();
}

/// One start of a node whose directory is open. Run has the steps, and the other functions follow in its order.
class Start {
 public:
  Start(node::DurableState* durable, const config::Cluster& cluster, const StartUpTalk& talk)
      : durable_(*durable), cluster_(cluster), talk_(talk), path_(durable->directory.path()) {}

  Status Run() {
    CAIRN_RETURN_IF_ERROR(OpenLedger());
    CAIRN_RETURN_IF_ERROR(OpenBaseAndState());
    while (missing_) {
      CAIRN_RETURN_IF_ERROR(Transfer(*std::exchange(missing_, std::nullopt)));
      CAIRN_RETURN_IF_ERROR(OpenBaseAndState());
    }
    return ReplayChain();
  }

 private:
  [[nodiscard]] storage::Ledger& ledger() const { return *durable_.ledger; }

  // --- open

  Status OpenLedger() {
    storage::Ledger::Options options;
    options.on_damage = [restart = talk_.restart](const Status& why) { restart(why.message()); };
    options.on_reclaim_failure = [say = talk_.say](const Status& why) { say(why.message()); };
    auto opened = storage::OpenOrSalvage(&durable_.directory, chain::MakeGenesis(durable_.genesis),
                                         options, talk_.say);
    CAIRN_RETURN_IF_ERROR(opened.status());
    if (opened->salvaged) {
      durable_.repaired.insert("ledger");
    }
    durable_.ledger = std::move(opened).value().ledger;
    durable_.start = {.head = ledger().head(), .base = ledger().base()};
    if (!ledger().holes().empty()) {
      durable_.repaired.insert("blocks");
    }
    CAIRN_RETURN_IF_ERROR(SalvageIfDamaged(MigrateLedger(&durable_, talk_.inform)));
    const Result<chain::SignerSeed> seed = storage::SigningSeedOf(durable_.directory, talk_.say);
    CAIRN_RETURN_IF_ERROR(seed.status());
    durable_.seed = seed.value();
    return Status::Ok();
  }

  /// Prepares the replay, up to the first thing that only the peers can supply. That is then in `missing_`.
  Status OpenBaseAndState() {
    const Status base = storage::OpenBase(path_, &ledger(), durable_.base, /*verifies=*/false);
    CAIRN_RETURN_IF_ERROR(base.ok() ? storage::TidyAroundBase(path_, ledger().base())
                                    : FetchIfDamaged(base));
    CAIRN_RETURN_IF_ERROR(SettleMembership(&durable_, cluster_, talk_));
    // A transfer needs the state too, because that knows the members.
    CAIRN_RETURN_IF_ERROR(std::exchange(has_opened_state_, true) ? Status::Ok() : OpenFirstState());
    CAIRN_RETURN_IF_ERROR(missing_ ? Status::Ok() : MigrateState());
    return missing_ ? Status::Ok() : OpenMachine();
  }

  Status OpenFirstState() {
    const Result<Slot> reloads_at = storage::FinishWrongState(path_, ledger().base());
    CAIRN_RETURN_IF_ERROR(reloads_at.status());
    durable_.reloads_at = reloads_at.value();
    // A running node moves a damaged state away, and then restarts.
    if (const Result<bool> there = storage::Exists(durable_.directory.Sub("state"));
        there.ok() && !there.value() && ledger().head().tip > 0) {
      durable_.repaired.insert("state");
    }
    const Status opened = OpenState();
    return opened.code() == Code::kIntegrity ? QuarantineState(opened.message()) : opened;
  }

  /// Deletes a state that lacks large values, so that the start rebuilds it. The old state stays until the
  /// base and the chain are complete: it knows the members, and may be the only copy of some keys.
  Status MigrateState() {
    if (durable_.state == nullptr || !kv::CheckFormat(*durable_.state).ok()) {
      return Status::Ok();  // OpenMachine replaces it.
    }
    const Result<std::uint64_t> placed = FindPlacedValues(&durable_, talk_.inform);
    if (!placed.ok() || placed.value() == 0) {
      return placed.status();
    }
    CAIRN_RETURN_IF_ERROR(SalvageIfDamaged(VerifyChain(ledger(), talk_.inform)));
    CAIRN_RETURN_IF_ERROR(
        FetchIfDamaged(storage::OpenBase(path_, &ledger(), durable_.base, /*verifies=*/true)));
    if (missing_ || FetchIfLost(0)) {
      missing_->advice = kMigrationAdvice;
      return Status::Ok();
    }
    CAIRN_RETURN_IF_ERROR(BeginStateMigration(durable_.directory, placed.value(), talk_.inform));
    CAIRN_RETURN_IF_ERROR(DeleteState());
    return OpenState();
  }

  /// Opens the state machine on the state if that belongs to the chain, otherwise on the state of the base,
  /// or on an empty one. These two belong to every chain.
  Status OpenMachine() {
    for (bool is_loaded = false;;) {
      const Status format = durable_.state ? kv::CheckFormat(*durable_.state) : Status::Ok();
      std::string why = format.message() + ".";
      if (format.ok()) {
        const Slot applied = durable_.state ? kv::PositionOf(*durable_.state)->applied : 0;
        if (applied < ledger().base()) {
          CAIRN_RETURN_IF_ERROR(FetchIfDamaged(LoadStateOfBase()));
          if (missing_) {
            return Status::Ok();
          }
          is_loaded = true;
          durable_.start.loaded_checkpoint = true;
          continue;
        }
        // The replica also needs the last decided block in memory.
        if (FetchIfLost(std::min(applied, ledger().head().decided))) {
          return Status::Ok();
        }
        durable_.machine =
            std::make_unique<kv::StateMachine>(durable_.state.get(), durable_.genesis.max_sessions);
        const Result<bool> belongs = BelongsTo(*durable_.machine, ledger());
        if (!belongs.ok() || belongs.value()) {
          return SalvageIfDamaged(belongs.status());
        }
        why = "the state in " + durable_.directory.Sub("state") + " does not belong to this chain.";
      }
      if (is_loaded) {
        return Status::Integrity("the state in " + durable_.base->get()->path() +
                                 " can't be used: " + why);
      }
      CAIRN_RETURN_IF_ERROR(QuarantineState(why));
    }
  }

  Status LoadStateOfBase() {
    CAIRN_RETURN_IF_ERROR(DeleteState());
    talk_.inform("loading the state from " + durable_.base->get()->path());
    Micros logged_at = system::MonotonicNow();
    const auto progress = [&](std::uint64_t done, std::uint64_t all) {
      if (const Micros now = system::MonotonicNow(); now - logged_at >= kLoadProgressEvery) {
        logged_at = now;
        talk_.inform(fmt::format("loading the state: {} of {} MiB", done >> 20, all >> 20));
      }
    };
    CAIRN_RETURN_IF_ERROR(
        storage::LoadState(path_, *durable_.base->get(), StateOptions(), progress));
    return OpenState();
  }

  // --- the state's folder

  [[nodiscard]] storage::State::Options StateOptions() const {
    storage::State::Options options;
    options.writes_tallies = true;
    options.on_damage = [path = path_, restart = talk_.restart](const Status& damage) {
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
    return RemoveState([this] { return storage::DeleteDerived(path_, "state"); });
  }

  /// Moves the state to quarantine/, and opens an empty one.
  Status QuarantineState(const std::string& why) {
    durable_.repaired.insert("state");
    CAIRN_RETURN_IF_ERROR(RemoveState([&] {
      const auto moved = storage::HandleDamage(path_, DamagedPart::kState, why);
      if (moved.status.ok()) {
        talk_.say(moved.message);
      }
      return moved.status;
    }));
    return OpenState();
  }

  /// Closes the state, and calls `remove` for its folder. A database that can't be closed keeps its lock on
  /// that path, so only a new process can open another one there.
  Status RemoveState(const std::function<Status()>& remove) {
    durable_.machine.reset();
    const bool is_closed = storage::State::Close(std::move(durable_.state));
    CAIRN_RETURN_IF_ERROR(remove());
    if (is_closed) {
      return Status::Ok();
    }
    const std::string why = "the old state in " + path_ + " has failed, and is rebuilt";
    talk_.restart(why);
    return Status::Other(why);
  }

  // --- transfer

  /// Passes the status of a read of the base's file on, unless the peers can repair that file.
  Status FetchIfDamaged(const Status& base) {
    if (base.code() != Code::kIntegrity || repaired_base_ == ledger().base()) {
      return base;
    }
    talk_.say(base.message());
    durable_.repaired.insert("checkpoint");
    repaired_base_ = ledger().base();
    missing_.emplace();
    return Status::Ok();
  }

  /// Returns whether blocks from this slot on are lost, and must be fetched.
  bool FetchIfLost(Slot from) {
    if (replica::StartupTransfer::LacksBlocks(ledger().holes(), from)) {
      missing_ = {from};
    }
    return missing_.has_value();
  }

  Status Transfer(const Missing& missing) {
    const bool has_members = durable_.state && kv::CheckFormat(*durable_.state).ok();
    const Members members =
        has_members ? kv::MembersIn(*durable_.state).value_or(Members{}) : Members{};
    Status status = RunTransfer(missing, cluster_, members, durable_.directory, &ledger(),
                                talk_.say, &durable_.start.repaired_by);
    if (status.code() == Code::kNotFound) {
      durable_.ledger.reset();
      CAIRN_RETURN_IF_ERROR(storage::Forget(&durable_.directory, status.message(), talk_.say));
      // A new ledger keeps the incarnation that the log has named. If this fails, the next start makes one.
      (void)storage::OpenOrSalvage(&durable_.directory, chain::MakeGenesis(durable_.genesis), {},
                                   talk_.say);
      talk_.restart("it has a new ledger");
    }
    return status;
  }

  /// Passes the status of a read of the ledger on. After damage the node restarts, and salvages the ledger.
  Status SalvageIfDamaged(const Status& read) {
    if (read.code() == Code::kIntegrity) {
      const auto marked = storage::HandleDamage(path_, DamagedPart::kLedger, read.message());
      CAIRN_RETURN_IF_ERROR(marked.status);
      talk_.restart(marked.message);
    }
    return read;
  }

  // --- replay

  Status ReplayChain() {
    CAIRN_RETURN_IF_ERROR(DescribeLedger());
    const Micros began = system::MonotonicNow();
    const Slot applied = durable_.machine->applied();
    const ReplayOf of{&ledger(), durable_.directory.Sub("ledger"), durable_.state.get(),
                      durable_.machine.get()};
    CAIRN_RETURN_IF_ERROR(SalvageIfDamaged(Replay(of, &durable_.recovered, talk_.progress)));
    durable_.start.saved_state = applied;
    CountKeys();
    RestoreEra();
    CAIRN_RETURN_IF_ERROR(OpenHistory());
    const replica::LedgerHead& head = durable_.recovered.head;
    talk_.inform(
        fmt::format("{} block{} verified, {} replayed in {:.2f} s; tip {} ({:.12}), decided {}",
                    head.tip - applied, head.tip - applied == 1 ? "" : "s",
                    durable_.machine->applied() - applied,
                    static_cast<double>(system::MonotonicNow() - began) / kSecond, head.tip,
                    durable_.recovered.blocks.back()->hash.Hex(), head.decided));
    return Status::Ok();
  }

  void CountKeys() {
    api::RangeCall range{.from = {}, .count_only = true, .counts_rest = true};
    const Micros until = system::MonotonicNow() + kKeyCountTime;
    do {
      api::RangePart part = kv::ReadRange(*durable_.machine, range);
      durable_.start.keys += part.count;
      range.from = std::move(part.next);
    } while (!range.from.empty() && system::MonotonicNow() < until);
    durable_.start.counted_all_keys = range.from.empty();
  }

  /// Tells the replica of the ledger's holes, and of all checkpoint files.
  Status DescribeLedger() {
    replica::Recovered& recovered = durable_.recovered;
    recovered.holes = ledger().holes();
    recovered.commits = ledger().commits();
    recovered.block_bytes = storage::BytesOfFiles(durable_.directory.Sub("ledger"));
    if (const std::shared_ptr<storage::CheckpointFile> file = durable_.base->get()) {
      recovered.base = {file->index()->slot(), durable_.base->blocks().back()->hash,
                        file->index()->digest(), file->index()->version()};
    }
    durable_.checkpoints = std::make_unique<storage::CheckpointStore>(path_, durable_.base);
    Result<std::vector<replica::HeldFile>> files = durable_.checkpoints->Load(talk_.say);
    CAIRN_RETURN_IF_ERROR(files.status());
    recovered.files = std::move(files).value();
    return Status::Ok();
  }

  /// A ledger whose head and guard were both lost has forgotten its era. The chain names it, too.
  void RestoreEra() {
    const std::vector<kv::Skip>& skips = durable_.machine->skips().all();
    if (ledger().era().IsZero() && !skips.empty()) {
      if (const Result<BlockPtr> closing = ledger().Read(skips.back().slot); closing.ok()) {
        ledger().SetEra(closing.value()->hash);
      }
    }
    durable_.recovered.era = ledger().era();
  }

  /// Opens what the node needs to prove and sign things. It is made from the chain, in the background.
  Status OpenHistory() {
    auto history = storage::HistoryStore::Open(path_, &ledger(), durable_.machine->applied(),
                                               talk_.say, durable_.base);
    CAIRN_RETURN_IF_ERROR(history.status());
    durable_.history = std::move(history).value();
    durable_.recovered.heads =
        replica::ReadSigners(durable_.machine->signers().last, [&](Slot slot) {
          const Result<BlockPtr> block = ledger().Read(slot);
          return block.ok() ? block.value() : nullptr;
        });
    Result<std::vector<std::string>> kept = durable_.history->KeptHeads();
    CAIRN_RETURN_IF_ERROR(kept.status());
    durable_.recovered.heads.kept = std::move(kept).value();
    return Status::Ok();
  }

  node::DurableState& durable_;
  const config::Cluster& cluster_;
  const StartUpTalk& talk_;
  const std::string path_;
  std::optional<Missing> missing_;
  std::optional<Slot> repaired_base_;  // each file gets one repair, so that the loop ends
  bool has_opened_state_ = false;
};

}  // namespace

Result<node::DurableState> StartUp(const std::string& path, const config::Cluster& cluster,
                                   NodeId self, StartUpTalk talk) {
  talk.inform = talk.inform ? talk.inform : talk.say;
  CAIRN_RETURN_IF_ERROR(CheckRoom(path));
  Result<node::DurableState> opened = OpenDirectory(path, cluster, self, talk);
  CAIRN_RETURN_IF_ERROR(opened.status());
  node::DurableState durable = std::move(opened).value();
  CAIRN_RETURN_IF_ERROR(Start(&durable, cluster, talk).Run());
  return durable;
}

}  // namespace cairn::start
