#pragma once
// An environment in memory, with a clock that the test sets and a door that records the replies.

#include <gtest/gtest.h>

#include <map>

#include "core/engine/environment.h"
#include "tests/unit/core/engine/queued_clients.h"

namespace cairn::engine {

struct MemoryEnvironment final : Clock, Storage, QueuedClients<> {
  Micros Now() override { return now; }
  TimeIsUp StartTimeLimit(Micros /*time*/) override {
    return [] { return false; };
  }

  Result<BlockPtr> ReadBlock(Slot slot) override {
    ++blocks_read;
    return chain.at(slot);
  }
  std::size_t ReadBlockBytes(Slot slot, std::size_t offset, std::span<char> bytes) override {
    return chain.at(slot)->encoded.copy(bytes.data(), bytes.size(), offset);
  }
  const kv::Base& Base() override { return base; }
  std::unique_ptr<const kv::TableView> Snapshot() override {
    return std::make_unique<kv::MemoryTable>(table);
  }
  std::uint64_t SnapshotGeneration() override { return 0; }
  Result<kv::Table*> OpenIndex() override {
    return opening.ok() ? Result<kv::Table*>(&index.emplace()) : opening;
  }
  Status DiscardIndex() override { return Status::Ok(); }
  void DeferIndexCompactions(bool /*defers*/) override {}
  void ShrinkIndex() override {}
  void DeleteIndex() override { index.reset(); }
  [[nodiscard]] bool IsIndexBusy() const override { return false; }

  void Reply(const ReturnAddress& to, const api::ReplyBody& body) override {
    EXPECT_TRUE(replies.emplace(to.call_id, body).second) << "a call gets one reply";
  }

  Micros now = kSecond;
  std::map<Slot, BlockPtr> chain;
  std::size_t blocks_read = 0;
  kv::Base base;
  kv::MemoryTable table;
  kv::StateMachine machine{&table, 100};
  std::optional<kv::MemoryTable> index;
  Status opening;                                   ///< If it is an error, OpenIndex returns it.
  std::map<std::uint64_t, api::ReplyBody> replies;  ///< By the call's id.
  Environment env{1, &machine, this, this, this, {.filter_bits = 0}};
};

}  // namespace cairn::engine
