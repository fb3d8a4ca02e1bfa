#include "start/start_up.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "chain/block_format.h"
#include "common/fatal.h"
#include "node/joined_key.h"
#include "start/fetch_before_replay.h"
#include "start/join.h"
#include "start/migration.h"
#include "start/needs.h"
#include "start/replay.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/directory/base.h"
#include "storage/directory/damage.h"
#include "storage/directory/membership.h"
#include "storage/directory/open_or_salvage.h"
#include "storage/directory/signing_seed.h"
#include "storage/files/files.h"
#include "text/text.h"

namespace cairn::start {
namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kLoadIsToldEvery = std::chrono::seconds(2);

/// Handles damage of the ledger that shows only when it is read: the next start salvages.
Status SalvageNext(const std::string& directory, const Status& damage, const StartUpTalk& talk) {
  if (damage.code() != Code::kIntegrity) {
    return damage;
  }
  const auto marked =
      storage::HandleDamage(directory, storage::DamagedPart::kLedger, damage.message());
  if (!marked.status.ok()) {
    return marked.status;
  }
  talk.restart(marked.message);
  return damage;
}

/// If the running state meets damage, it is moved away, and the next start rebuilds it.
storage::State::Options StateOptions(const node::DurableState& memory, const StartUpTalk& talk) {
  const std::string& directory = memory.directory.path();
  storage::State::Options options;
  options.writes_tallies = true;
  options.on_damage = [directory, restart = talk.restart](const Status& damage) {
    restart(
        storage::HandleDamage(directory, storage::DamagedPart::kState, damage.message()).message);
  };
  return options;
}

/// Moves the state away and opens a new one.
Result<std::unique_ptr<storage::State>> FreshState(const node::DurableState& memory,
                                                   const std::string& why,
                                                   const StartUpTalk& talk) {
  const auto moved =
      storage::HandleDamage(memory.directory.path(), storage::DamagedPart::kState, why);
  if (!moved.status.ok()) {
    return moved.status;
  }
  talk.say(moved.message);
  return storage::State::Open(memory.directory.path(), StateOptions(memory, talk));
}

Status OpenState(node::DurableState* memory, const StartUpTalk& talk) {
  const std::string& path = memory->directory.path();
  const Result<Slot> reloads_at = storage::FinishWrongState(path, memory->base->slot());
  if (!reloads_at.ok()) {
    return reloads_at.status();
  }
  memory->reloads_at = reloads_at.value();
  // A running node moves a damaged state away, and then restarts.
  if (const Result<bool> there = storage::Exists(memory->directory.Sub("state"));
      there.ok() && !there.value() && memory->ledger->head().tip > 0) {
    memory->repaired.insert("state");
  }
  auto state = storage::State::Open(path, StateOptions(*memory, talk));
  if (state.status().code() == Code::kIntegrity) {
    memory->repaired.insert("state");
    state = FreshState(*memory, state.status().message(), talk);
  }
  if (!state.ok()) {
    return state.status();
  }
  memory->state = std::move(state).value();
  return Status::Ok();
}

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

/// Gives the node a new incarnation and an empty ledger, and starts it anew on these.
Status ForgetAndRestart(node::DurableState* memory, const Status& why, const StartUpTalk& talk) {
  memory->machine.reset();
  memory->state.reset();
  memory->ledger.reset();
  Status status = storage::Forget(&memory->directory, why.message(), talk.say);
  if (status.ok()) {
    const BlockPtr genesis = chain::MakeGenesis(memory->genesis);
    status = storage::OpenOrSalvage(&memory->directory, genesis, {}, talk.say).status();
  }
  if (!status.ok()) {
    return status;
  }
  talk.restart("it has a new ledger");
  return why;
}

/// The table of the state, which need not be open yet; an empty one if it can't be read.
Members MembersOnDisk(const node::DurableState& memory, const StartUpTalk& talk) {
  const auto read = [](const storage::State& state) {
    return kv::CheckFormat(state).ok() ? kv::MembersIn(state).value_or(Members{}) : Members{};
  };
  if (memory.state != nullptr) {
    return read(*memory.state);
  }
  const auto state =
      storage::State::Open(memory.directory.path(),
                           {.read_only = true, .on_damage = StateOptions(memory, talk).on_damage});
  return state.ok() ? read(*state.value()) : Members{};
}

/// Opens the file of the base. If that is missing or damaged, it fetches what is needed from the others.
Status OpenOrFetchBase(node::DurableState* memory, const config::Cluster& cluster, bool verifies,
                       const StartUpTalk& talk) {
  const std::string& path = memory->directory.path();
  Status status = storage::OpenBase(path, memory->ledger.get(), memory->base, verifies);
  if (status.code() != Code::kIntegrity) {
    return status;
  }
  talk.say(status.message());
  memory->repaired.insert("checkpoint");
  status = FetchBaseBeforeReplay(cluster, MembersOnDisk(*memory, talk), memory->directory,
                                 memory->ledger.get(), talk.say);
  if (status.code() == Code::kNotFound) {
    return ForgetAndRestart(memory, status, talk);
  }
  return status.ok() ? storage::OpenBase(path, memory->ledger.get(), memory->base, true) : status;
}

Status StartFromBase(node::DurableState* memory, const config::Cluster& cluster,
                     const StartUpTalk& talk) {
  const Status opened = OpenOrFetchBase(memory, cluster, /*verifies=*/false, talk);
  return opened.ok() ? storage::TidyAroundBase(memory->directory.path(), memory->ledger->base())
                     : opened;
}

/// Replaces a state that has not reached the base by the state that the base has.
Status LoadFromBase(node::DurableState* memory, const config::Cluster& cluster,
                    const StartUpTalk& talk) {
  const std::string& path = memory->directory.path();
  const auto& inform = talk.inform ? talk.inform : talk.say;
  memory->machine.reset();
  memory->state.reset();
  Clock::time_point said_at = Clock::now();
  const auto load = [&] {
    inform("loading the state from " + memory->base->get()->path());
    return storage::LoadState(
        path, *memory->base->get(), StateOptions(*memory, talk),
        [&](std::uint64_t done, std::uint64_t all) {
          if (Clock::now() - said_at >= kLoadIsToldEvery) {
            said_at = Clock::now();
            inform(fmt::format("loading the state: {} of {} MiB", done >> 20, all >> 20));
          }
        });
  };
  Status status = load();
  if (status.code() == Code::kIntegrity) {
    status = OpenOrFetchBase(memory, cluster, /*verifies=*/true, talk);
    status = status.ok() ? load() : status;
  }
  if (!status.ok()) {
    return status;
  }
  auto state = storage::State::Open(path, StateOptions(*memory, talk));
  if (!state.ok()) {
    return state.status();
  }
  memory->state = std::move(state).value();
  return Status::Ok();
}

/// Fetches the lost blocks that a replay from slot `from` needs, and those that the replica wants in memory.
Status FetchFor(node::DurableState* memory, const config::Cluster& cluster, Slot from,
                const StartUpTalk& talk) {
  const Slot needed = std::min(from, memory->ledger->head().decided);
  const Status fetched = FetchBeforeReplay(cluster, MembersOnDisk(*memory, talk), memory->directory,
                                           needed, memory->ledger.get(), talk.say);
  if (fetched.code() == Code::kNotFound) {
    return ForgetAndRestart(memory, fetched, talk);
  }
  // If the others had pruned the lost blocks, the ledger has their base now.
  return fetched.ok() && memory->ledger->base() != memory->base->slot()
             ? StartFromBase(memory, cluster, talk)
             : fetched;
}

/// Fetches what the base and the chain lack. The older release needs only the present values, so going
/// back to it is safer than the usual advice for data that no node has.
Status FetchForMigration(node::DurableState* memory, const config::Cluster& cluster,
                         StartUpTalk talk) {
  const std::string go_back =
      ". But first try the previous release: only the migration needs all of these data, and it "
      "has kept the state. With that release, run `cairn prune` for a damaged checkpoint, or move "
      "to a new cluster with `cairn export` and `cairn import` for lost blocks";
  talk.say = [say = talk.say, go_back](const std::string& line) {
    say(line.find("If no node has") == std::string::npos ? line : line + go_back);
  };
  Status status = OpenOrFetchBase(memory, cluster, /*verifies=*/true, talk);
  status = status.ok() ? FetchFor(memory, cluster, 0, talk) : status;
  return status.code() == Code::kIntegrity ? Status::Integrity(status.message() + go_back) : status;
}

/// Replaces a state that lacks large values by an empty one, which the start then rebuilds.
Status MigrateState(node::DurableState* memory, const config::Cluster& cluster,
                    const StartUpTalk& talk) {
  if (!kv::CheckFormat(*memory->state).ok()) {
    return Status::Ok();  // OpenMachine replaces it.
  }
  const auto& inform = talk.inform ? talk.inform : talk.say;
  const Result<std::uint64_t> placed = FindPlacedValues(memory, inform);
  if (!placed.ok() || placed.value() == 0) {
    return placed.status();
  }
  // The old state stays until the base and the chain are complete: it knows the members, and may be
  // the only copy of some keys.
  if (Status verified = VerifyChain(*memory->ledger, inform); !verified.ok()) {
    return SalvageNext(memory->directory.path(), verified, talk);
  }
  Status status = FetchForMigration(memory, cluster, talk);
  status = status.ok() ? DeleteStateWithPlacedValues(memory, placed.value(), inform) : status;
  if (!status.ok()) {
    return status;
  }
  auto state = storage::State::Open(memory->directory.path(), StateOptions(*memory, talk));
  if (!state.ok()) {
    return state.status();
  }
  memory->state = std::move(state).value();
  return Status::Ok();
}

/// Opens the state machine on the state if that belongs to the chain, otherwise on that of the base, or on an
/// empty one.
Status OpenMachine(node::DurableState* memory, const config::Cluster& cluster,
                   const StartUpTalk& talk) {
  for (bool is_loaded = false;
       ;) {  // An empty state belongs to every chain, and so does its base's.
    std::string why;
    if (Status known = kv::CheckFormat(*memory->state); !known.ok()) {
      why = known.message() + ".";
    } else if (kv::PositionOf(*memory->state)->applied < memory->base->slot()) {
      if (Status loaded = LoadFromBase(memory, cluster, talk); !loaded.ok()) {
        return loaded;
      }
      is_loaded = true;
      continue;
    } else {
      memory->machine =
          std::make_unique<kv::StateMachine>(memory->state.get(), memory->genesis.max_sessions);
      if (Status mended = FetchFor(memory, cluster, memory->machine->applied(), talk);
          !mended.ok()) {
        return mended;
      }
      if (memory->machine->applied() < memory->base->slot()) {
        continue;
      }
      const auto belongs = BelongsTo(*memory->machine, *memory->ledger);
      if (!belongs.ok()) {
        return SalvageNext(memory->directory.path(), belongs.status(), talk);
      }
      if (belongs.value()) {
        return Status::Ok();
      }
      why = "the state in " + memory->directory.Sub("state") + " does not belong to this chain.";
    }
    if (is_loaded) {
      return Status::Integrity("the state in " + memory->base->get()->path() +
                               " can't be used: " + why);
    }
    memory->machine.reset();
    memory->state.reset();
    memory->repaired.insert("state");
    auto fresh = FreshState(*memory, why, talk);
    if (!fresh.ok()) {
      return fresh.status();
    }
    memory->state = std::move(fresh).value();
  }
}

void TakeLedger(storage::OpenedLedger opened, node::DurableState* memory) {
  memory->ledger = std::move(opened.ledger);
  if (opened.salvaged) {
    memory->repaired.insert("ledger");
  }
  if (!memory->ledger->holes().empty()) {
    memory->repaired.insert("blocks");
  }
}

/// Records that this node is a member of a formed cluster, whatever happens to its ledger later.
Status NoteMembership(node::DurableState* memory) {
  const replica::LedgerHead& head = memory->ledger->head();
  if (head.decided > 0) {
    const auto first = memory->ledger->Read(1);
    return memory->directory.NoteFormed(first.ok() ? first.value()->hash : Hash{});
  }
  if (memory->directory.identity().formed) {
    return Status::Ok();
  }
  const Result<std::string> proof = storage::FindProofOfMembership(memory->directory.path());
  if (!proof.ok()) {
    return proof.status();
  }
  return proof->empty() ? Status::Ok() : memory->directory.NoteFormed(Hash{});
}

/// Opens what the node needs to prove and sign things. It is made from the chain, in the background.
Status OpenHistory(node::DurableState* memory, const StartUpTalk& talk) {
  auto history = storage::HistoryStore::Open(memory->directory.path(), memory->ledger.get(),
                                             memory->machine->applied(), talk.say, memory->base);
  if (!history.ok()) {
    return history.status();
  }
  memory->history = std::move(history).value();
  memory->recovered.heads = replica::ReadSigners(memory->machine->signers().last, [&](Slot slot) {
    const Result<BlockPtr> block = memory->ledger->Read(slot);
    return block.ok() ? block.value() : nullptr;
  });
  Result<std::vector<std::string>> kept = memory->history->KeptHeads();
  if (!kept.ok()) {
    return kept.status();
  }
  memory->recovered.heads.kept = std::move(kept).value();
  return Status::Ok();
}

Status RecallLedger(node::DurableState* memory, const StartUpTalk& talk) {
  memory->recovered.holes = memory->ledger->holes();
  memory->recovered.commits = memory->ledger->commits();
  memory->recovered.block_bytes = storage::BytesOfFiles(memory->directory.Sub("ledger"));
  if (const std::shared_ptr<storage::CheckpointFile> file = memory->base->get()) {
    memory->recovered.base = {file->index()->slot(), memory->base->blocks().back()->hash,
                              file->index()->digest(), file->index()->version()};
  }
  memory->checkpoints =
      std::make_unique<storage::CheckpointStore>(memory->directory.path(), memory->base);
  Result<std::vector<replica::HeldFile>> files = memory->checkpoints->Load(talk.say);
  if (!files.ok()) {
    return files.status();
  }
  memory->recovered.files = std::move(files).value();
  return Status::Ok();
}

/// A ledger whose head and guard were both lost has forgotten its era. The chain names it, too.
void RecallEra(node::DurableState* memory) {
  const std::vector<kv::Skip>& skips = memory->machine->skips().all();
  if (memory->ledger->era().IsZero() && !skips.empty()) {
    if (const Result<BlockPtr> closing = memory->ledger->Read(skips.back().slot); closing.ok()) {
      memory->ledger->SetEra(closing.value()->hash);
    }
  }
  memory->recovered.era = memory->ledger->era();
}

std::string ShortHash(const Hash& hash) { return hash.Hex().substr(0, 12); }

/// The genesis block with this hash. If no cluster of the file's name has it, the result is the file's own,
/// which the directory then refuses.
BlockPtr GenesisWithHash(const std::optional<Hash>& hash, const config::Cluster& cluster) {
  BlockPtr of_file = chain::MakeGenesis(config::ParametersOf(cluster));
  if (!hash || *hash == of_file->hash) {
    return of_file;
  }
  const std::vector<BlockPtr> possible = config::PossibleGenesisBlocks(cluster);
  const auto found = std::ranges::find(possible, *hash, &Block::hash);
  return found != possible.end() ? *found : of_file;
}

Status MadeForOtherNodes(const node::DurableState& memory, const std::string& instead) {
  return Status::Usage(fmt::format(
      "the data directory {0} was made to form a cluster of {1}, and has no decided block. {2}, "
      "move it away with `mv -T {0} {0}.unused`, and start this node again",
      memory.directory.path(), text::NodesText(memory.genesis.nodes), instead));
}

Result<Founding> AwaitFoundingAloud(const config::Cluster& cluster, NodeId self,
                                    const StartUpTalk& talk) {
  return AwaitFounding(
      cluster, self,
      [&talk](const std::string& line) {
        talk.say(line);
        if (talk.waits) {
          talk.waits(line);
        }
      },
      talk.between_tries);
}

Status Join(node::DurableState* memory, const Founding& founding, const StartUpTalk& talk) {
  if (founding.genesis->hash != memory->directory.identity().cluster) {
    return MadeForOtherNodes(*memory, "To join the cluster whose key the file has");
  }
  // The key comes first: a start that finds block 1 in the identity does not join again.
  if (Status noted = node::NoteJoinedKey(memory->directory, founding.key); !noted.ok()) {
    return noted;
  }
  if (Status noted = memory->directory.NoteFormed(founding.formed); !noted.ok()) {
    return noted;
  }
  memory->joins = true;
  const auto& inform = talk.inform ? talk.inform : talk.say;
  inform(fmt::format("joins the cluster whose block 1 is {}; node {} has it up to slot {}",
                     ShortHash(founding.formed), founding.from, founding.decided));
  return Status::Ok();
}

/// Opens the directory. An empty one gets the genesis block of the cluster whose key the file has, or else
/// that of the file's nodes.
Result<node::DurableState> OpenDirectory(const std::string& path, const config::Cluster& cluster,
                                         NodeId self, const StartUpTalk& talk) {
  const std::optional<Hash> known = storage::DataDirectory::PeekGenesis(path);
  const bool joins = !known && !cluster.cluster_key.empty();
  const Result<Founding> founding =
      joins ? AwaitFoundingAloud(cluster, self, talk)
            : Result<Founding>(Founding{GenesisWithHash(known, cluster)});
  if (!founding.ok()) {
    return founding.status();
  }
  const Block& genesis = *founding->genesis;
  auto directory = storage::DataDirectory::Open(path, genesis.hash, cluster.name, self, talk.say);
  if (!directory.ok()) {
    return directory.status();
  }
  node::DurableState memory{std::move(directory).value(), nullptr, nullptr, nullptr, {}};
  memory.restart = talk.restart;
  memory.genesis = chain::ReadGenesis(genesis).value();
  const auto& inform = talk.inform ? talk.inform : talk.say;
  inform(fmt::format("node {} of cluster \"{}\" (genesis {}), data in {}{}", self, cluster.name,
                     ShortHash(genesis.hash), memory.directory.path(),
                     memory.directory.created() ? ", new" : ""));
  if (Status joined = joins ? Join(&memory, founding.value(), talk) : Status::Ok(); !joined.ok()) {
    return joined;
  }
  return memory;
}

/// A directory that belongs to no cluster yet joins the one whose key the file has. Without a key it may form
/// one, but only of the nodes for which it was made.
Status JoinUnlessFormed(node::DurableState* memory, const config::Cluster& cluster,
                        const StartUpTalk& talk) {
  const storage::Identity& identity = memory->directory.identity();
  if (identity.formed) {
    return Status::Ok();
  }
  if (!cluster.cluster_key.empty()) {
    const Result<Founding> founding = AwaitFoundingAloud(cluster, identity.node, talk);
    return founding.ok() ? Join(memory, founding.value(), talk) : founding.status();
  }
  // A crash in the middle of Join may have left a key, which the file no longer asks for.
  return memory->genesis == config::ParametersOf(cluster)
             ? node::ForgetJoinedKey(memory->directory)
             : MadeForOtherNodes(*memory, cluster.path +
                                              " names other nodes: use the file that it was made "
                                              "with. Or, if that cluster has never formed");
}

}  // namespace

Result<node::DurableState> StartUp(const std::string& path, const config::Cluster& cluster,
                                   NodeId self, const StartUpTalk& talk) {
  if (Status room = CheckRoom(path); !room.ok()) {
    return room;
  }
  Result<node::DurableState> found = OpenDirectory(path, cluster, self, talk);
  if (!found.ok()) {
    return found.status();
  }
  node::DurableState memory = std::move(found).value();
  const BlockPtr genesis = chain::MakeGenesis(memory.genesis);
  const auto& inform = talk.inform ? talk.inform : talk.say;
  storage::Ledger::Options options;
  options.on_damage = [restart = talk.restart](const Status& damage) { restart(damage.message()); };
  options.on_reclaim_failure = [say = talk.say](const Status& why) { say(why.message()); };
  auto recovery = storage::OpenOrSalvage(&memory.directory, genesis, options, talk.say);
  if (!recovery.ok()) {
    return recovery.status();
  }
  TakeLedger(std::move(recovery).value(), &memory);
  if (Status migrated = MigrateLedger(&memory, inform); !migrated.ok()) {
    return SalvageNext(memory.directory.path(), migrated, talk);
  }
  const Result<chain::SignerSeed> seed = storage::SigningSeedOf(memory.directory, talk.say);
  if (!seed.ok()) {
    return seed.status();
  }
  memory.seed = seed.value();
  if (Status based = StartFromBase(&memory, cluster, talk); !based.ok()) {
    return based;
  }
  if (Status noted = NoteMembership(&memory); !noted.ok()) {
    return noted;
  }
  if (Status joined = JoinUnlessFormed(&memory, cluster, talk); !joined.ok()) {
    return joined;
  }
  if (Status opened = OpenState(&memory, talk); !opened.ok()) {
    return opened;
  }
  if (Status migrated = MigrateState(&memory, cluster, talk); !migrated.ok()) {
    return migrated;
  }
  if (Status opened = OpenMachine(&memory, cluster, talk); !opened.ok()) {
    return opened;
  }
  if (Status recalled = RecallLedger(&memory, talk); !recalled.ok()) {
    return recalled;
  }
  const auto began = Clock::now();
  const Slot applied = memory.machine->applied();
  const ReplayOf of{memory.ledger.get(), memory.directory.Sub("ledger"), memory.state.get(),
                    memory.machine.get()};
  if (Status replayed = Replay(of, &memory.recovered, talk.progress); !replayed.ok()) {
    return SalvageNext(memory.directory.path(), replayed, talk);
  }
  RecallEra(&memory);
  if (Status opened = OpenHistory(&memory, talk); !opened.ok()) {
    return opened;
  }
  const std::chrono::duration<double> took = Clock::now() - began;
  const replica::LedgerHead& head = memory.recovered.head;
  inform(fmt::format("{} blocks verified, {} replayed in {:.2f} s; tip {} ({}), decided {}",
                     head.tip - applied, memory.machine->applied() - applied, took.count(),
                     head.tip, ShortHash(memory.recovered.blocks.back()->hash), head.decided));
  return memory;
}

}  // namespace cairn::start
