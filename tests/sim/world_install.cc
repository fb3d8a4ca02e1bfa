// The driver of the files that the replicas of a world fetch (core/replica/transfer/installer.h), and the rules of P4.

#include <string>
#include <utility>

#include "sim/describe.h"
#include "sim/world.h"

namespace cairn::sim {

void World::Scrub(NodeId id) {
  At(now_ + pruning_.random.Between(10'000, kSecond), [this, id] {
    if (!disk(id).rotten_part()) {
      return;
    }
    Scrub(id);
    if (Up(id)) {
      Happen(id, [this, id](replica::Replica& replica) {
        if (const std::optional<std::size_t> part = disk(id).rotten_part()) {
          replica.transfer().OnDamagedBase(disk(id).base()->reader.index(), {&*part, 1});
        }
      });
    }
  });
}

void World::ServeParts(NodeId id, const replica::Effects& effects) {
  for (const replica::ServePart& serve : effects.serve_parts) {
    SayAll(id, {{serve.to, disk(id).Serve(serve.ask)}});
  }
}

void World::WorkOnFiles(NodeId id, const replica::Effects& effects) {
  ServeParts(id, effects);
  for (const replica::FileStep& step : effects.file) {
    Store(id, step);
  }
}

void World::Store(NodeId id, const replica::FileStep& step) {
  using StepKind = replica::FileStep::Kind;
  Node& node = nodes_.at(id);
  if (step.kind == StepKind::kBegin || step.kind == StepKind::kDrop) {
    if (node.fetching) {
      situations_.Note(Situation::kFetchedFileDropped);
    }
    node.fetching = step.kind == StepKind::kBegin ? std::make_shared<Fetching>() : nullptr;
    return;
  }
  const CheckpointPtr file = pruning_.maker.Find(step.index->digest());
  if (file == nullptr || (step.kind != StepKind::kMend && !node.fetching)) {
    return Fail("P4: " + NodeInWords(id) +
                " stores a file that nobody has made, or that has not begun");
  }
  if (step.kind == StepKind::kFinish) {
    return FinishFile(id, file);
  }
  const checkpoint::Index& index = *file->reader.index();
  if (step.bytes != std::string_view(file->bytes)
                        .substr(index.PartOffset(step.part), index.PartLength(step.part))) {
    Fail("P4: " + NodeInWords(id) + " stores a part that is not that of the file");
  } else if (step.kind == StepKind::kPart && !node.fetching->insert(step.part).second) {
    Fail("P4: " + NodeInWords(id) + " stores a part twice");
  } else if (step.kind == StepKind::kMend && node.disk.base() == file &&
             node.disk.rotten_part() == step.part) {
    node.disk.RotPart(std::nullopt);
    situations_.Note(Situation::kPartMended);
  }
}

void World::FinishFile(NodeId id, const CheckpointPtr& file) {
  const std::shared_ptr<Fetching> fetching = nodes_.at(id).fetching;
  if (fetching->size() != file->reader.index()->part_count()) {
    return Fail("P4: " + NodeInWords(id) + " finishes a file that lacks parts");
  }
  if (IsStarting(id)) {
    StoreFile(id, file);
    return nodes_.at(id).startup->transfer.OnFileStored(file->kept.back());
  }
  Random& random = pruning_.random;
  const bool fails = !healed_ && random.Chance(0.05);
  At(now_ + random.Below(random.Chance(0.5) ? 400'000 : 5'000), [=, this] {
    if (nodes_.at(id).fetching != fetching) {
      return;
    }
    Happen(id, [=, this](replica::Replica& replica) {
      if (nodes_.at(id).fetching != fetching) {
        return;
      }
      if (!fails) {
        StoreFile(id, file);
      }
      if (!fails && machine(id).applied() > file->base.slot) {
        situations_.Note(Situation::kAgreedFileFetched);
      }
      replica.transfer().OnFileStored(file->base.slot, fails ? nullptr : file->kept.back());
    });
  });
}

void World::CheckNewBase(NodeId id, const replica::LedgerWrite& write) {
  const Node& node = nodes_.at(id);
  const Block& block = *write.base->block;
  const paxos::Acceptor& acceptor = node.replica->acceptor();
  const paxos::Log& log = acceptor.log();
  const bool had_it = block.slot() <= log.decided() || log.Has(block.slot(), block.hash);
  Trace("install the base of slot " + std::to_string(block.slot()) + " at " + std::to_string(id));
  if (!node.disk.HasFile(block.slot(), write.base->digest)) {
    return Fail("P4: " + NodeInWords(id) + " takes a base whose file is not durable");
  }
  CheckBase(id, *node.disk.FileAt(block.slot()));
  if (write.head.promised != acceptor.promised() || write.head.accepted != acceptor.accepted()) {
    Fail("P4: the install of " + NodeInWords(id) + " changes a ballot");
  } else if (had_it && (write.head.tip != log.tip() || write.head.decided < log.decided())) {
    Fail("P4: " + NodeInWords(id) +
         " installs a base that it has passed, and drops blocks above it");
  } else if (had_it && node.replica->Report().lost + node.replica->Report().lost_parts == 0) {
    Fail("P4: " + NodeInWords(id) + " takes a base that it does not need");
  } else if (block.slot() <= node.disk.base_slot() || block.slot() > write.head.decided) {
    Fail("P4: the new base of " + NodeInWords(id) + " is not above the old one, or not decided");
  }
  situations_.Note(had_it ? Situation::kDamageClosedByABase : Situation::kBaseInstalled);
  if (!had_it && log.tip() > log.decided()) {
    situations_.Note(Situation::kInstallDroppedBlocks);
  }
}

}  // namespace cairn::sim
