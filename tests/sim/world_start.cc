// The start of a node that lacks something for its replay (core/replica/transfer/startup_transfer.h), and the
// rules for what it does to its disk.

#include <algorithm>
#include <string>
#include <utility>

#include "sim/describe.h"
#include "sim/world.h"

namespace cairn::sim {
namespace {

using Outcome = replica::StartupTransfer::Outcome;

/// As in node/start/transfer_loop.cc.
constexpr Micros kTransferPoll = 50'000;

}  // namespace

bool World::BeginTransfer(NodeId id) {
  Node& node = nodes_.at(id);
  const Disk& disk = node.disk;
  const Slot applied = node.left.block ? node.left.block->slot() : disk.base_slot();
  const bool is_open = disk.base_file() == Disk::BaseFile::kReadable;
  // A start reads the parts of its base only to load the state from them.
  const bool lacks_base = !is_open || (!node.left.block && disk.rotten_part());
  replica::StartupTransfer::Options options{
      .incarnation = disk.incarnation(),
      .stamp = {},
      .era = disk.era(),
      .supported_version = SupportedBy(node.release),
      .peers = {},
      .head = disk.head(),
      .holes = disk.holes(),
      .base = disk.base() ? disk.base()->base : replica::Base(),
      .replay_from =
          lacks_base ? std::nullopt : std::optional(std::min(applied, disk.head().decided)),
      .read_hash = [this, id](Slot slot) {
        const BlockPtr& block = this->disk(id).Read(slot);
        return block && !this->disk(id).IsRotten(slot) ? std::optional(block->hash) : std::nullopt;
      }};
  if (!lacks_base && !replica::StartupTransfer::LacksBlocks(options.holes, options.replay_from)) {
    return false;
  }
  Trace("transfer before the replay at " + std::to_string(id));
  options.stamp = {random_.Next() | 1, disk.commits(), disk.commits()};
  options.base.hash = is_open ? options.base.hash : Hash();
  // Its operator keeps the cluster file up to date.
  std::ranges::copy_if(all_ids_, std::back_inserter(options.peers), [&](NodeId other) {
    return other != IdOf(id) &&
           (IsMember(other) || std::ranges::count(node.file, other, &Member::id) > 0);
  });
  if (options.peers.empty()) {
    return true;  // The process ends with an error.
  }
  node.startup = std::make_unique<Startup>(Startup{{std::move(options), now_}, now_});
  if (!is_open) {
    node.startup->transfer.OnUnreadableBase(disk.base_file() == Disk::BaseFile::kIndexRotten);
  } else if (lacks_base) {
    ReportDamagedParts(id);
  }
  PollTransfer(id);
  return true;
}

void World::ReportDamagedParts(NodeId id) {
  std::vector<std::size_t> parts;
  if (const std::optional<std::size_t> part = disk(id).rotten_part()) {
    parts.push_back(*part);
  }
  nodes_.at(id).startup->transfer.OnDamagedBase(disk(id).base()->reader.index(), parts);
}

void World::PollTransfer(NodeId id) {
  At(now_ + random_.Between(1, kTransferPoll), [this, id, began = life(id)] {
    if (IsStarting(id) && life(id) == began) {
      PollTransfer(id);
      TransferTurn(id, nullptr);
    }
  });
}

void World::TransferTurn(NodeId id, const replica::Inbound* inbound) {
  Node& node = nodes_.at(id);
  replica::StartupTransfer& transfer = node.startup->transfer;
  if (inbound != nullptr) {
    if (inbound->era == node.disk.era() &&
        inbound->seen.suspect_run_id == transfer.stamp().run_id &&
        inbound->seen.commits > node.disk.commits() && node.old) {
      node.startup->accused_at = now_;
    }
    transfer.Step(*inbound, now_);
    if (!CarryOutTransfer(id)) {
      return;
    }
  }
  transfer.Tick(now_);
  if (!CarryOutTransfer(id) || !transfer.outcome()) {
    return;
  }
  const Outcome outcome = *transfer.outcome();
  if (outcome == Outcome::kGiveUp) {
    return GiveUpLedger(id);
  }
  if (outcome == Outcome::kChainMismatch && !IsCopy(id)) {
    return Fail("P4: the base of a peer contradicts the decided blocks of " + NodeInWords(id));
  }
  situations_.Note(outcome == Outcome::kNewBase ? Situation::kBaseInstalledBeforeReplay
                                                : Situation::kRepairedBeforeReplay);
  Kill(id);
  if (outcome != Outcome::kChainMismatch) {
    Start(id);
  }
}

bool World::CarryOutTransfer(NodeId id) {
  Node& node = nodes_.at(id);
  replica::StartupTransfer& transfer = node.startup->transfer;
  const replica::Effects effects = transfer.TakeEffects();
  if (effects.write.needed) {
    if (!node.kill_at_commit.value_or(false)) {
      CheckTransferWrite(id, effects.write);
      CommitWrite(id, effects.write);
    }
    if (node.kill_at_commit) {
      Kill(id);
      return false;
    }
    transfer.OnDurable(node.disk.head(), node.disk.holes());
  }
  SayAll(id, effects.after_sync);
  for (const replica::ServeBlocks& serve : effects.serve) {
    if (std::optional<paxos::Blocks> blocks = ReadBlocks(id, serve)) {
      SayAll(id, {{serve.to, *std::move(blocks)}});
    }
  }
  ServeParts(id, effects);
  for (const replica::FileStep& step : effects.file) {
    if (step.kind == replica::FileStep::Kind::kRepairIndex) {
      node.disk.DamageBaseFile(Disk::BaseFile::kReadable);
      ReportDamagedParts(id);
    } else {
      Store(id, step);
    }
  }
  node.worked = 0;
  return !failure_;
}

void World::CheckTransferWrite(NodeId id, const replica::LedgerWrite& write) {
  const Node& node = nodes_.at(id);
  const replica::LedgerHead& head = node.disk.head();
  if (write.head.promised != head.promised || write.head.accepted != head.accepted ||
      !write.blocks.empty() || (!write.base && write.head != head)) {
    return Fail("R7: " + NodeInWords(id) + " votes or accepts blocks before its replay");
  }
  if (!write.base) {
    return;
  }
  const Block& block = *write.base->block;
  Trace("install the base of slot " + std::to_string(block.slot()) + " at " + std::to_string(id));
  if (!node.disk.HasFile(block.slot(), write.base->digest)) {
    return Fail("P4: " + NodeInWords(id) + " takes a base whose file is not durable");
  }
  CheckBase(id, *node.disk.FileAt(block.slot()));
  const BlockPtr& own = node.disk.Read(block.slot());
  const bool had_it = own && own->hash == block.hash;
  if (write.head.tip != (had_it ? head.tip : block.slot()) ||
      write.head.decided != std::max(head.decided, block.slot())) {
    Fail("P4: " + NodeInWords(id) + " keeps blocks that contradict its base, or drops others");
  } else if (node.startup->accused_at && now_ - *node.startup->accused_at < kSecond &&
             replica::CountsAsCommit(write, head)) {
    Fail("R7: " + NodeInWords(id) + " commits to a stale disk, although a peer has told it so");
  }
}

void World::GiveUpLedger(NodeId id) {
  Node& node = nodes_.at(id);
  const Micros began_at = node.startup->began_at;
  const auto has_run = [&](const auto& voter) {
    return Up(voter.first) || nodes_.at(voter.first).ran_until > began_at;
  };
  // While members change, a leader may count other voters than the roll has.
  const bool was_led = led_at_ > began_at &&
                       (changes_.begun ||
                        static_cast<std::size_t>(std::ranges::count_if(roll().voters(), has_run)) >=
                            QuorumOf(roll().voters().size()));
  Kill(id);
  if (IsCopy(id)) {
    return;
  }
  if (!was_led) {
    return Fail("R7: " + NodeInWords(id) + " gives up its ledger, and no majority works");
  }
  situations_.Note(Situation::kGaveUpBeforeReplay);
  node.old = false;
  LoseLedger(id);
  Start(id);
}

}  // namespace cairn::sim
