#include "sim/world.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "chain/block_format.h"
#include "common/limits.h"
#include "node/service/shares.h"

namespace cairn::sim {
namespace {

constexpr Micros kTick = 10'000;
constexpr Micros kShortWait = 1'000;
constexpr Micros kWallStart = 1'700'000'000'000'000;
/// A node's undo log is off, holds a few changes, or holds nearly all.
constexpr std::array<std::size_t, 4> kUndoLimits = {0, 0, 2'000, 1'000'000};

/// With it, the closure of a frequent event is small enough to need no allocation.
std::uint32_t ShortLife(std::uint64_t life) { return static_cast<std::uint32_t>(life); }

BlockPtr GenesisOf(const std::vector<NodeId>& ids, std::uint64_t max_sessions) {
  return chain::MakeGenesis({"sim", ids, max_sessions});
}

}  // namespace

World::World(const WorldOptions& options)
    : options_(options), random_(options.seed), invariants_(options.nodes) {
  for (NodeId id = 1; id <= options_.nodes + options_.spares && id <= kMaxNodes; ++id) {
    all_ids_.push_back(id);
    if (id <= options_.nodes) {
      founders_.push_back(id);
    }
  }
  ids_ = founders_;
  genesis_ = GenesisOf(founders_, options_.max_sessions);
  for (const NodeId id : all_ids_) {
    nodes_.Put(id, Node(Disk(genesis_, random_.Next() | 1))).off = id > options_.nodes;
    JumpClock(id, random_.Below(5'000'000));
    nodes_.at(id).speaks =
        (options_.old_programs >> id & 1U) != 0 ? options_.old_version : kNewestVersion;
  }
  for (const NodeId id : ids_) {
    RenewFile(id);
    Start(id);
  }
}

// --- time

void World::At(Micros time, std::function<void()> action) {
  agenda_.Add(std::max(time, now_), std::move(action));
}

bool World::RunOne() {
  if (agenda_.empty() || failure_) {
    return false;
  }
  now_ = agenda_.next();
  ++events_;
  agenda_.Take()();
  return true;
}

void World::RunFor(Micros duration) {
  const Micros end = now_ + duration;
  while (!failure_ && !agenda_.empty() && agenda_.next() <= end) {
    RunOne();
  }
  now_ = std::max(now_, end);
}

bool World::RunUntil(const std::function<bool()>& done, Micros limit) {
  const Micros end = now_ + limit;
  while (!done()) {
    if (failure_ || now_ > end || !RunOne()) {
      return false;
    }
  }
  return true;
}

// --- processes

void World::LoadState(Node& node) {
  LeftState left = std::exchange(node.left, {});
  if (left.block) {
    node.table = std::move(left.table);
    node.table->is_writer_held = node.table->is_full = false;
  } else {
    node.table = std::make_unique<DelayedTable>(node.disk.base() ? node.disk.base()->table
                                                                 : kv::MemoryTable());
  }
  node.machine = std::make_unique<kv::StateMachine>(node.table.get(), options_.max_sessions,
                                                    options_.session_rest, options_.piece_keys);
  node.machine->SetUndoLimit(kUndoLimits.at((options_.seed + node.life) % kUndoLimits.size()));
  while (node.machine->applied() < node.disk.head().decided) {
    CAIRN_CHECK(!node.disk.IsRotten(node.machine->applied() + 1), "a replay reads no rotten block");
    node.machine->Apply(*node.disk.Read(node.machine->applied() + 1));
  }
  node.decided_at_start = node.machine->applied();
}

void World::Start(NodeId id) {
  Node& node = nodes_.at(id);
  if (node.replica || node.startup || node.off || !MayStart(id)) {
    return;
  }
  ++node.life;
  node.heard_speak = {};
  Trace("start " + std::to_string(id));
  const BlockPtr& applied = node.left.block;
  const BlockPtr& block = node.disk.Read(applied ? applied->slot() : 0);
  if (!applied || !block || block->hash != applied->hash || block->slot() < node.disk.base_slot() ||
      !pruning_.random.Chance(options_.state_survives)) {
    node.left = {};
  }
  node.holes_known = node.disk.rotten();
  if (BeginTransfer(id)) {
    return;
  }
  LoadState(node);
  node.clock = node.looked_at = now_;
  node.stood = 0;
  node.beats = {};
  replica::Options options =
      replica::DefaultOptions(IdOf(id), node.disk.incarnation(), founders_, random_.Next());
  options.listed = node.file;
  options.recent_blocks = options_.recent_blocks;
  options.catch_up_blocks = options_.catch_up_blocks;
  options.max_block_requests = options_.block_requests;
  options.was_member = node.disk.member() || node.joins;
  options.key = chain::PublicHalf(node.disk.seed());
  options.timing.settled = 300'000;  // or idle clusters would hardly ever occur
  options.max_slots_in_flight = options_.slots_in_flight;
  options.max_unapplied_bytes = options_.max_unapplied_bytes;
  options.speaks = node.speaks;
  options.forms = options_.forms;
  options.checkpoint_bytes = options_.checkpoint_bytes;
  options.base_patience = options_.base_patience;
  if (options_.keys_a_turn > 0) {
    // A plan with long deletes raises the bound; one key in each turn would outlast its time limits.
    const std::size_t least = std::max<std::size_t>(1, options_.keys_a_turn / 64 * 16);
    options.keys_a_turn = random_.Between(least, options_.keys_a_turn);
  }
  node.replica = std::make_unique<replica::Replica>(
      options, node.disk.Recover(node.machine->signers().last, node.machine->applied()),
      node.machine.get(), now_);
  node.replica->transfer().SetLiveBytes(options_.live_bytes);
  node.room = replica::Room::kFree;
  TellRoom(id);
  ScheduleTick(id);
}

void World::ScheduleTick(NodeId id) {
  At(now_ + random_.Between(kTick / 2, kTick), [this, id, life = ShortLife(life(id))] {
    Node& node = nodes_.at(id);
    if (!node.replica || ShortLife(node.life) != life) {
      return;
    }
    if (!node.replica->IsIdle() || std::exchange(node.woken, false) ||
        Clock(node) >= node.replica->NextHeartbeat()) {
      Happen(id, [this, id](replica::Replica& replica) {
        if ((now_ / kSecond + id) % 4 == 0) {
          replica.NoteWatched();
        }
        replica.Tick(Clock(nodes_.at(id)), kWallStart + now_ + nodes_.at(id).clock_offset);
        WantHeads(&replica);
        WantStatements(id);
        TellReplaced(id);
      });
    }
    ScheduleTick(id);
  });
}

// --- a node's turn: think, remember, speak

void World::Happen(NodeId id, std::function<void(replica::Replica&)> event, Share share,
                   std::size_t bytes) {
  Node& node = nodes_.at(id);
  const Micros cost = share == Share::kOwn ? 0 : options_.labour.Take(bytes);
  node.inbox.Add(options_.labour.none() ? Share::kOwn : share, {std::move(event), cost});
  if (!node.syncing && now_ >= node.paused_until) {
    Turn(id);
  }
}

void World::Turn(NodeId id, const replica::Inbound* first) {
  Node& node = nodes_.at(id);
  const replica::Room before = node.room;
  const auto blocks_taken = [&replica = *node.replica] {
    return std::pair(replica.acceptor().unwritten_bytes(), replica.transfer().learner().restored());
  };
  const auto taken = blocks_taken();
  node.replica->Advance(Clock(node), kWallStart + now_ + node.clock_offset);
  if (first != nullptr) {
    Step(id, *first);
  }
  HandleWaiting(node);
  if (blocks_taken() != taken) {
    node.room_when_taken = std::min(before, node.room);
  }
  if (node.background && !FollowBackgroundCommit(id)) {
    return;
  }
  node.syncing = node.replica->TakeEffects();
  if (!TakesEra(id)) {
    return;
  }
  if (!IsCopy(id)) {
    CheckGate(id, node.syncing->write.blocks);
  }
  CheckBlockTimes(id, node.syncing->write.blocks);
  if (node.syncing->write.needed) {
    TakeFromReserve(id, std::min(before, std::exchange(node.room_when_taken, replica::Room::kNone)),
                    node.syncing->write);
  }
  SayAll(id, node.syncing->before_sync);
  if (!node.syncing->write.needed) {
    FinishTurn(id);
    return;
  }
  Micros sync = random_.Between(options_.sync_min, options_.sync_max);
  if (now_ < node.slow_until) {
    sync += node.slow_sync;
    situations_.Note(Situation::kSyncTookLongWhileOthersWentOn);
  }
  if (!IsCopy(id)) {
    NoteFollowersAsked(node);
  }
  // A node changes between the two ways, and some nodes have a fast disk throughout.
  if (node.syncing->write.only_appends && (options_.seed + id) % 4 != 0 && random_.Chance(0.9)) {
    return ApplyAndSpeak(id, BeginBackgroundCommit(id, sync));
  }
  RepeatBeats(id, sync);
  At(now_ + std::exchange(node.worked, 0) + sync, [this, id, life = ShortLife(node.life)] {
    if (nodes_.at(id).replica && ShortLife(nodes_.at(id).life) == life) {
      FinishTurn(id);
    }
  });
}

void World::FinishTurn(NodeId id) {
  Node& node = nodes_.at(id);
  if (node.syncing->write.needed && !Sync(id, node.syncing->write)) {
    return;
  }
  if (const auto& reason = node.replica->exit_reason()) {
    switch (reason->kind) {
      case replica::ExitReason::Kind::kInstalled:
        node.syncing.reset();
        return IsCopy(id) ? Kill(id) : KillFor(id, pruning_.random.Below(100'000));
      case replica::ExitReason::Kind::kWrongState:
        return Quarantine(id, reason->slot);
      case replica::ExitReason::Kind::kStaleDisk:
        return BeginAnew(id);
    }
  }
  replica::Effects effects = *std::move(node.syncing);
  node.syncing.reset();
  if (!node.background) {
    node.replica->OnDurable(&effects);
  }
  ApplyAndSpeak(id, std::move(effects));
}

void World::ApplyAndSpeak(NodeId id, replica::Effects effects) {
  Node& node = nodes_.at(id);
  if (!IsCopy(id)) {
    CheckRules(id, node.background ? node.replica->DecidedOnDisk()
                                   : node.replica->acceptor().log().decided());
    NoteRoles(id);
  }
  SayAll(id, effects.after_sync);
  const Slot applied = node.machine->applied();
  const std::size_t unwritten = node.replica->acceptor().unwritten_bytes();
  node.replica->Apply(&effects);
  if (node.replica->acceptor().unwritten_bytes() != unwritten) {
    node.room_when_taken = node.room;  // The leader has sealed a block of its own.
  }
  if (const auto breach = Invariants::UsedOnlyWhatIsDurable(IdOf(id), *node.replica,
                                                            node.machine->applied(), node.disk)) {
    return Fail(*breach);
  }
  CheckBackpressure(id);
  WorkOnApplied(node, applied);
  if (node.machine->paused()) {
    RestInABlock(id);
  }
  Speak(id, effects);
  WorkOnHistory(id, effects);
  WorkOnStatements(id);
  WorkOnFiles(id, effects);
  WorkOnCheckpoints(id, effects);
  AnswerQuestions(node);
  if (node.replica && node.worked > 0) {
    Rest(id);
  } else if (node.replica && hardship_.hold_max > 0 && !node.replica->HasWork()) {
    Pause(id, random_.Below(hardship_.hold_max));  // other processes run
  } else if (node.replica && (node.replica->HasWork() || !node.inbox.empty())) {
    Turn(id);
  } else if (node.replica && node.replica->IsBatching()) {
    situations_.Note(Situation::kRequestsGathered);
    At(now_ + kShortWait, [this, id, life = node.life] {
      if (nodes_.at(id).replica && nodes_.at(id).life == life) {
        Happen(id, [](replica::Replica&) {});
      }
    });
  }
}

void World::CheckRules(NodeId id, Slot decided) {
  const Node& node = nodes_.at(id);
  for (const auto& breach :
       {invariants_.BallotsOnlyGoUp(id, node.replica->acceptor()),
        invariants_.AcceptsNothingBelowItsPromise(id, node.replica->acceptor()),
        invariants_.DecidedNeverChanges(id, decided, node.disk),
        invariants_.FormedByAll(id, node.disk), invariants_.LogIsTheLeaders(id, node.disk),
        invariants_.OneLeaderABallot(id, *node.replica)}) {
    if (breach) {
      Fail(*breach);
    }
  }
  CheckVotes();
}

void World::SayAll(NodeId id, const std::vector<replica::Outbound>& messages) {
  for (const replica::Outbound& message : messages) {
    if (IsCopy(id)) {
      Deliver(id, message);
      continue;
    }
    const Disk& disk = nodes_.at(id).disk;
    for (const auto& breach : {invariants_.SaidOnlyWhatIsDurable(id, disk, message.message),
                               invariants_.HandedOutOnlyWhatIsDecided(id, disk, message.message)}) {
      if (breach) {
        Fail(*breach);
      }
    }
    CheckVersionOf(id, message);
    Deliver(id, message);
  }
}

void World::Speak(NodeId id, const replica::Effects& effects) {
  Node& node = nodes_.at(id);
  SayAll(id, effects.after_apply);
  const std::size_t serves = std::min(effects.serve.size(), node::kMostServes);
  for (const replica::ServeBlocks& serve : std::span(effects.serve).first(serves)) {
    if (serve.from < node.disk.base_slot()) {
      continue;  // the base has moved since
    }
    // Like Ledger::ReadRange, which ends at the tip. Newer decided blocks may still be on their way to the disk.
    const Slot last = serve.by_hash ? serve.last : std::min(serve.last, node.disk.head().tip);
    const Slot count = std::min<Slot>(last + 1 - serve.from, options_.catch_up_blocks);
    const auto slot = [&serve](Slot i) { return serve.by_hash ? serve.last - i : serve.from + i; };
    situations_.Note(Situation::kBlocksServedFromDisk);
    paxos::Blocks blocks{{}, serve.decided, serve.by_hash};
    std::size_t bytes = 0;
    for (Slot i = 0; i < count && !node.disk.IsRotten(slot(i)); ++i) {
      bytes += blocks.blocks.emplace_back(node.disk.Read(slot(i)))->encoded.size();
    }
    std::ranges::sort(blocks.blocks, {}, &Block::slot);
    node.worked += options_.labour.Read(blocks.blocks.size(), bytes);
    const bool met_rot = node.disk.IsRotten(slot(blocks.blocks.size()));
    SayAll(id, {{serve.to, std::move(blocks)}});
    if (met_rot && !node.holes_known) {
      situations_.Note(Situation::kRotFound);
      KillFor(id, 100'000);  // its next life begins with a hole
      return;
    }
  }
  for (const replica::LocalAnswer& local : effects.answers) {
    const auto call = node.calls.find(local.token);
    if (call == node.calls.end()) {
      Fail("a request was answered twice");
      return;
    }
    const OnAnswer on_answer = std::move(call->second);
    node.calls.erase(call);
    if (options_.trace != nullptr) {
      Trace("answer to call " + std::to_string(local.token) + " at " + std::to_string(id) + ": " +
            std::string(CodeName(local.answer.code)) + ", slot " +
            std::to_string(local.answer.slot));
    }
    on_answer(local.answer);
  }
}

// --- clients

bool World::Write(NodeId id, const Request& request, OnAnswer on_answer) {
  Node& node = nodes_.at(id);
  if (!node.replica) {
    return false;
  }
  const replica::Token token = next_token_++;
  node.calls[token] = [this, done = std::move(on_answer),
                       decided =
                           node.replica->acceptor().log().decided()](const api::Answer& answer) {
    NoteAnswer(answer, decided);
    // Once members change, the voters of that slot may be gone. CheckVotes has counted them in time.
    if (!changes_.begun && (answer.code == Code::kOk || answer.code == Code::kNotFound)) {
      std::vector<const Disk*> disks;
      for (const NodeId other : ids_) {
        disks.push_back(&nodes_.at(other).disk);
      }
      if (const auto breach =
              invariants_.AnsweredOnlyWhatAMajorityHas(answer.slot, disks, Forgetful())) {
        Fail(*breach);
      }
    }
    done(answer);
  };
  if (options_.trace != nullptr) {
    Trace("call " + std::to_string(token) + " at " + std::to_string(id) + ": write " + request.key +
          " (" + std::to_string(request.client) + ", " + std::to_string(request.sequence) + ")");
  }
  Happen(
      id, [token, request](replica::Replica& replica) { replica.Submit(token, request); },
      Share::kClients, request.key.size() + request.value.size());
  WriteAtLostEra(id, request);
  return true;
}

bool World::Read(NodeId id, const std::string& key, OnAnswer on_answer) {
  Node& node = nodes_.at(id);
  if (!node.replica) {
    return false;
  }
  const replica::Token token = next_token_++;
  node.calls[token] = std::move(on_answer);
  if (node.machine->paused()) {
    situations_.Note(Situation::kReadInAPause);
  }
  const auto read = [token, key](replica::Replica& replica) {
    key.empty() ? replica.FindReadPoint(token) : replica.Read(token, key);
  };
  Happen(id, read, Share::kClients, key.size());
  return true;
}

bool World::AskLease(NodeId id, const api::LeaseCall& lease, OnAnswer on_answer) {
  Node& node = nodes_.at(id);
  if (!node.replica) {
    return false;
  }
  const replica::Token token = next_token_++;
  node.calls[token] = std::move(on_answer);
  Happen(
      id, [token, lease](replica::Replica& replica) { replica.AskLease(token, lease); },
      Share::kClients);
  return true;
}

void World::Meet(NodeId id, std::function<void(const replica::Replica&)> look) {
  Happen(
      id, [look = std::move(look)](replica::Replica& replica) { look(replica); }, Share::kClients);
}

// --- looking

NodeId World::Leader() const {
  NodeId leader = 0;
  for (const NodeId id : ids_) {
    const Node& node = nodes_.at(id);
    if (node.replica && node.replica->leading() && node.replica->Report().quorum) {
      if (leader != 0) {
        return 0;
      }
      leader = id;
    }
  }
  return leader;
}

bool World::Converged() const {
  const auto& first = nodes_.at(roll().voters().empty() ? 1 : roll().voters().begin()->first);
  return roll().open() == 0 && std::ranges::all_of(ids_, [&](NodeId id) {
           if (changes_.begun && !IsMember(id)) {
             return true;
           }
           const Node& node = nodes_.at(id);
           const Member* const member = roll().Find(id);
           const bool learns = member != nullptr && member->role == MemberRole::kLearner;
           if (!node.replica || !first.replica) {
             return false;
           }
           const paxos::Log& log = node.replica->acceptor().log();
           const bool at_rest =
               !node.syncing && !node.background && !node.replica->acceptor().changed();
           return at_rest && log.tip() == log.decided() &&
                  log.tip_hash() == first.replica->acceptor().log().tip_hash() &&
                  node.machine->applied() == log.tip() && (learns || node.replica->IsVoter()) &&
                  !node.disk.damaged();
         });
}

Micros World::TrueTime() const { return kWallStart + now_; }

void World::Trace(const std::string& line) const {
  if (options_.trace != nullptr) {
    *options_.trace << now_ << ' ' << line << '\n';
  }
}

void World::Fail(const std::string& sentence) {
  if (!failure_) {
    failure_ = sentence + " (virtual time " + std::to_string(now_) + " us, seed " +
               std::to_string(options_.seed) + ")";
  }
}

}  // namespace cairn::sim
