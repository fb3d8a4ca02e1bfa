#include "cli/offline/survivors.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/shown_path.h"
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
Result<kv::Position> AppliedBy(const storage::DataDirectory& directory,
                               std::optional<MembersAtBlock>* by_state) {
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
    *by_state = MembersAtBlock{position->applied, position->hash, *std::move(members)};
  }
  return position.value();
}

Slot TipOfGuards(const std::vector<std::string>& paths) {
  Slot tip = 0;
  for (const std::string& path : paths) {
    if (const auto guard = storage::Guard::Read(path); guard.ok() && guard.value()) {
      tip = std::max(tip, guard.value()->head.tip);
    }
  }
  return tip;
}

Result<std::vector<std::string>> InQuarantine(const storage::DataDirectory& directory,
                                              std::string_view beginning) {
  const auto names = storage::ListNames(directory.Sub("quarantine"));
  if (!names.ok() && names.status().code() != Code::kNotFound) {
    return names.status();
  }
  std::vector<std::string> paths;
  for (const std::string& name : names.ok() ? names.value() : std::vector<std::string>()) {
    if (name.starts_with(beginning)) {
      paths.push_back(directory.Sub("quarantine/" + name));
    }
  }
  return paths;
}

/// Returns true if `survivor` holds every block that `other` knows to be decided. Returns
/// kIntegrity if they have different decided blocks at that slot.
Result<bool> Covers(const Survivor& one, const Survivor& other) {
  const Slot slot = other.decided;
  if (one.head().tip < slot) {
    return false;
  }
  const auto mine = one.ledger->Read(slot);
  const auto its = other.ledger->Read(slot);
  if (!mine.ok() || !its.ok()) {
    return mine.ok() ? its.status() : mine.status();
  }
  const bool both = mine.value() != nullptr && its.value() != nullptr;
  if (both && mine.value()->hash == its.value()->hash) {
    return true;
  }
  if (!both || one.decided < slot || one.ledger->InDoubt(slot) || other.ledger->InDoubt(slot)) {
    return one.decided >= slot;  // Decided blocks are the same everywhere.
  }
  return Status::Integrity(one.name() + " and " + other.name() + " both know slot " +
                           std::to_string(slot) + " as decided, with different blocks: " +
                           mine.value()->hash.Hex() + " and " + its.value()->hash.Hex() +
                           ". This must never happen: run `cairn verify` on both, and name "
                           "only the one that you trust.");
}

/// Returns true if `survivor` has the last block of `other` and further blocks.
bool Continues(const Survivor& one, const Survivor& other) {
  const auto block = one.ledger->Read(other.head().tip);
  return one.head().tip > other.head().tip && block.ok() && block.value() != nullptr &&
         block.value()->hash == other.ledger->record().tip_hash;
}

/// Opens all ledgers of one directory, the current one first.
class Ledgers {
 public:
  Ledgers(storage::DataDirectory directory, std::optional<Slot> up_to)
      : directory_(std::make_shared<storage::DataDirectory>(std::move(directory))), up_to_(up_to) {}

  Result<std::vector<Survivor>> Open() {
    const Result<kv::Position> applied = AppliedBy(*directory_, &by_state_);
    const auto aside = InQuarantine(*directory_, "ledger-");
    const auto guards = InQuarantine(*directory_, "guard-");
    for (const Status& status : {applied.status(), aside.status(), guards.status()}) {
      CAIRN_RETURN_IF_ERROR(status);
    }
    applied_ = applied.value();
    Status present = AddPresent();
    if (present.code() == Code::kOther || present.code() == Code::kUsage) {
      return present;
    }
    for (const std::string& path : aside.value()) {
      CAIRN_RETURN_IF_ERROR(Add(path, "its node has moved it aside.", guards.value()));
    }
    return found_.empty() ? Result<std::vector<Survivor>>(present) : std::move(found_);
  }

 private:
  /// Adds the current ledger, and returns the error that its node would report at startup.
  Status AddPresent() {
    storage::Ledger::Options options;
    options.read_only = true;
    options.node = directory_->identity().node;
    options.incarnation = directory_->identity().incarnation;
    const auto judged = storage::Ledger::Open(directory_->path(), nullptr, options);
    const std::string& flaw = judged.status().message();
    const Status added = Add(directory_->Sub("ledger"), flaw, {directory_->Sub("guard")});
    if (judged.ok() && !found_.empty()) {
      found_.back().torn = judged.value()->torn();
    }
    return added.ok() ? judged.status() : added;
  }

  Status Add(const std::string& path, const std::string& flaw,
             const std::vector<std::string>& guards) {
    auto readable = storage::ReadableChain::Open(path, {.genesis = directory_->identity().cluster,
                                                        .beyond_the_head = !flaw.empty(),
                                                        .up_to = up_to_.value_or(~Slot{0})});
    if (!readable.ok()) {
      return readable.status().code() == Code::kNotFound ? Status::Ok() : readable.status();
    }
    Survivor survivor{directory_, std::move(readable).value(), flaw};
    const auto tip = survivor.ledger->Read(survivor.head().tip);
    const auto applied = survivor.ledger->Read(applied_.applied);
    if (!tip.ok() || !applied.ok()) {
      return tip.ok() ? applied.status() : tip.status();
    }
    survivor.time = tip.value() == nullptr ? 0 : tip.value()->header.time;
    survivor.by_state = by_state_;
    const bool fits = applied.value() != nullptr && applied.value()->hash == applied_.hash;
    survivor.decided = std::max(survivor.head().decided, fits ? applied_.applied : 0);
    survivor.remembered = std::max(
        {survivor.ledger->named_tip(), applied_.applied, flaw.empty() ? 0 : TipOfGuards(guards)});
    // A quarantined ledger may predate a recovery. If it contradicts the current one, skip it.
    const auto contradicts = [&survivor](const Survivor& present) {
      return Covers(present, survivor).status().code() == Code::kIntegrity ||
             Covers(survivor, present).status().code() == Code::kIntegrity;
    };
    if (found_.empty() || found_.front().name() != directory_->path() ||
        !contradicts(found_.front())) {
      found_.push_back(std::move(survivor));
    }
    return Status::Ok();
  }

  std::shared_ptr<const storage::DataDirectory> directory_;
  std::optional<Slot> up_to_;
  kv::Position applied_;
  std::optional<MembersAtBlock> by_state_;
  std::vector<Survivor> found_;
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
  auto found = Ledgers(std::move(directory).value(), up_to).Open();
  if (found.status().code() == Code::kIntegrity) {
    return Status::Integrity("no block can be read in " + path + ": " + found.status().message() +
                             " Name a better copy of it, or leave this directory out.");
  }
  return found;
}

Status CheckSameCluster(const Survivor& first, const Survivor& other) {
  const storage::Identity& one = first.directory->identity();
  const storage::Identity& two = other.directory->identity();
  if (one.cluster == two.cluster) {
    return Status::Ok();
  }
  return Status::Usage(other.path() + " belongs to the cluster \"" + two.cluster_name +
                       "\" (genesis block " + two.cluster.Hex() + "), and " + first.path() +
                       " to the cluster \"" + one.cluster_name + "\" (genesis block " +
                       one.cluster.Hex() + "). Name directories of one cluster.");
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
        OpenDirectory(system::IsMissingSecret(path) ? path : seen.back(), up_to);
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
  for (std::size_t i = 0; first.remembered > first.head().tip && i < survivors.size(); ++i) {
    if (Continues(survivors[i], first) && (&survivors[*best] == &first || rank(i) > rank(*best))) {
      best = i;
    }
  }
  return *best;
}

}  // namespace cairn::offline
