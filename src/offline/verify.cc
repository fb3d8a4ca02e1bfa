#include "offline/verify.h"

#include <fmt/format.h>

#include <algorithm>
#include <iostream>
#include <memory>
#include <utility>

#include "base/common/retention.h"
#include "base/common/return_if_error.h"
#include "base/text/json.h"
#include "base/text/plural.h"
#include "core/chain/block_format.h"
#include "core/checkpoint/contents.h"
#include "offline/scratch_state.h"
#include "offline/verify_history.h"
#include "offline/verify_state.h"
#include "storage/directory/base.h"
#include "storage/directory/data_directory.h"
#include "storage/directory/signing_seed.h"
#include "storage/files/files.h"
#include "storage/ledger/block_stream.h"
#include "storage/ledger/ledger.h"
#include "storage/ledger/ledger_fragments.h"
#include "storage/ledger/salvage_mark.h"
#include "storage/migration/external_values.h"
#include "storage/state/state.h"

namespace cairn::offline {
namespace {

VerifyReport WithFailure(VerifyReport report, Status problem,
                         std::optional<Slot> slot = std::nullopt) {
  report.ok = false;
  report.first_bad = slot;
  report.problem = std::move(problem);
  return report;
}

/// Verifies the chain in ascending order, and stops at the first bad block.
class ChainVerifier {
 public:
  ChainVerifier(const storage::Ledger* ledger, const storage::DataDirectory* directory,
                StateReplay* replay, HistoryChecker* history)
      : ledger_(ledger), directory_(directory), replay_(replay), history_(history) {}

  VerifyReport Run() {
    report_.holes = ledger_->holes();
    report_.decided = ledger_->head().decided;
    report_.base = ledger_->base();
    Slot next = report_.base;
    bool ok = next == 0 || VerifyRange(0, 0);
    last_ = nullptr;
    for (const replica::Hole& hole : report_.holes) {
      ok = ok && (next == hole.first || VerifyRange(next, hole.first - 1));
      next = hole.last + 1;
      previous_hole_ = &hole;
      last_ = nullptr;
    }
    const Slot tip = ledger_->head().tip;
    ok = ok && (next > tip || VerifyRange(next, tip));
    report_.ok = ok;
    return ok && report_.base_agreed_at == 0 && mismatched_digest_
               ? WithFailure(report_, DigestMismatchError())
               : report_;
  }

 private:
  /// Verifies slots first..last, none of which is in a hole.
  bool VerifyRange(Slot first, Slot last) {
    storage::BlockStream stream(ledger_, first, last);
    for (Slot next = first; next <= last;) {
      auto blocks = stream.Next();
      if (!blocks.ok()) {
        return RecordFailure(next, blocks.status());
      }
      for (const BlockPtr& block : blocks.value()) {
        if (const Status status = CheckBlock(*block); !status.ok()) {
          return RecordFailure(block->slot(), status);
        }
        RecordBlock(block);
      }
      next = blocks->back()->slot() + 1;
    }
    return true;
  }
  [[nodiscard]] Status CheckBlock(const Block& block) const {
    const Slot slot = block.slot();
    if (slot == 0 && block.hash != directory_->identity().cluster) {
      return DamagedBlockError(slot, "it is not the genesis block that the identity names");
    }
    if (last_ != nullptr) {
      if (const Status link = chain::VerifyLink(*last_, block); !link.ok()) {
        return DamagedBlockError(slot, link.message());
      }
    } else if (previous_hole_ != nullptr && block.header.parent != previous_hole_->hash) {
      return DamagedBlockError(slot,
                               "it does not link to the recorded hash of the lost block before it");
    }
    if (slot == ledger_->head().tip && block.hash != ledger_->tip_hash()) {
      return DamagedBlockError(slot, "its hash is " + block.hash.Hex() + ", and the head names " +
                                         ledger_->tip_hash().Hex());
    }
    return Status::Ok();
  }
  void RecordBlock(const BlockPtr& block) {
    report_.blocks += 1;
    report_.requests += block->requests.size();
    report_.tip = block->slot();
    report_.tip_hash = block->hash;
    if (replay_ != nullptr && block->slot() > 0) {
      replay_->Apply(*block);
    }
    history_->Add(*block);
    last_ = block;
    if (report_.base > 0 && report_.base_agreed_at == 0) {
      RecordPrune(*block);
    }
  }
  void RecordPrune(const Block& block) {
    for (const Request& request : block.requests) {
      const std::optional<PruneRecord> record = ParsePruneRequest(request);
      if (record && record->slot == report_.base && record->digest == ledger_->base_digest()) {
        report_.base_agreed_at = block.slot();
      } else if (record && record->slot == report_.base) {
        mismatched_digest_ = record->digest;
      }
    }
  }
  [[nodiscard]] Status DigestMismatchError() const {
    return Status::Integrity(fmt::format(
        "the checkpoint of slot {} in {} has the digest {}, and the chain names {}. Move the "
        "directory away and start the node empty while the others are running, or restore a "
        "backup.",
        report_.base, directory_->path(), ledger_->base_digest().Hex(), mismatched_digest_->Hex()));
  }
  /// Records a failure and returns false. Either end of a broken link may be wrong, so this checks
  /// the chain from the head down, where each block names the correct hash of its parent.
  bool RecordFailure(Slot slot, Status status) {
    const storage::Ledger::Checked checked =
        ledger_->Check(0, ledger_->head().tip, ledger_->tip_hash());
    if (checked.lowest_bad) {
      slot = *checked.lowest_bad;
      const auto above = ledger_->Read(slot + 1);
      const auto expected = checked.lowest_bad == checked.highest_bad || !above.ok()
                                ? std::optional<Hash>()
                                : above.value()->header.parent;
      const auto alone = ledger_->Check(slot, slot, expected);
      status = checked.lowest_bad == checked.highest_bad ? checked.problem
               : alone.highest_bad                       ? alone.problem
                                                         : status;
    }
    report_ = WithFailure(std::move(report_), std::move(status), slot);
    return false;
  }
  [[nodiscard]] Status DamagedBlockError(Slot slot, const std::string& reason) const {
    return Status::Integrity(fmt::format("the block of slot {} in {} is damaged: {}", slot,
                                         directory_->Sub("ledger"), reason));
  }

  const storage::Ledger* ledger_;
  const storage::DataDirectory* directory_;
  StateReplay* replay_;
  HistoryChecker* history_;
  VerifyReport report_;
  BlockPtr last_;
  const replica::Hole* previous_hole_ = nullptr;
  std::optional<Hash> mismatched_digest_;  // From a kPrune for the base's slot.
};

/// Checks that the head, guard and identity agree.
Status CheckDurableState(const storage::DataDirectory& directory) {
  storage::Ledger::Options options;
  options.read_only = true;
  options.node = directory.identity().node;
  options.incarnation = directory.identity().incarnation;
  const auto ledger = storage::Ledger::Open(directory.path(), nullptr, options);
  return ledger.ok() ? Status::Ok() : Status::Integrity(ledger.status().message());
}

Status HolesError(const storage::DataDirectory& directory,
                  const std::vector<replica::Hole>& holes) {
  std::string slots;
  for (const replica::Hole& hole : holes) {
    slots += slots.empty() ? "" : ", ";
    slots += hole.first == hole.last ? fmt::format("{}", hole.first)
                                     : fmt::format("{}..{}", hole.first, hole.last);
  }
  const bool is_single = holes.size() == 1 && holes.front().first == holes.front().last;
  return Status::Integrity(fmt::format(
      "blocks are missing in {}: {} {} {} fetched again from the other nodes as soon "
      "as this node rejoins them; all other blocks verify",
      directory.Sub("ledger"), is_single ? "slot" : "slots", slots, is_single ? "is" : "are"));
}

/// Opens state/ or versions/ read-only, and verifies its checksums. Returns kNotFound if it does
/// not exist, and kIntegrity if it is damaged.
Result<std::unique_ptr<storage::State>> OpenDerivedTable(const storage::DataDirectory& directory,
                                                         const std::string& name) {
  auto table = storage::State::Open(directory.path(), {.read_only = true, .name = name});
  if (table.status().code() == Code::kNotFound) {
    const auto tables = storage::ListFiles(directory.Sub(name), ".sst");
    if (tables.ok() && !tables->empty()) {
      return Status::Integrity(
          "the file " + directory.Sub(name) +
          "/CURRENT is missing. Move its directory away and start the node, which "
          "rebuilds it from the chain.");
    }
  }
  const Status verified = table.ok() ? table.value()->VerifyFiles() : table.status();
  return verified.ok() ? std::move(table) : verified;
}

/// Returns kIntegrity for a damaged signing key, versions/ or ledger table, or a pending salvage.
Status VerifyOtherFiles(const storage::DataDirectory& directory) {
  CAIRN_RETURN_IF_ERROR(storage::CheckSigningSeed(directory));
  CAIRN_RETURN_IF_ERROR(storage::VerifyTables(directory.Sub("ledger")));
  if (Status index = OpenDerivedTable(directory, "versions").status();
      !index.ok() && index.code() != Code::kNotFound) {
    return index;
  }
  const std::string path = directory.Sub(storage::kSalvageMarkFile);
  const auto mark = storage::ReadSmallFile(path, storage::kMaxSalvageReasonBytes);
  if (mark.ok()) {
    return Status::Integrity("its node has found damage, which " + path +
                             " names. Start the node, which salvages its ledger.");
  }
  return mark.status().code() == Code::kNotFound ? Status::Ok() : mark.status();
}

/// The stored state, and the replay to compare it with, if a replay is possible.
struct StateCheck {
  std::unique_ptr<storage::State> state;
  std::unique_ptr<ScratchState> scratch;
  std::unique_ptr<kv::MemoryTable> memory_table;  // Used if there is no scratch state.
  std::optional<StateReplay> replay;
  Status problem;
  std::vector<std::string> notes;
};
using BasePtr = std::shared_ptr<storage::BaseFile>;

/// Returns a table for replaying the state in `path`, loaded with the base if there is one.
kv::Table* TableForReplay(const std::string& path, const BasePtr& base, StateCheck* check) {
  // Writing an overlay of large values takes three times its size in memory.
  constexpr std::size_t kBufferBytes = std::size_t{4} << 20;
  // RocksDB's compaction can double the space needed.
  auto scratch = ScratchState::Make(
      2 * (storage::BytesOfFiles(path) + storage::ExternalValueBytes(*check->state)),
      {.overlay_bytes = kBufferBytes, .read_bytes = kBufferBytes});
  Status status = scratch.status();
  if (status.ok() && base->slot() > 0) {
    status = scratch.value()->state()->LoadBase(base->get()->reader(), [](std::size_t) {});
  }
  if (status.ok()) {
    check->scratch = std::move(scratch).value();
    check->scratch->state()->SetRebuilding(true);
    return check->scratch->state();
  }
  // Print the note immediately, because the replay may run out of memory.
  std::cerr << "note: the chain is replayed in memory, not on a disk: " << status.message()
            << ". Name another directory with TMPDIR.\n";
  check->memory_table = std::make_unique<kv::MemoryTable>();
  if (base->slot() > 0) {
    check->problem = checkpoint::LoadTable(base->get()->reader(), check->memory_table.get());
  }
  return check->problem.ok() ? check->memory_table.get() : nullptr;
}

StateCheck OpenState(const storage::DataDirectory& directory, const storage::Ledger& ledger,
                     const BasePtr& base) {
  StateCheck check;
  auto state = OpenDerivedTable(directory, "state");
  if (state.ok() && HasObsoleteFormat(*state.value())) {
    check.notes.push_back(directory.Sub("state") +
                          " has the format of an older release, and is not compared; the next "
                          "start rebuilds it from the chain");
    return check;
  }
  check.problem = state.ok() ? kv::CheckFormat(*state.value()) : state.status();
  const auto genesis = ledger.Read(0);
  // A chain with holes can't be replayed.
  if (!check.problem.ok() || !genesis.ok() || !ledger.holes().empty()) {
    return check;
  }
  if (kv::PositionOf(*state.value())->applied < base->slot()) {
    check.notes.push_back(directory.Sub("state") +
                          " has not reached the base, and is not compared; the next start loads it "
                          "from " +
                          base->get()->path());
    return check;
  }
  check.state = std::move(state).value();
  const storage::Identity& identity = directory.identity();
  const Members members = kv::MembersIn(*check.state).value_or(Members());
  if (const FormerMember* const removal =
          members.FindRemoval(identity.node, identity.incarnation)) {
    check.notes.push_back(fmt::format(
        "node {} was removed from the cluster at slot {}, so this directory has no later writes",
        identity.node, removal->end_slot));
  }
  if (const auto parameters = chain::ReadGenesis(*genesis.value()); parameters.ok()) {
    if (kv::Table* const table = TableForReplay(directory.Sub("state"), base, &check)) {
      check.replay.emplace(check.state.get(), table, parameters->max_sessions);
    }
  }
  return check;
}

/// Verifies the base's file, and initializes `history` from it.
Status CheckBase(const storage::DataDirectory& directory, storage::Ledger* ledger,
                 const BasePtr& base, HistoryChecker* history) {
  Status status = storage::OpenBase(directory.path(), ledger, base, /*verify=*/true);
  if (status.code() == Code::kIntegrity) {
    const std::string& reason = status.message();
    return Status::Integrity(reason.substr(0, reason.find_last_not_of('.') + 1) +
                             ". Start the node; the other nodes send it what is missing.");
  }
  if (status.ok() && base->slot() > 0 &&
      base->blocks().front()->hash != directory.identity().cluster) {
    return Status::Integrity("the file " + base->get()->path() +
                             " begins with a genesis block that does not match the identity");
  }
  return status.ok() ? history->Begin(*base) : status;
}

/// Runs after the blocks are verified, because everything else is compared against them.
VerifyReport CheckLedgerAndState(VerifyReport report, const storage::DataDirectory& directory,
                                 const StateCheck& check) {
  if (Status durable = CheckDurableState(directory); !durable.ok()) {
    if (report.ok) {
      return WithFailure(std::move(report), std::move(durable));
    }
    report.other_problems.push_back(durable.message());
  }
  if (report.ok && !report.holes.empty()) {
    const Slot first = report.holes.front().first;
    Status holes = HolesError(directory, report.holes);
    return WithFailure(std::move(report), std::move(holes), first);
  }
  if (report.ok && !check.problem.ok() && check.problem.code() != Code::kNotFound) {
    return WithFailure(std::move(report), check.problem);
  }
  if (report.ok && check.replay) {
    report.state = check.replay->position().applied;
    if (auto difference = check.replay->Compare(directory.Sub("state"))) {
      return WithFailure(std::move(report), std::move(difference->problem), difference->slot);
    }
  }
  return report;
}

/// Describes state/ of a directory that passed. After a crash, state/ is usually behind the chain.
std::string StateVerdict(const VerifyReport& report) {
  if (!report.state) {
    return "there is no state/ to compare";
  }
  if (*report.state >= report.tip) {
    return "state/ matches the chain";
  }
  if (*report.state == 0) {
    return "state/ is not saved yet, so the next start replays the chain";
  }
  return fmt::format(
      "state/ matches the chain up to slot {}, and the next start continues from there",
      *report.state);
}

nlohmann::ordered_json ReportJson(const VerifyReport& report) {
  nlohmann::ordered_json json;
  json["ok"] = report.ok;
  json["blocks"] = report.blocks;
  json["requests"] = report.requests;
  json["tip"] = report.tip;
  json["tip_hash"] = report.tip_hash.Hex();
  json["first_bad"] = nullptr;
  if (report.first_bad) {
    json["first_bad"] = *report.first_bad;
  }
  json["decided"] = report.decided;
  if (report.base > 0) {
    json["base"] = report.base;
  }
  json["state"] = nullptr;
  if (report.state) {
    json["state"] = *report.state;
  }
  json["holes"] = nlohmann::ordered_json::array();
  for (const replica::Hole& hole : report.holes) {
    json["holes"].push_back({{"first", hole.first}, {"last", hole.last}});
  }
  json["torn"] = report.torn;
  json["message"] = nullptr;
  if (!report.ok) {
    json["message"] = report.problem.message();
  }
  return json;
}

}  // namespace

VerifyReport Verify(const std::string& path) {
  const auto directory = storage::DataDirectory::OpenExisting(path);
  if (!directory.ok()) {
    return WithFailure({}, directory.status());
  }
  storage::Ledger::Options options;
  options.read_only = true;
  options.unjudged = true;
  const auto ledger = storage::Ledger::Open(directory->path(), nullptr, options);
  if (!ledger.ok()) {
    return WithFailure({}, ledger.status());
  }
  const BasePtr base = std::make_shared<storage::BaseFile>();
  HistoryChecker history(directory->Sub("history"));
  if (Status base_status = CheckBase(directory.value(), ledger->get(), base, &history);
      !base_status.ok()) {
    VerifyReport report;
    report.base = ledger.value()->base();
    return WithFailure(std::move(report), std::move(base_status), ledger.value()->base());
  }
  StateCheck check = OpenState(directory.value(), *ledger.value(), base);
  VerifyReport report = ChainVerifier(ledger->get(), directory.operator->(),
                                      check.replay ? &*check.replay : nullptr, &history)
                            .Run();
  report.torn = ledger.value()->torn();
  report = CheckLedgerAndState(std::move(report), directory.value(), check);
  report.notes = check.notes;
  if (const auto unvouched = history.DescribeUnvouchedKeys()) {
    report.notes.push_back(*unvouched);
  }
  Status rest = report.ok ? history.Finish() : Status::Ok();
  rest = report.ok && rest.ok() ? VerifyOtherFiles(directory.value()) : rest;
  return rest.ok() ? report : WithFailure(std::move(report), std::move(rest));
}

int RunVerify(const VerifyOptions& options) {
  const VerifyReport report = Verify(options.directory);
  if (options.json) {
    std::cout << ReportJson(report).dump(-1, ' ', false,
                                         nlohmann::ordered_json::error_handler_t::replace)
              << "\n";
  }
  for (const auto& messages : {report.torn, report.notes}) {
    for (const std::string& message : messages) {
      std::cerr << "note: " << message << "\n";
    }
  }
  if (!report.ok) {
    std::cerr << "cairn: " << report.problem.message() << "\n";
    for (const std::string& message : report.other_problems) {
      std::cerr << "besides: " << message << "\n";
    }
  } else if (!options.json) {
    std::cout << fmt::format(
        "{}: {} and {} verified: hashes, links, nonces and request roots; {}; tip {} {}\n",
        options.directory, text::Plural(report.blocks, "block"),
        text::Plural(report.requests, "request"), StateVerdict(report), report.tip,
        report.tip_hash.Hex());
    if (report.base > 0) {
      std::cout << fmt::format(
          "this proves the chain from slot {0} on; the blocks before are pruned, and "
          "checkpoints/{0} has the digest that {1} names\n",
          report.base,
          // A node that has just installed its base may not have the kPrune yet.
          report.base_agreed_at == 0 ? "the ledger"
                                     : fmt::format("block {}", report.base_agreed_at));
    }
  }
  return ExitCode(report.problem.code());
}

}  // namespace cairn::offline
