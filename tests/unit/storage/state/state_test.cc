#include "storage/state/state.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <deque>
#include <random>

#include "core/kv/record.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

using Entries = std::vector<std::pair<std::string, std::string>>;

std::unique_ptr<State> OpenState(const std::string& directory, std::size_t overlay_bytes,
                                 bool read_only = false) {
  auto state = State::Open(
      directory,
      {.overlay_bytes = overlay_bytes, .read_bytes = overlay_bytes * 2, .read_only = read_only});
  EXPECT_TRUE(state.ok()) << state.status().message();
  return state.ok() ? std::move(state).value() : nullptr;
}

Entries ScanAll(const kv::TableView& table, const std::string& from = "",
                const std::string& to = "", std::size_t limit = 1'000'000) {
  Entries entries;
  table.Scan(from, to, [&](std::string_view key, std::string_view value) {
    entries.emplace_back(key, value);
    return entries.size() < limit;
  });
  return entries;
}

class ChainWalk {
 public:
  /// Every other seed has large values.
  explicit ChainWalk(std::uint64_t seed) : random_(seed), scale_(seed % 2 == 0 ? 1000 : 1) {}

  std::size_t Below(std::size_t bound) { return random_() % bound; }
  std::string Key() {
    std::string key(Below(3), static_cast<char>(2 + Below(254)));  // 0 and 1 are reserved.
    return key + static_cast<char>('a' + Below(12)) + std::string(Below(2), '\xff');
  }
  void Change(kv::Table* one, kv::Table* two) {
    const std::string key = Key();
    const std::string value(Below(40) * scale_, static_cast<char>('0' + Below(10)));
    const bool erase = Below(3) == 0;
    const kv::RecordHead head = {true, ++changes_, changes_, changes_, 1, 0};
    if (Below(2) == 0) {  // As a comparison does.
      const std::string read = Below(4) == 0 ? Key() : key;
      EXPECT_EQ(one->Get(read), two->Get(read));
    }
    for (kv::Table* table : {one, two}) {
      if (erase) {
        table->Erase(key);
      } else if (key.size() % 2 == 0) {
        table->Put(key, value);
      } else {
        table->Merge(key, head, value);  // such keys have nothing but records
      }
    }
  }

 private:
  std::mt19937_64 random_;
  std::size_t scale_;
  std::uint64_t changes_ = 0;
};

void Compare(const kv::Table& state, const kv::Table& model, ChainWalk* walk) {
  ASSERT_EQ(ScanAll(state), ScanAll(model));
  for (int i = 0; i < 5; ++i) {
    const std::string from = walk->Key();
    const std::string to = walk->Below(4) == 0 ? "" : walk->Key();
    const std::size_t limit = 1 + walk->Below(10);
    ASSERT_EQ(ScanAll(state, from, to, limit), ScanAll(model, from, to, limit));
    ASSERT_EQ(state.Get(from), model.Get(from));
  }
}

TEST(StateTest, ASnapshotStaysAsItWasWhileBlocksGoOn) {
  struct Taken {
    std::unique_ptr<const kv::TableView> snapshot;
    Entries then;
  };
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    SCOPED_TRACE(seed);
    const TempDirectory dir;
    const std::unique_ptr<State> state = OpenState(dir.path(), 8000);
    kv::MemoryTable model;
    ChainWalk walk(seed);
    std::deque<Taken> taken;
    for (int block = 0; block < 300; ++block) {
      for (std::size_t i = walk.Below(20); i > 0; --i) {
        walk.Change(state.get(), &model);
      }
      state->EndBlock();
      if (block % 10 == 0) {
        taken.push_back({state->Snapshot(), ScanAll(model)});
      }
      if (taken.size() > 5) {
        for (const Taken& one : taken) {
          ASSERT_EQ(ScanAll(*one.snapshot), one.then);
        }
        taken.pop_front();
      }
    }
    EXPECT_EQ(ScanAll(*state), ScanAll(model));
  }
}

TEST(StateTest, IsTheTableInMemoryWhateverLiesInTheOverlay) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    const TempDirectory dir;
    ChainWalk walk(seed);
    kv::MemoryTable model;
    const std::size_t overlay = seed % 3 == 0 ? 0 : seed * 300;
    auto state = OpenState(dir.path(), overlay);
    for (int block = 0; block < 120; ++block) {
      for (std::size_t changes = walk.Below(8); changes > 0; --changes) {
        walk.Change(state.get(), &model);
      }
      Compare(*state, model, &walk);  // Also in the middle of a block.
      state->EndBlock();
      if (walk.Below(20) == 0) {
        ASSERT_TRUE(state->Flush().ok());
        state.reset();
        state = OpenState(dir.path(), overlay);
      }
      Compare(*state, model, &walk);
    }
  }
}

TEST(StateTest, AFlushedStateNeedsNoReplay) {
  const TempDirectory dir;
  {
    const auto state = OpenState(dir.path(), 1 << 20);
    state->Put("key", "value");
    state->EndBlock();
    ASSERT_TRUE(state->Flush().ok());
  }
  EXPECT_EQ(OpenState(dir.path(), 1 << 20)->Get("key"), "value");
  EXPECT_EQ(OpenState(dir.path(), 1 << 20, true)->Get("key"), "value");
}

TEST(StateTest, WhatWasReadOfTheDatabaseIsFoundAgain) {
  const TempDirectory dir;
  constexpr int kMany = 500;
  const auto key = [](int number) { return "key " + std::to_string(number); };
  auto state = OpenState(dir.path(), 1 << 20);
  for (int number = 0; number < kMany; ++number) {
    state->Put(key(number), "as written");
  }
  const auto all_are_found = [&](int changed) {
    for (int number = 0; number < kMany; ++number) {
      ASSERT_EQ(state->Get(key(number)), number < changed ? "changed" : "as written") << number;
    }
    ASSERT_EQ(state->Get("absent"), std::nullopt);
  };
  for (int changed = 1; changed <= 3; ++changed) {
    state->Put(key(changed - 1), "changed");
    state->EndBlock();
    ASSERT_TRUE(state->Flush().ok());
    all_are_found(changed);
  }
  state.reset();
  // Without room for cached reads, every read goes to the database.
  for (const bool read_only : {false, true}) {
    state = OpenState(dir.path(), 0, read_only);
    all_are_found(3);
    all_are_found(3);
    state.reset();
  }
}

TEST(StateTest, WrittenOverlaysNeverHideANewerRecord) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(seed);
    const TempDirectory dir;
    const auto state = OpenState(dir.path(), 1 << 20);
    kv::MemoryTable model;
    std::mt19937_64 random(seed);
    for (Revision revision = 1; revision < 400; ++revision) {
      const std::string key(1, static_cast<char>('m' + random() % 6));
      const std::uint64_t dice = random() % 40;
      const std::string value(dice == 0 ? 50'000 : 10, 'v');  // A large one empties the cache.
      if (dice % 3 != 0) {
        ASSERT_EQ(state->Get(key), model.Get(key));
      }
      for (kv::Table* table : std::initializer_list<kv::Table*>{state.get(), &model}) {
        dice > 32 ? table->Erase(key)
                  : table->Merge(key, {true, revision, revision, revision, 1, 0}, value);
      }
      state->EndBlock();
      ASSERT_TRUE(random() % 5 != 0 || state->Flush().ok());
    }
    EXPECT_EQ(ScanAll(*state), ScanAll(model));
  }
}

TEST(StateTest, AnUpdateOfARecentKeyReadsNoFile) {
  const TempDirectory dir;
  const auto state = OpenState(dir.path(), 1 << 20);
  Revision revision = 0;
  const auto update = [&](const std::string& key) {
    const std::uint64_t before = state->loaded_bytes();
    (void)state->GetHead(key);
    ++revision;
    state->Merge(key, {true, revision, revision, revision, 1, 0}, "value");
    state->EndBlock();
    EXPECT_TRUE(state->Flush().ok());
    return state->loaded_bytes() > before;
  };
  for (const char* const key : {"w", "x", "y", "z"}) {
    update(key);
  }
  EXPECT_FALSE(update("x"));
  EXPECT_TRUE(update("w")) << "the cache has three overlays";
}

TEST(StateTest, ReadOnlyMakesNoState) {
  const TempDirectory dir;
  EXPECT_EQ(State::Open(dir.path(), {.read_only = true}).status().code(), Code::kNotFound);
  EXPECT_TRUE(std::filesystem::is_empty(dir.path()));
}

TEST(StateTest, ADamagedStateIsCalledSo) {
  const TempDirectory dir;
  {
    const auto state = OpenState(dir.path(), 0);
    state->Put("key", "value");
    ASSERT_TRUE(state->Flush().ok());
  }
  WriteFile(dir.Sub("state/CURRENT"), "nonsense");
  const Status status = State::Open(dir.path(), {}).status();
  EXPECT_EQ(status.code(), Code::kIntegrity);
  EXPECT_NE(status.message().find(dir.Sub("state")), std::string::npos) << status.message();
}

/// Block n sets every one of ten keys to n.
void ApplyBlock(State* state, int number) {
  for (int key = 0; key < 10; ++key) {
    state->Put("key" + std::to_string(key), std::to_string(number));
  }
  state->Put("filler" + std::to_string(number), std::string(300, 'x'));
  state->EndBlock();
}

TEST(StateDeathTest, AKillLeavesABlockBoundary) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const TempDirectory dir;
  EXPECT_EXIT(
      {
        const auto state = OpenState(dir.path(), 2000);
        for (int number = 1; number <= 200; ++number) {
          ApplyBlock(state.get(), number);
          if (number % 50 == 0 && !state->Flush().ok()) {
            ::_exit(1);
          }
        }
        for (int number = 201; number <= 230; ++number) {
          ApplyBlock(state.get(), number);
        }
        state->Put("key0", "half a block");
        ::_exit(7);
      },
      testing::ExitedWithCode(7), "");
  const auto state = OpenState(dir.path(), 2000);
  const std::string found = state->Get("key0").value_or("0");
  EXPECT_GE(std::stoi(found), 200);
  for (int key = 0; key < 10; ++key) {
    EXPECT_EQ(state->Get("key" + std::to_string(key)), found);
  }
  EXPECT_EQ(ScanAll(*state, "filler", "filles").size(), static_cast<std::size_t>(std::stoi(found)));
}

// This holds for any number of starts.
TEST(StateTest, StartsLeaveNoLogsBehind) {
  const TempDirectory dir;
  for (int start = 0; start < 5; ++start) {
    const auto state = OpenState(dir.path(), 0);
    state->Put("key", std::to_string(start));
    ASSERT_TRUE(state->Flush().ok());
  }
  std::size_t logs = 0;
  for (const auto& entry : std::filesystem::directory_iterator(dir.Sub("state"))) {
    logs += entry.path().extension() == ".log" ? 1 : 0;
  }
  EXPECT_LE(logs, 1U);
  EXPECT_EQ(OpenState(dir.path(), 0)->Get("key"), "4");
}

TEST(StateDeathTest, AStateThatCannotBeReadIsNotServed) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const TempDirectory dir;
  const auto damaged = [&dir] {
    auto state = OpenState(dir.path(), 0);
    for (int i = 0; i < 5000; ++i) {
      state->Put("key" + std::to_string(i), std::to_string(i * 7919));
    }
    EXPECT_TRUE(state->Flush().ok());
    state.reset();
    for (const auto& entry : std::filesystem::directory_iterator(dir.Sub("state"))) {
      if (entry.path().extension() == ".sst") {
        FlipBit(entry.path(), 1000);
      }
    }
    return OpenState(dir.path(), 0);
  };
  EXPECT_EXIT(ScanAll(*damaged()), testing::ExitedWithCode(6),
              "could not read the state .*/state.*damaged");
  EXPECT_EXIT((void)OpenState(dir.path(), 0)->Get("key1"), testing::ExitedWithCode(6),
              "could not read the state .*/state.*rebuilds it from the chain");
}

}  // namespace
}  // namespace cairn::storage
