#include "core/kv/version_index.h"

#include <gtest/gtest.h>

#include "core/chain/block_format.h"
#include "core/kv/state_machine.h"

namespace cairn::kv {
namespace {

// A key with zero bytes must not meet the versions of another one.
TEST(VersionIndexTest, KeysOfAnyBytesKeepTheirVersionsApart) {
  MemoryTable table;
  MemoryTable index_table;
  StateMachine machine(&table, 10);
  VersionIndex index(&index_table);
  const std::vector<std::string> keys = {
      "a", std::string("a\0", 2), std::string("a\0\1", 3), std::string("a\0\xff", 3), "a\xff",
      "ab"};
  std::vector<Request> requests;
  for (const std::string& key : keys) {
    const Sequence sequence = requests.size() + 1;
    requests.push_back({1, sequence, sequence, 0, Op::kPut, key, "value"});
  }
  const BlockPtr block = chain::Seal(1, Hash{}, 1, requests);
  machine.Apply(*block);
  index.Add(*block, machine);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    int versions = 0;
    index.Visit(keys[i], 100, [&](const Version& version) {
      EXPECT_EQ(version, (Version{i + 2, 1, static_cast<std::uint32_t>(i), i + 2, 1, 0}));
      ++versions;
      return true;
    });
    EXPECT_EQ(versions, 1);
    EXPECT_FALSE(index.Find(keys[i], i + 1).has_value()) << "it did not exist yet";
  }
}

TEST(VersionIndexTest, NeitherANewKeyNorADeletionIsSearchedFor) {
  struct SeekCountingTable : MemoryTable {
    [[nodiscard]] std::optional<std::string> Get(std::string_view key) const override {
      searches += key.starts_with('n') ? 1 : 0;
      return MemoryTable::Get(key);
    }
    mutable int searches = 0;
  };
  MemoryTable table;
  MemoryTable plain_table;
  SeekCountingTable filtered_table;
  StateMachine machine(&table, 10);
  VersionIndex plain(&plain_table);
  VersionIndex filtered(&filtered_table, 1 << 20);
  Sequence sequence = 0;
  const auto write_all = [&](Op op) {
    std::vector<Request> requests;
    for (int key = 0; key < 1'000; ++key) {
      ++sequence;
      requests.push_back({1, sequence, sequence, 0, op, std::to_string(key), ""});
    }
    const BlockPtr block = chain::Seal(machine.applied() + 1, machine.applied_hash(), 1, requests);
    machine.Apply(*block);
    for (VersionIndex* index : {&plain, &filtered}) {
      index->Add(*block, machine);
    }
  };
  write_all(Op::kPut);
  write_all(Op::kDel);
  EXPECT_LT(filtered_table.searches, 10);
  write_all(Op::kPut);
  write_all(Op::kPut);
  filtered = VersionIndex(&filtered_table, 1 << 20);  // It does not know the keys of its table.
  write_all(Op::kPut);
  EXPECT_TRUE(filtered_table == plain_table);
  EXPECT_EQ(filtered.Find("7", machine.revision()).value().version, 3U);
}

}  // namespace
}  // namespace cairn::kv
