#include "sim/process.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/common/limits.h"

namespace cairn::sim {
namespace {

/// The undo log holds no change, a few, or nearly all.
constexpr std::array<std::size_t, 3> kUndoLimits = {0, 2'000, 1'000'000};

}  // namespace

Process::Process(World* world, NodeId id)
    : world_(*world),
      id_(id),
      node_(world->nodes_.at(id)),
      random_(world->options_.seed * 2'750'159 + node_.life * 32 + id),
      env_{World::IdOf(id), node_.machine.get(), this, this},
      calls_(
          &env_, node_.replica.get(), (node_.life * 32 + id) << 32,
          {.serve = [this](engine::InboundCall& call) { return Serve(call); },
           .advance_proofs = [this](const auto& limit) { world_.ComputeStatements(id_, limit); }}) {
  env_.sizes = {.undo_bytes = kUndoLimits.at(random_.Below(kUndoLimits.size())),
                .filter_bits = random_.Below(2) * 256,
                .sweep_rows_per_step = random_.Between(2, 50),
                .watch_lag_threshold = random_.Below(2) * random_.Below(40)};
}

// --- the turn

void Process::SetEra(const Hash& era) {
  node_.disk.SetEra(era);
  world_.Note(Situation::kEraTaken);
}

void Process::AfterTakeEffects(const replica::Effects& effects) {
  is_in_lost_era_ = world_.IsInLostEra(id_, effects.write);
  if (is_in_lost_era_) {
    return;
  }
  world_.CheckBlockTimes(id_, effects.write.blocks);
  if (!effects.write.needed) {
    return;
  }
  const replica::DiskSpace when_taken =
      std::exchange(node_.room_when_taken, replica::DiskSpace::kExhausted);
  world_.TakeFromReserve(id_, std::min(node_.room_before_turn, when_taken), effects.write);
  if (!World::IsCopy(id_)) {
    world_.CheckGate(id_, effects.write.blocks);
    world_.NoteFollowersAsked(node_, effects);
  }
}

void Process::Send(const std::vector<replica::Outbound>& messages) {
  if (!messages.empty() && !is_in_lost_era_) {
    world_.SayAll(id_, messages);
  }
}

bool Process::BeginCommit(const replica::LedgerWrite& write) {
  sync_ = world_.random().Between(world_.options_.sync_min, world_.options_.sync_max);
  if (Now() < node_.slow_until) {
    sync_ += node_.slow_sync;
    world_.Note(Situation::kSyncTookLongWhileOthersWentOn);
  }
  // A node changes between the two ways, and some nodes have a fast disk throughout.
  is_in_background_ =
      write.only_appends && (world_.options_.seed + id_) % 4 != 0 && world_.random().Chance(0.9);
  is_durable_ = false;
  world_.RepeatBeats(id_, sync_, /*stops_clock=*/!is_in_background_);
  const Micros worked = is_in_background_ ? node_.worked : std::exchange(node_.worked, 0);
  world_.At(Now() + worked + sync_, [this, &world = world_, id = id_, life = node_.life, write] {
    if (world.Up(id) && world.life(id) == life && world.Sync(id, write)) {
      is_durable_ = true;
      node_.is_in_turn ? world.FinishTurn(id, turn_.Resume())
                       : world.Happen(id, [](replica::Replica&) {});
    }
  });
  return is_in_background_;
}

Micros Process::EndCommit(const replica::LedgerWrite& /*write*/) {
  if (std::exchange(node_.loses_files, false)) {
    node_.replica->StopVoting();
  }
  return sync_;
}

void Process::BeforeVotes() {
  if (!World::IsCopy(id_) && !is_in_lost_era_ && !node_.replica->exit_reason()) {
    world_.CheckRules(id_, is_in_background() ? node_.replica->DecidedOnDisk()
                                              : node_.replica->acceptor().log().decided());
    world_.NoteRoles(id_);
  }
}

void Process::BeforeApply() {
  if (is_in_background()) {
    BeforeVotes();
  }
  for (NodeId peer = 1; peer <= kMaxNodes; ++peer) {
    node_.replica->SetBlocksInTransit(peer, Now() < node_.blocks_confirmed_at.at(peer));
  }
  applied_ = node_.machine->applied();
  unwritten_ = node_.replica->acceptor().unwritten_bytes();
}

void Process::AfterApply(const replica::Effects& /*effects*/) {
  if (node_.replica->acceptor().unwritten_bytes() != unwritten_) {
    node_.room_when_taken = node_.room;  // The leader has sealed a block of its own.
  }
  if (node_.replica->exit_reason() && node_.machine->applied() == applied_) {
    return;
  }
  if (const auto breach = Invariants::UsedOnlyWhatIsDurable(env_.node, *node_.replica,
                                                            node_.machine->applied(), node_.disk)) {
    return world_.Fail(*breach);
  }
  world_.CheckBackpressure(id_);
  world_.WorkOnApplied(node_, applied_);
  if (node_.machine->paused()) {
    world_.RestInABlock(id_);
  }
}

void Process::DeliverAnswers(std::vector<replica::LocalAnswer> answers) {
  for (replica::LocalAnswer& answer : answers) {
    if (!calls_.HandleAnswer(std::move(answer))) {
      world_.Fail("a request was answered twice");
    }
  }
}

std::optional<paxos::Blocks> Process::ReadBlocks(const replica::ServeBlocks& serve) {
  return world_.ReadBlocks(id_, serve);
}

// --- calls

engine::TimeIsUp Process::StartTimeLimit(Micros time) {
  return [this, until = node_.worked + time] {
    return node_.worked >= until || (world_.options_.labour.none() && random_.Chance(0.05));
  };
}

std::size_t Process::Serve(engine::InboundCall& call) {
  api::Welcome welcome;
  if (std::holds_alternative<api::ChainCall>(call.body)) {
    std::size_t blocks = 0;
    std::size_t bytes = 0;
    while (blocks < kMaxCatchUpBlocks && bytes < kMaxCatchUpBytes &&
           blocks < node_.disk.head().tip) {
      bytes += node_.disk.Read(++blocks)->encoded.size();
    }
    node_.worked += world_.options_.labour.Read(blocks, bytes) + world_.options_.labour.Say(bytes);
  } else {
    welcome.node = env_.node;
    welcome.cluster_name = "sim";
    welcome.decided = node_.replica->acceptor().log().decided();
    welcome.leader = node_.replica->Report().leader;
  }
  door_.Reply(call.address, welcome);
  return engine::kSmallReplyBytes;
}

Result<BlockPtr> Process::ReadBlock(Slot slot) {
  CAIRN_CHECK(slot >= node_.disk.base_slot(), "no pruned block is read");
  if (node_.disk.IsRotten(slot)) {
    return Status::Integrity("the block is damaged");
  }
  return node_.disk.Read(slot);
}

std::size_t Process::ReadBlockBytes(Slot slot, std::size_t offset, std::span<char> bytes) {
  CAIRN_CHECK(slot > node_.disk.base_slot(), "values of the base come from its file");
  const Result<BlockPtr> block = ReadBlock(slot);
  return block.ok() ? block.value()->encoded.copy(bytes.data(), bytes.size(), offset) : 0;
}

const kv::Base& Process::Base() {
  if (const CheckpointPtr& file = node_.disk.base(); file && file->base.slot != base_.slot) {
    base_ = {file->base.slot, file->revision, [file](auto from, auto to, const auto& visit) {
               file->table.Scan(from, to, visit);
               return Status::Ok();
             }};
  }
  return base_;
}

std::unique_ptr<const kv::TableView> Process::Snapshot() {
  // Ranges read only the entries and the keys of leases.
  auto copy = std::make_unique<DelayedTable>(kv::MemoryTable());
  for (const char prefix : {kv::kEntryPrefix, kv::Leases::MemberKey(0, "").front()}) {
    node_.table->Scan({&prefix, 1}, api::EndOfPrefix({prefix}), [&](auto key, auto value) {
      copy->Put(key, value);
      return true;
    });
  }
  door_.NoteSnapshot();
  return copy;
}

// As on a real node, the first call only begins to open it.
Result<kv::Table*> Process::OpenIndex() {
  if (!std::exchange(is_index_open_, true)) {
    return Status::Unavailable("the index is being opened");
  }
  return &node_.index;
}

void Process::DeleteIndex() {
  if (std::exchange(is_index_open_, false)) {
    world_.Note(Situation::kOpenIndexDeleted);
  }
  node_.index = {};
}

Status Process::DiscardIndex() {
  node_.index = {};
  return Status::Ok();
}

}  // namespace cairn::sim
