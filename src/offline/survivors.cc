#include "offline/survivors.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/redact_path.h"
#include "core/kv/state_machine.h"
#include "storage/directory/identity.h"
#include "storage/files/files.h"
#include "storage/ledger/guard.h"
#include "storage/ledger/ledger.h"
#include "storage/state/state.h"

namespace cairn::offline {
namespace {

/// Returns the state's applied position, which is decided even if the ledger's decided slot lags. A
/// damaged state counts as empty, but an I/O error is returned because the state may know more.
/// Sets `state_members` if the state is valid.
Result<kv::Position> ReadAppliedPosition(const storage::DataDirectory& directory,
                                         std::optional<MembersAtBlock>* state_members) {
  storage::State::Options read_only;
  read_only.read_only = true;
  const auto state = storage::State::Open(directory.path(), read_only);
  Status status = state.ok() ? state.value()->VerifyFiles() : state.status();
  if (!status.ok()) {
    return status.code() == Code::kOther ? Result<kv::Position>(status) : kv::Position();
  }
  const auto position = kv::PositionOf(*state.value());
  if (!position.ok()) {
    return kv::Position();
  }
  if (std::optional<Members> members = kv::MembersIn(*state.value())) {
    *state_members = MembersAtBlock{position->applied, position->hash, *std::move(members)};
  }
  return position.value();
}

Slot MaxGuardTip(const std::vector<std::string>& paths) {
  Slot tip = 0;
  for (const std::string& path : paths) {
    if (const auto guard = storage::Guard::Read(path); guard.ok() && guard.value()) {
      tip = std::max(tip, guard.value()->head.tip);
    }
  }
  return tip;
}

Result<std::vector<std::string>> ListQuarantine(const storage::DataDirectory& directory,
                                                std::string_view prefix) {
  const auto names = storage::ListNames(directory.Sub("quarantine"));
  if (!names.ok() && names.status().code() != Code::kNotFound) {
    return names.status();
  }
  std::vector<std::string> paths;
  for (const std::string& name : names.ok() ? names.value() : std::vector<std::string>()) {
    if (name.starts_with(prefix)) {
      paths.push_back(directory.Sub("quarantine/" + name));
    }
  }
  return paths;
}

/// Returns true if `survivor` holds every block that `other` knows to be decided. Returns
/// kIntegrity if they have different decided blocks at that slot.
Result<bool> Covers(const Survivor& survivor, const Survivor& other) {
  const Slot slot = other.decided;
  if (survivor.head().tip < slot) {
    return false;
  }
  const auto block = survivor.ledger->Read(slot);
  const auto other_block = other.ledger->Read(slot);
  if (!block.ok() || !other_block.ok()) {
    return block.ok() ? other_block.status() : block.status();
  }
  const bool both = block.value() != nullptr && other_block.value() != nullptr;
  if (both && block.value()->hash == other_block.value()->hash) {
    return true;
  }
  if (!both || survivor.decided < slot || survivor.ledger->IsSuspect(slot) ||
      other.ledger->IsSuspect(slot)) {
    return survivor.decided >= slot;  // Decided blocks are the same everywhere.
  }
  return Status::Integrity(survivor.name() + " and " + other.name() + " both know slot " +
                           std::to_string(slot) + " as decided, with different blocks: " +
                           block.value()->hash.Hex() + " and " + other_block.value()->hash.Hex() +
                           ". This must never happen: run `cairn verify` on both, and name "
                           "only the one that you trust.");
}

/// Returns true if `survivor` has the last block of `other` and further blocks.
bool Continues(const Survivor& survivor, const Survivor& other) {
  const auto block = survivor.ledger->Read(other.head().tip);
  return survivor.head().tip > other.head().tip && block.ok() && block.value() != nullptr &&
         block.value()->hash == other.ledger->record().tip_hash;
}

/// Opens all ledgers of one directory, the current one first.
class SurvivorScanner {
 public:
  SurvivorScanner(storage::DataDirectory directory, std::optional<Slot> up_to)
      : directory_(std::make_shared<storage::DataDirectory>(std::move(directory))), up_to_(up_to) {}

  Result<std::vector<Survivor>> Open() {
    const Result<kv::Position> applied = ReadAppliedPosition(*directory_, &state_members_);
    const auto quarantined = ListQuarantine(*directory_, "ledger-");
    const auto guards = ListQuarantine(*directory_, "guard-");
    for (const Status& status : {applied.status(), quarantined.status(), guards.status()}) {
      CAIRN_RETURN_IF_ERROR(status);
    }
    applied_ = applied.value();
    Status current = AddCurrent();
    if (current.code() == Code::kOther || current.code() == Code::kUsage) {
      return current;
    }
    for (const std::string& path : quarantined.value()) {
      CAIRN_RETURN_IF_ERROR(Add(path, "its node has moved it aside.", guards.value()));
    }
    return survivors_.empty() ? Result<std::vector<Survivor>>(current) : std::move(survivors_);
  }

 private:
  /// Adds the current ledger, and returns the error that its node would report at startup.
  Status AddCurrent() {
    storage::Ledger::Options options;
    options.read_only = true;
    options.node = directory_->identity().node;
    options.incarnation = directory_->identity().incarnation;
    const auto ledger = storage::Ledger::Open(directory_->path(), nullptr, options);
    const std::string& startup_error = ledger.status().message();
    const Status added = Add(directory_->Sub("ledger"), startup_error, {directory_->Sub("guard")});
    if (ledger.ok() && !survivors_.empty()) {
      survivors_.back().torn = ledger.value()->torn();
    }
    return added.ok() ? ledger.status() : added;
  }

  Status Add(const std::string& path, const std::string& startup_error,
             const std::vector<std::string>& guards) {
    auto readable = storage::ReadableChain::Open(path, {.genesis = directory_->identity().cluster,
                                                        .scan_past_head = !startup_error.empty(),
                                                        .up_to = up_to_.value_or(~Slot{0})});
    if (!readable.ok()) {
      return readable.status().code() == Code::kNotFound ? Status::Ok() : readable.status();
    }
    Survivor survivor{directory_, std::move(readable).value(), startup_error};
    const auto tip = survivor.ledger->Read(survivor.head().tip);
    const auto applied = survivor.ledger->Read(applied_.applied);
    if (!tip.ok() || !applied.ok()) {
      return tip.ok() ? applied.status() : tip.status();
    }
    survivor.time = tip.value() == nullptr ? 0 : tip.value()->header.time;
    survivor.state_members = state_members_;
    const bool fits = applied.value() != nullptr && applied.value()->hash == applied_.hash;
    survivor.decided = std::max(survivor.head().decided, fits ? applied_.applied : 0);
    survivor.max_recorded_slot = std::max({survivor.ledger->recorded_tip(), applied_.applied,
                                           startup_error.empty() ? 0 : MaxGuardTip(guards)});
    // A quarantined ledger may predate a recovery. If it contradicts the current one, skip it.
    const auto contradicts = [&survivor](const Survivor& current) {
      return Covers(current, survivor).status().code() == Code::kIntegrity ||
             Covers(survivor, current).status().code() == Code::kIntegrity;
    };
    if (survivors_.empty() || survivors_.front().name() != directory_->path() ||
        !contradicts(survivors_.front())) {
      survivors_.push_back(std::move(survivor));
    }
    return Status::Ok();
  }

  std::shared_ptr<const storage::DataDirectory> directory_;
  std::optional<Slot> up_to_;
  kv::Position applied_;
  std::optional<MembersAtBlock> state_members_;
  std::vector<Survivor> survivors_;
};

Result<std::vector<Survivor>> OpenDirectory(const std::string& path, std::optional<Slot> up_to) {
  auto directory = storage::DataDirectory::OpenExisting(path);
  if (directory.status().code() == Code::kIntegrity) {
    return Status::Integrity(
        directory.status().message() + " Start its node once on a copy of " + path +
        ", which recreates the identity; stop it, and name the copy. Or leave this directory "
        "out, if you can accept losing what only it holds.");
  }
  CAIRN_RETURN_IF_ERROR(directory.status());
  auto found = SurvivorScanner(std::move(directory).value(), up_to).Open();
  if (found.status().code() == Code::kIntegrity) {
    return Status::Integrity("no block can be read in " + path + ": " + found.status().message() +
                             " Name a better copy of it, or leave this directory out.");
  }
  return found;
}

Status CheckSameCluster(const Survivor& first, const Survivor& other) {
  const storage::Identity& first_identity = first.directory->identity();
  const storage::Identity& other_identity = other.directory->identity();
  if (first_identity.cluster == other_identity.cluster) {
    return Status::Ok();
  }
  return Status::Usage(other.path() + " belongs to the cluster \"" + other_identity.cluster_name +
                       "\" (genesis block " + other_identity.cluster.Hex() + "), and " +
                       first.path() + " to the cluster \"" + first_identity.cluster_name +
                       "\" (genesis block " + first_identity.cluster.Hex() +
                       "). Name directories of one cluster.");
}

Status ReadGenesis(Survivors* survivors) {
  for (const Survivor& survivor : survivors->all) {
    Result<BlockPtr> genesis = survivor.ledger->Read(0);
    CAIRN_RETURN_IF_ERROR(genesis.status());
    if (genesis.value() == nullptr) {
      continue;
    }
    Result<chain::GenesisParameters> parameters = chain::ReadGenesis(*genesis.value());
    CAIRN_RETURN_IF_ERROR(parameters.status());
    survivors->genesis = std::move(genesis).value();
    survivors->parameters = std::move(parameters).value();
    return Status::Ok();
  }
  return Status::Integrity("the genesis block can't be read in " +
                           survivors->all.front().ledger->path() +
                           ". Add any other directory of the cluster; even a new one that a node "
                           "creates at its start will do.");
}

}  // namespace

Result<Survivors> OpenSurvivors(const std::vector<std::string>& paths, std::optional<Slot> up_to) {
  Survivors survivors;
  std::vector<std::string> seen;
  for (const std::string& path : paths) {
    seen.push_back(storage::AbsolutePath(path));
    if (std::count(seen.begin(), seen.end(), seen.back()) > 1) {
      return Status::Usage(seen.back() + " is named twice. Name each directory once.");
    }
    Result<std::vector<Survivor>> found =
        OpenDirectory(system::IsSecretGivenAsPath(path) ? path : seen.back(), up_to);
    CAIRN_RETURN_IF_ERROR(found.status());
    std::vector<Survivor> ledgers = std::move(found).value();
    std::ranges::move(ledgers, std::back_inserter(survivors.all));
  }
  if (survivors.all.empty()) {
    return Status::Usage("name at least one directory");
  }
  for (const Survivor& survivor : survivors.all) {
    CAIRN_RETURN_IF_ERROR(CheckSameCluster(survivors.all.front(), survivor));
  }
  CAIRN_RETURN_IF_ERROR(ReadGenesis(&survivors));
  return survivors;
}

Result<std::size_t> ChooseSurvivor(const std::vector<Survivor>& survivors) {
  CAIRN_CHECK(!survivors.empty(), "there is a survivor to choose");
  std::optional<std::size_t> best;
  const auto rank = [&survivors](std::size_t i) {
    return std::tuple(survivors[i].head().accepted, survivors[i].head().tip, survivors[i].decided);
  };
  for (std::size_t i = 0; i < survivors.size(); ++i) {
    bool covers_all = true;
    for (const Survivor& other : survivors) {
      const Result<bool> covers = Covers(survivors[i], other);
      CAIRN_RETURN_IF_ERROR(covers.status());
      covers_all = covers_all && covers.value();
    }
    if (covers_all && (!best || rank(i) > rank(*best))) {
      best = i;
    }
  }
  CAIRN_CHECK(best.has_value(), "the one with the greatest decided slot holds all that is decided");
  // A log that has lost its end may lack blocks that its ballot had adopted.
  const Survivor& first = survivors[*best];
  for (std::size_t i = 0; first.max_recorded_slot > first.head().tip && i < survivors.size(); ++i) {
    if (Continues(survivors[i], first) && (&survivors[*best] == &first || rank(i) > rank(*best))) {
      best = i;
    }
  }
  return *best;
}

}  // namespace cairn::offline
