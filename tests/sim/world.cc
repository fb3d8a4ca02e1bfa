#include "sim/world.h"

#include <algorithm>
#include <utility>

#include "api/readiness.h"
#include "base/common/limits.h"
#include "core/chain/block_format.h"
#include "core/engine/authorize.h"
#include "sim/process.h"

namespace cairn::sim {
namespace {

constexpr Micros kTick = 10'000;
constexpr Micros kShortWait = 1'000;
constexpr Micros kWallStart = 1'800'000'000'000'000;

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
    nodes_.at(id).release =
        (options_.old_nodes >> id & 1U) != 0 ? options_.old_release : Release::kPresent;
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
    node.index = {};
    node.table = std::make_unique<DelayedTable>(node.disk.base() ? node.disk.base()->table
                                                                 : kv::MemoryTable());
  }
  node.machine = std::make_unique<kv::StateMachine>(node.table.get(), options_.max_sessions,
                                                    options_.session_rest, options_.piece_keys);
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
  options.signer_key = chain::DerivePublicKey(node.disk.seed());
  options.timing.settled = 300'000;  // or idle clusters would hardly ever occur
  options.timing.stuck = options_.stuck_after;
  options.max_slots_in_flight = options_.slots_in_flight;
  options.max_unapplied_bytes = options_.max_unapplied_bytes;
  options.supported_version = SupportedBy(node.release);
  options.floor = node.release == Release::kPresent ? kFloorVersion : options_.old_version;
  options.max_forming_version = node.release == Release::kPresent ? kNewestVersion : kFirstVersion;
  options.checkpoint_bytes = options_.checkpoint_bytes;
  options.base_move_timeout = options_.base_patience;
  options.comparison_interval = options_.comparison_interval;
  if (options_.keys_a_turn > 0) {
    // A plan with long deletes raises the bound; one key in each turn would outlast its time limits.
    const std::size_t least = std::max<std::size_t>(1, options_.keys_a_turn / 64 * 16);
    options.max_keys_per_turn = random_.Between(least, options_.keys_a_turn);
  }
  replica::RecoveredState recovered =
      node.disk.Recover(node.machine->signers().last_slot, node.machine->applied());
  recovered.is_rebuilt = std::exchange(node.is_quarantined, false);
  node.replica = std::make_unique<replica::Replica>(options, recovered, node.machine.get(), now_);
  node.replica->SetLacksClusterKey(node.lacks_cluster_key);
  node.replica->SetFileAccess(options_.file_access);
  node.process = std::make_shared<Process>(this, id);
  node.replica->transfer().SetLiveBytes(options_.live_bytes);
  node.room = replica::DiskSpace::kAvailable;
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
          replica.NoteWatched(kSecond);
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
  if (!node.is_in_turn && now_ >= node.paused_until) {
    Turn(id);
  }
}

void World::Turn(NodeId id, const replica::Inbound* first) {
  Node& node = nodes_.at(id);
  node.is_in_turn = true;
  node.turn_began_at = now_;
  node.room_before_turn = node.room;
  const auto blocks_taken = [&replica = *node.replica] {
    return std::pair(replica.acceptor().unwritten_bytes(),
                     replica.transfer().block_fetcher().restored_blocks());
  };
  const auto taken = blocks_taken();
  node.replica->Advance(Clock(node), kWallStart + now_ + node.clock_offset);
  if (first != nullptr) {
    Step(id, *first);
  }
  HandleWaiting(node);
  if (blocks_taken() != taken) {
    node.room_when_taken = std::min(node.room_before_turn, node.room);
  }
  FinishTurn(id, node.process->turn().Begin());
}

bool World::Sync(NodeId id, const replica::LedgerWrite& write) {
  Node& node = nodes_.at(id);
  if (node.kill_at_commit.value_or(false)) {
    Kill(id);
    return false;
  }
  if (!IsCopy(id)) {
    NoteWrite(node, write);
  }
  if (write.base) {
    CheckNewBase(id, write);
  }
  CommitWrite(id, write);
  if (node.kill_at_commit) {
    node.process.reset();
    situations_.Note(Situation::kCrashBetweenSyncAndWords);
    Kill(id);
    return false;
  }
  return true;
}

void World::FinishTurn(NodeId id, bool is_done) {
  Node& node = nodes_.at(id);
  Process& process = *node.process;
  if (process.is_in_lost_era()) {
    return LeaveLostEra(id);
  }
  if (!is_done && process.is_in_background()) {
    situations_.Note(Situation::kTurnWaitedForBackgroundCommit);
  }
  if (!is_done || failure_ || Exits(id)) {
    return;
  }
  const replica::Effects& effects = process.turn().effects();
  WorkOnComparison(id, effects);
  WorkOnFiles(id, effects);
  WorkOnHistory(id, effects);
  WorkOnCheckpoints(id, effects);
  if (!Up(id)) {
    return;
  }
  process.calls().EndTurn();
  if (events_ % 256 == 0) {  // The index of versions mostly lags.
    process.calls().RunBackgroundWork();
  }
  WorkOnStatements(id);
  const std::uint64_t run = node.life;
  for (auto& [on_reply, reply] : process.door().TakeReplies()) {
    on_reply(std::move(reply));
  }
  if (Up(id) && node.life == run) {
    node.is_in_turn = false;
    ScheduleTurn(id);
  }
}

bool World::Exits(NodeId id) {
  const Node& node = nodes_.at(id);
  using ExitKind = replica::ExitReason::Kind;
  const std::optional<replica::ExitReason>& reason = node.replica->exit_reason();
  if (node.has_found_rot) {
    situations_.Note(Situation::kRotFound);
    KillFor(id, 100'000);  // The next start finds a hole.
  } else if (!reason) {
    return false;
  } else if (reason->kind == ExitKind::kInstalled) {
    IsCopy(id) ? Kill(id) : KillFor(id, pruning_.random.Below(100'000));
  } else {
    reason->kind == ExitKind::kWrongState ? Quarantine(id, reason->slot) : BeginAnew(id);
  }
  return true;
}

void World::ScheduleTurn(NodeId id) {
  Node& node = nodes_.at(id);
  // Time passes between the steps of long work for clients, so that blocks and faults arrive meanwhile.
  node.worked += node.process->calls().HasWork() ? 200 : 0;
  const bool has_work = node.process->turn().HasWork();
  if (node.worked > 0) {
    Rest(id);
  } else if (hardship_.hold_max > 0 && !has_work) {
    Pause(id, random_.Below(hardship_.hold_max));  // other processes run
  } else if (has_work || !node.inbox.empty()) {
    Turn(id);
  } else if (node.replica->IsBatching()) {
    situations_.Note(Situation::kRequestsGathered);
    WakeAt(id, now_ + kShortWait);
  } else if (node.replica->AwaitsPause()) {
    WakeAt(id, now_ + kShortWait);
  }
}

void World::CheckRules(NodeId id, Slot decided) {
  const Node& node = nodes_.at(id);
  if (decided > invariants_.decided() && !node.replica->leading()) {
    situations_.Note(Situation::kFollowerDecidedFirst);
  }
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
    if (Up(id) && replica(id).has_stopped_voting() &&
        (std::holds_alternative<paxos::Accepted>(message.message) ||
         std::holds_alternative<paxos::Promise>(message.message) ||
         std::holds_alternative<paxos::ProbeAck>(message.message))) {
      Fail("R6: node " + std::to_string(id) + " votes, although its files are lost");
    }
    CheckVersionOf(id, message);
    Deliver(id, message);
  }
}

std::optional<paxos::Blocks> World::ReadBlocks(NodeId id, const replica::ServeBlocks& serve) {
  Node& node = nodes_.at(id);
  const Disk& disk = node.disk;
  // Like Ledger::ReadRange, this ends at the tip. Newer decided blocks may still be on their way to the disk.
  const Slot last = serve.by_hash ? serve.last : std::min(serve.last, disk.head().tip);
  if (serve.from < disk.base_slot()) {
    return std::nullopt;
  }
  const Slot count = std::min<Slot>(last + 1 - serve.from, options_.catch_up_blocks);
  const auto slot = [&serve](Slot i) { return serve.by_hash ? serve.last - i : serve.from + i; };
  Note(Situation::kBlocksServedFromDisk);
  paxos::Blocks blocks{{}, serve.decided, serve.by_hash};
  std::size_t bytes = 0;
  for (Slot i = 0; i < count && !disk.IsRotten(slot(i)); ++i) {
    BlockPtr block = disk.Read(slot(i));
    if (i > 0 && bytes + block->encoded.size() > kMaxCatchUpBytes) {
      break;
    }
    bytes += blocks.blocks.emplace_back(std::move(block))->encoded.size();
  }
  std::ranges::sort(blocks.blocks, {}, &Block::slot);
  node.worked += options_.labour.Read(blocks.blocks.size(), bytes);
  node.has_found_rot = disk.IsRotten(slot(blocks.blocks.size())) && !node.holes_known;
  return blocks;
}

// --- clients

bool World::Call(NodeId id, engine::InboundCall call, OnReply on_reply) {
  if (!Up(id)) {
    return false;
  }
  constexpr Revision kLaggingWatch = 32;
  Process* const process = nodes_.at(id).process.get();
  const auto* const write = std::get_if<api::Write>(&call.body);
  const std::size_t bytes =
      write != nullptr ? write->request.key.size() + write->request.value.size() : 0;
  if (const auto* const range = std::get_if<api::RangeCall>(&call.body);
      range != nullptr && range->view == api::View::kChanges &&
      range->revision + kLaggingWatch < machine(id).revision() &&
      !process->calls().index().HasReached(0)) {
    Note(Situation::kWatchLaggedWithoutIndex);
  }
  call.address = process->door().Open(std::move(on_reply));
  auto take = [this, id, process, waiting = std::move(call)](replica::Replica& replica) mutable {
    if (const Status allowed = waiting.caller == nullptr
                                   ? Status::Ok()
                                   : engine::Authorize(*replica.callers(), &waiting);
        !allowed.ok()) {
      return process->door().Reply(waiting.address, api::AnswerFromStatus(allowed));
    }
    for (api::CallBody& body :
         neighbour_ ? neighbour_(id, waiting.body) : std::vector<api::CallBody>()) {
      process->calls().HandleCall({process->door().Open([](const auto&) {}), std::move(body)});
    }
    process->calls().HandleCall(std::move(waiting));
  };
  Happen(id, std::move(take), Share::kClients, bytes);
  return true;
}

bool World::Ask(NodeId id, api::CallBody body, OnAnswer on_answer, bool awaits_apply) {
  return Call(id,
              {.address = {},
               .body = std::move(body),
               .awaits_apply = awaits_apply,
               .needs_authors = !awaits_apply},
              [this, id, called = now_, done = std::move(on_answer)](const api::ReplyBody& reply) {
                const auto& answer = std::get<api::Answer>(reply);
                if (options_.trace != nullptr) {
                  Trace("answer to the call of " + std::to_string(called) + " at " +
                        std::to_string(id) + ": " + std::string(CodeName(answer.code)) + ", slot " +
                        std::to_string(answer.slot));
                }
                done(answer);
              });
}

bool World::Write(NodeId id, const Request& request, OnAnswer on_answer, bool awaits_apply,
                  bool may_read_result) {
  if (!Up(id)) {
    return false;
  }
  auto check = [this, done = std::move(on_answer),
                decided = replica(id).acceptor().log().decided()](const api::Answer& answer) {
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
    Trace("call at " + std::to_string(id) + ": write " + request.key + " (" +
          std::to_string(request.client) + ", " + std::to_string(request.sequence) + ")");
  }
  Ask(id, api::Write{request, may_read_result}, std::move(check), awaits_apply);
  WriteAtLostEra(id, request);
  return true;
}

bool World::Read(NodeId id, const std::string& key, OnAnswer on_answer) {
  if (Up(id) && machine(id).paused()) {
    situations_.Note(Situation::kReadInAPause);
  }
  return Ask(id, api::Read{key}, std::move(on_answer));
}

bool World::AskLease(NodeId id, const api::LeaseCall& lease, OnAnswer on_answer) {
  return Ask(id, lease, std::move(on_answer));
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

std::string World::WhyNotReady(NodeId id) const {
  const Node& node = nodes_.at(id);
  if (!node.replica || (node.is_in_turn && now_ > node.turn_began_at + api::kLoopStallTimeout)) {
    return "its event loop does not run";
  }
  api::StatusReport report;
  report.replica = node.replica->Report();
  report.members = node.replica->ReportMembers();
  report.comparison = node.replica->comparison().Report();
  return api::WhyNotReady(report);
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
               !node.process->turn().is_committing() && !node.replica->acceptor().changed();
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
  if (!failure_ && !may_fork_) {
    failure_ = sentence + " (virtual time " + std::to_string(now_) + " us, seed " +
               std::to_string(options_.seed) + ")";
  }
}

}  // namespace cairn::sim
