#include "cli/offline/verify.h"

#include <fmt/format.h>

#include <algorithm>
#include <iostream>
#include <memory>
#include <utility>

#include "base/common/retention.h"
#include "base/common/return_if_error.h"
#include "base/text/json.h"
#include "base/text/plural.h"
#include "cli/offline/scratch_state.h"
#include "cli/offline/verify_history.h"
#include "cli/offline/verify_state.h"
#include "core/chain/block_format.h"
#include "core/checkpoint/contents.h"
#include "storage/directory/base.h"
#include "storage/directory/data_directory.h"
#include "storage/directory/signing_seed.h"
#include "storage/files/files.h"
#include "storage/ledger/block_stream.h"
#include "storage/ledger/ledger.h"
#include "storage/ledger/ledger_fragments.h"
#include "storage/ledger/salvage_mark.h"
#include "storage/migration/placed_values.h"
#include "storage/state/state.h"

namespace cairn::offline {
namespace {

VerifyReport Failed(VerifyReport report, Status problem, std::optional<Slot> slot = std::nullopt) {
  report.ok = false;
  report.first_bad = slot;
  report.problem = std::move(problem);
  return report;
}

/// Verifies the chain in ascending order, and stops at the first bad block.
class ChainWalk {
 public:
  ChainWalk(const storage::Ledger* ledger, const storage::DataDirectory* directory,
            StateReplay* replay, HistoryCheck* history)
      : ledger_(ledger), directory_(directory), replay_(replay), history_(history) {}

  VerifyReport Run() {
    report_.holes = ledger_->holes();
    report_.decided = ledger_->head().decided;
    report_.base = ledger_->base();
    Slot next = report_.base;
    bool ok = next == 0 || Segment(0, 0);
    last_ = nullptr;
    for (const replica::Hole& hole : report_.holes) {
      ok = ok && (next == hole.first || Segment(next, hole.first - 1));
      next = hole.last + 1;
      above_hole_ = &hole;
      last_ = nullptr;
    }
    const Slot tip = ledger_->head().tip;
    ok = ok && (next > tip || Segment(next, tip));
    report_.ok = ok;
    return ok && report_.base_agreed_at == 0 && other_digest_ ? Failed(report_, OtherDigest())
                                                              : report_;
  }

 private:
  /// Verifies slots first..last, none of which is in a hole.
  bool Segment(Slot first, Slot last) {
    storage::BlockStream stream(ledger_, first, last);
    for (Slot next = first; next <= last;) {
      auto blocks = stream.Next();
      if (!blocks.ok()) {
        return Bad(next, blocks.status());
      }
      for (const BlockPtr& block : blocks.value()) {
        if (const Status status = Judge(*block); !status.ok()) {
          return Bad(block->slot(), status);
        }
        Count(block);
      }
      next = blocks->back()->slot() + 1;
    }
    return true;
  }
  [[nodiscard]] Status Judge(const Block& block) const {
    const Slot slot = block.slot();
    if (slot == 0 && block.hash != directory_->identity().cluster) {
      return Wrong(slot, "it is not the genesis block that the identity names");
    }
    if (last_ != nullptr) {
      if (const Status link = chain::VerifyLink(*last_, block); !link.ok()) {
        return Wrong(slot, link.message());
      }
    } else if (above_hole_ != nullptr && block.header.parent != above_hole_->hash) {
      return Wrong(slot, "it does not link to the recorded hash of the lost block before it");
    }
    if (slot == ledger_->head().tip && block.hash != ledger_->tip_hash()) {
      return Wrong(slot, "its hash is " + block.hash.Hex() + ", and the head names " +
                             ledger_->tip_hash().Hex());
    }
    return Status::Ok();
  }
  void Count(const BlockPtr& block) {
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
      NotePrune(*block);
    }
  }
  void NotePrune(const Block& block) {
    for (const Request& request : block.requests) {
      const std::optional<PruneRecord> record = PruneOf(request);
      if (record && record->slot == report_.base && record->digest == ledger_->base_digest()) {
        report_.base_agreed_at = block.slot();
      } else if (record && record->slot == report_.base) {
        other_digest_ = record->digest;
      }
    }
  }
  [[nodiscard]] Status OtherDigest() const {
    return Status::Integrity(fmt::format(
        "the checkpoint of slot {} in {} has the digest {}, and the chain names {}. Move the "
        "directory away and start the node empty while the others are running, or restore a "
        "backup.",
        report_.base, directory_->path(), ledger_->base_digest().Hex(), other_digest_->Hex()));
  }
  /// Records a failure and returns false. Either end of a broken link may be wrong, so this checks
  /// the chain from the head down, where each block names the correct hash of its parent.
  bool Bad(Slot slot, Status status) {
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
    report_ = Failed(std::move(report_), std::move(status), slot);
    return false;
  }
  [[nodiscard]] Status Wrong(Slot slot, const std::string& why) const {
    return Status::Integrity(fmt::format("the block of slot {} in {} is damaged: {}", slot,
                                         directory_->Sub("ledger"), why));
  }

  const storage::Ledger* ledger_;
  const storage::DataDirectory* directory_;
  StateReplay* replay_;
  HistoryCheck* history_;
  VerifyReport report_;
  BlockPtr last_;
  const replica::Hole* above_hole_ = nullptr;
  std::optional<Hash> other_digest_;  // From a kPrune for the base's slot.
};

/// Checks that the head, guard and identity agree.
Status CheckMemory(const storage::DataDirectory& directory) {
  storage::Ledger::Options options;
  options.read_only = true;
  options.node = directory.identity().node;
  options.incarnation = directory.identity().incarnation;
  const auto judged = storage::Ledger::Open(directory.path(), nullptr, options);
  return judged.ok() ? Status::Ok() : Status::Integrity(judged.status().message());
}

Status HolesText(const storage::DataDirectory& directory, const std::vector<replica::Hole>& holes) {
  std::string slots;
  for (const replica::Hole& hole : holes) {
    slots += slots.empty() ? "" : ", ";
    slots += hole.first == hole.last ? fmt::format("{}", hole.first)
                                     : fmt::format("{}..{}", hole.first, hole.last);
  }
  const bool one = holes.size() == 1 && holes.front().first == holes.front().last;
  return Status::Integrity(
      fmt::format("blocks are missing in {}: {} {} {} fetched again from the other nodes as soon "
                  "as this node rejoins them; all other blocks verify",
                  directory.Sub("ledger"), one ? "slot" : "slots", slots, one ? "is" : "are"));
}

/// Opens state/ or versions/ read-only, and verifies its checksums. Returns kNotFound if it does
/// not exist, and kIntegrity if it is damaged.
Result<std::unique_ptr<storage::State>> OpenDerived(const storage::DataDirectory& directory,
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
  if (Status index = OpenDerived(directory, "versions").status();
      !index.ok() && index.code() != Code::kNotFound) {
    return index;
  }
  const std::string path = directory.Sub(storage::kSalvageMark);
  const auto mark = storage::ReadSmallFile(path, storage::kMaxSalvageReasonBytes);
  if (mark.ok()) {
    return Status::Integrity("its node has found damage, which " + path +
                             " names. Start the node, which salvages its ledger.");
  }
  return mark.status().code() == Code::kNotFound ? Status::Ok() : mark.status();
}

/// The stored state, and the replay to compare it with, if a replay is possible.
struct StateInDoubt {
  std::unique_ptr<storage::State> state;
  std::unique_ptr<ScratchState> scratch;
  std::unique_ptr<kv::MemoryTable> memory;  // Used if there is no scratch state.
  std::optional<StateReplay> replay;
  Status problem;
  std::vector<std::string> notes;
};
using BasePtr = std::shared_ptr<storage::BaseFile>;

/// Returns a table for replaying the state in `path`, loaded with the base if there is one.
kv::Table* TableForReplay(const std::string& path, const BasePtr& base, StateInDoubt* doubt) {
  // Writing an overlay of large values takes three times its size in memory.
  constexpr std::size_t kMemory = std::size_t{4} << 20;
  // RocksDB's compaction can double the space needed.
  auto scratch =
      ScratchState::Make(2 * (storage::BytesOfFiles(path) + storage::PlacedBytes(*doubt->state)),
                         {.overlay_bytes = kMemory, .read_bytes = kMemory});
  Status status = scratch.status();
  if (status.ok() && base->slot() > 0) {
    status = scratch.value()->state()->LoadBase(base->get()->reader(), [](std::size_t) {});
  }
  if (status.ok()) {
    doubt->scratch = std::move(scratch).value();
    doubt->scratch->state()->SetRebuilding(true);
    return doubt->scratch->state();
  }
  // Print the note immediately, because the replay may run out of memory.
  std::cerr << "note: the chain is replayed in memory, not on a disk: " << status.message()
            << ". Name another directory with TMPDIR.\n";
  doubt->memory = std::make_unique<kv::MemoryTable>();
  if (base->slot() > 0) {
    doubt->problem = checkpoint::LoadTable(base->get()->reader(), doubt->memory.get());
  }
  return doubt->problem.ok() ? doubt->memory.get() : nullptr;
}

StateInDoubt OpenState(const storage::DataDirectory& directory, const storage::Ledger& ledger,
                       const BasePtr& base) {
  StateInDoubt doubt;
  auto state = OpenDerived(directory, "state");
  if (state.ok() && IsOfOlderFormat(*state.value())) {
    doubt.notes.push_back(directory.Sub("state") +
                          " has the format of an older release, and is not compared; the next "
                          "start rebuilds it from the chain");
    return doubt;
  }
  doubt.problem = state.ok() ? kv::CheckFormat(*state.value()) : state.status();
  const auto genesis = ledger.Read(0);
  // A chain with holes can't be replayed.
  if (!doubt.problem.ok() || !genesis.ok() || !ledger.holes().empty()) {
    return doubt;
  }
  if (kv::PositionOf(*state.value())->applied < base->slot()) {
    doubt.notes.push_back(directory.Sub("state") +
                          " has not reached the base, and is not compared; the next start loads it "
                          "from " +
                          base->get()->path());
    return doubt;
  }
  doubt.state = std::move(state).value();
  const storage::Identity& own = directory.identity();
  const Members members = kv::MembersIn(*doubt.state).value_or(Members());
  if (const FormerMember* const removal = members.RemovalOf(own.node, own.incarnation)) {
    doubt.notes.push_back(fmt::format(
        "node {} was removed from the cluster at slot {}, so this directory has no later writes",
        own.node, removal->until));
  }
  if (const auto parameters = chain::ReadGenesis(*genesis.value()); parameters.ok()) {
    if (kv::Table* const table = TableForReplay(directory.Sub("state"), base, &doubt)) {
      doubt.replay.emplace(doubt.state.get(), table, parameters->max_sessions);
    }
  }
  return doubt;
}

/// Verifies the base's file, and initializes `history` from it.
Status CheckBase(const storage::DataDirectory& directory, storage::Ledger* ledger,
                 const BasePtr& base, HistoryCheck* history) {
  Status status = storage::OpenBase(directory.path(), ledger, base, /*verifies=*/true);
  if (status.code() == Code::kIntegrity) {
    const std::string& why = status.message();
    return Status::Integrity(why.substr(0, why.find_last_not_of('.') + 1) +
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
VerifyReport JudgeRest(VerifyReport report, const storage::DataDirectory& directory,
                       const StateInDoubt& doubt) {
  if (Status memory = CheckMemory(directory); !memory.ok()) {
    if (report.ok) {
      return Failed(std::move(report), std::move(memory));
    }
    report.besides.push_back(memory.message());
  }
  if (report.ok && !report.holes.empty()) {
    const Slot first = report.holes.front().first;
    Status holes = HolesText(directory, report.holes);
    return Failed(std::move(report), std::move(holes), first);
  }
  if (report.ok && !doubt.problem.ok() && doubt.problem.code() != Code::kNotFound) {
    return Failed(std::move(report), doubt.problem);
  }
  if (report.ok && doubt.replay) {
    report.state = doubt.replay->stands().applied;
    if (auto difference = doubt.replay->Compare(directory.Sub("state"))) {
      return Failed(std::move(report), std::move(difference->problem), difference->slot);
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
    return Failed({}, directory.status());
  }
  storage::Ledger::Options options;
  options.read_only = true;
  options.unjudged = true;
  const auto ledger = storage::Ledger::Open(directory->path(), nullptr, options);
  if (!ledger.ok()) {
    return Failed({}, ledger.status());
  }
  const BasePtr base = std::make_shared<storage::BaseFile>();
  HistoryCheck history(directory->Sub("history"));
  if (Status based = CheckBase(directory.value(), ledger->get(), base, &history); !based.ok()) {
    VerifyReport report;
    report.base = ledger.value()->base();
    return Failed(std::move(report), std::move(based), ledger.value()->base());
  }
  StateInDoubt doubt = OpenState(directory.value(), *ledger.value(), base);
  VerifyReport report = ChainWalk(ledger->get(), directory.operator->(),
                                  doubt.replay ? &*doubt.replay : nullptr, &history)
                            .Run();
  report.torn = ledger.value()->torn();
  report = JudgeRest(std::move(report), directory.value(), doubt);
  report.notes = doubt.notes;
  if (const auto unvouched = history.UnvouchedKeys()) {
    report.notes.push_back(*unvouched);
  }
  Status rest = report.ok ? history.Finish() : Status::Ok();
  rest = report.ok && rest.ok() ? VerifyOtherFiles(directory.value()) : rest;
  return rest.ok() ? report : Failed(std::move(report), std::move(rest));
}

int RunVerify(const VerifyCommand& command) {
  const VerifyReport report = Verify(command.directory);
  if (command.json) {
    std::cout << ReportJson(report).dump(-1, ' ', false,
                                         nlohmann::ordered_json::error_handler_t::replace)
              << "\n";
  }
  for (const auto& sentences : {report.torn, report.notes}) {
    for (const std::string& sentence : sentences) {
      std::cerr << "note: " << sentence << "\n";
    }
  }
  if (!report.ok) {
    std::cerr << "cairn: " << report.problem.message() << "\n";
    for (const std::string& sentence : report.besides) {
      std::cerr << "besides: " << sentence << "\n";
    }
  } else if (!command.json) {
    std::cout << fmt::format(
        "{}: {} and {} verified: hashes, links, nonces and request roots; {}; tip {} {}\n",
        command.directory, text::Plural(report.blocks, "block"),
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
