#pragma once
// The directory of a stopped node with a chain of cluster version 2: random requests of several clients,
// and large values.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "base/common/version.h"
#include "core/checkpoint/contents.h"
#include "storage/directory/base.h"
#include "tests/unit/core/kv/random_requests.h"
#include "tests/unit/node/fixture.h"
#include "tests/unit/storage/await_checkpoint.h"

namespace cairn::storage {

class BaseStage : public ::testing::Test {
 protected:
  static constexpr Slot kTip = 330;
  static constexpr Slot kBase = 300;  // The history has more than one tile.

  explicit BaseStage(NodeId nodes = 3) : cluster_(node::testing::MakeCluster(dir_, nodes)) {
    node::testing::ChainMaker maker(path_, cluster_);
    maker.Add({MakeVersionRequest(kSecondVersion)});
    kv::RandomRequests random(5);
    random.compactions = false;
    while (maker.tip() < kTip) {
      const Slot slot = maker.tip() + 1;
      // The keys large0 to large2 are overwritten all along; large10 and large290 are written once.
      const std::string key = "large" + std::to_string(slot == 10 || slot == 290 ? slot : slot % 3);
      Request request =
          slot % 10 == 0 ? node::testing::PutRequest(0, key, Large(slot)) : random.Next();
      request.client = 1 + random.Below(4);
      request.sequence = request.first_open = slot;
      maker.Add({request});
    }
    maker.Write(0);
    chain_ = maker.chain();
  }

  static std::string Large(Slot slot) { return std::to_string(slot) + std::string(200'000, 'x'); }

  /// Starts the node with the blocks up to this slot decided.
  node::DurableState StartAt(Slot decided) {
    {
      const Identity identity = DataDirectory::OpenExisting(path_)->identity();
      const auto ledger =
          Ledger::Open(path_, chain_.front(), {.node = 1, .incarnation = identity.incarnation})
              .value();
      replica::LedgerWrite write;
      write.needed = true;
      write.head = ledger->head();
      write.head.decided = decided;
      ledger->Commit(write);
    }
    said_ = {};
    return node::testing::Recall(path_, cluster_, 1, &said_).value();
  }

  /// Makes the slot that the node has applied its base.
  void Prune(node::DurableState* node) const {
    CheckpointTaker taker(path_, node->machine->applied(), node->state.get(), node->ledger.get(),
                          node->history->LevelReader());
    const CheckpointTaker::FileResult file = AwaitCheckpoint(&taker);
    ASSERT_TRUE(file.ok()) << file.status().message();
    ASSERT_TRUE(MoveBase(file.value(), node->ledger.get(), node->base.get()).ok());
    ASSERT_TRUE(node->ledger->AwaitReclaim().ok());
  }
  void PruneAt(Slot slot) {
    node::DurableState node = StartAt(slot);
    Prune(&node);
  }

  [[nodiscard]] std::uint64_t MaxSessions() const {
    return config::ParametersOf(cluster_).max_sessions;
  }
  /// The table that the replay from genesis gives.
  [[nodiscard]] kv::MemoryTable TableAt(Slot slot) const {
    kv::MemoryTable table;
    kv::StateMachine machine(&table, MaxSessions());
    while (machine.applied() < slot) {
      machine.Apply(*chain_.at(machine.applied() + 1));
    }
    return table;
  }
  /// Its rows but the effects up to the base.
  static std::map<std::string, std::string> RowsOf(const kv::TableView& table, Slot base) {
    std::map<std::string, std::string> rows;
    table.Scan("", "", [&](std::string_view key, std::string_view value) {
      if (!key.starts_with('e') || key >= kv::EffectsRecorder::RowKey(base + 1)) {
        rows.emplace(key, value);
      }
      return true;
    });
    return rows;
  }
  [[nodiscard]] chain::LevelReader Levels() const {
    std::vector<std::vector<Hash>> levels(2);
    chain::HistoryTree tree;
    for (const BlockPtr& block : chain_) {
      const std::vector<Hash> entries = tree.Append(block->hash);
      for (std::size_t level = 0; level < entries.size(); ++level) {
        levels.at(level).push_back(entries[level]);
      }
    }
    return [levels](std::size_t level, std::uint64_t first, std::size_t count) {
      const auto begin = levels.at(level).begin() + static_cast<std::ptrdiff_t>(first);
      return std::vector<Hash>(begin, begin + static_cast<std::ptrdiff_t>(count));
    };
  }
  /// The digest that the replay from genesis gives.
  [[nodiscard]] Hash DigestAt(Slot slot) const {
    const kv::MemoryTable table = TableAt(slot);
    const checkpoint::Source source{
        slot, &table, [this](Slot at) -> Result<BlockPtr> { return chain_.at(at); }, Levels()};
    return checkpoint::Write(source, [](std::string_view) { return Status::Ok(); })
        .value()
        ->digest();
  }
  /// Flips a bit of the value of large290 in the file of the base.
  void RotBase() const {
    const std::string file = path_ + "/checkpoints/" + std::to_string(kBase);
    FlipBit(file, ReadFile(file).find("290xxxxx") + 1000);
  }

  TempDirectory dir_;
  config::Cluster cluster_;
  std::string path_ = dir_.Sub("node1");
  std::vector<BlockPtr> chain_;
  node::testing::Said said_;
};

}  // namespace cairn::storage
