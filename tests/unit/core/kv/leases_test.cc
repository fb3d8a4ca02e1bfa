#include "core/kv/leases.h"

#include <gtest/gtest.h>

#include "base/common/limits.h"

namespace cairn::kv {
namespace {

class LeasesTest : public ::testing::Test {
 protected:
  void Put(const std::string& key, api::LeaseId lease) {
    store_.Put(key, "value", lease, {1, ++revision_});
    if (lease != 0) {
      leases_.Attach(lease, key);
    }
  }
  /// Returns the number of keys that it has deleted.
  std::uint64_t End(Leases* leases, api::LeaseId id) {
    EffectsRecorder effects(&table_);
    KeyBudget whole;
    EXPECT_TRUE(leases->Revoke(id, &store_, &effects, &whole));
    return effects.EndDelete();
  }

  MemoryTable table_;
  Store store_{&table_};
  Leases leases_{&table_};
  Revision revision_ = 1;
};

TEST_F(LeasesTest, ItsEndDeletesTheKeysThatStillBelongToIt) {
  EXPECT_TRUE(leases_.Grant({~0ULL, 5}, 1));
  EXPECT_FALSE(leases_.Grant({~0ULL, 5}, 1));
  EXPECT_TRUE(leases_.Grant({8, 5}, 1));
  Put("mine", ~0ULL);
  Put("taken over", ~0ULL);
  Put("taken over", 8);
  Put("set free", ~0ULL);
  Put("set free", 0);
  EXPECT_EQ(End(&leases_, ~0ULL), 1U);
  EXPECT_FALSE(leases_.Has(~0ULL));
  EXPECT_FALSE(store_.Get("mine").has_value());
  EXPECT_TRUE(store_.Get("taken over").has_value());
  EXPECT_EQ(End(&leases_, 8), 1U);
  EXPECT_FALSE(store_.Get("taken over").has_value());
  EXPECT_TRUE(store_.Get("set free").has_value());
}

TEST_F(LeasesTest, SurvivesARestart) {
  leases_.Grant({7, 5}, 1);
  Put("key", 7);
  Leases again(&table_);
  EXPECT_TRUE(again.Has(7));
  EXPECT_EQ(again.all().at(7).keys, 1U);
  EXPECT_EQ(End(&again, 7), 1U);
  EXPECT_TRUE(Leases(&table_).all().empty());
}

TEST_F(LeasesTest, OneAuthorHasHalfOfTheLeasesAtMost) {
  const Author greedy{{1}};
  const Author polite{{2}};
  for (api::LeaseId id = 1; id <= kMaxLeases / 2; ++id) {
    ASSERT_TRUE(leases_.CanGrant(greedy));
    leases_.Grant({id, 5}, 1, greedy);
  }
  for (const Leases& each : {leases_, Leases(&table_)}) {
    EXPECT_FALSE(each.CanGrant(greedy));
    EXPECT_TRUE(each.CanGrant(polite));
    EXPECT_TRUE(each.CanGrant({}));
  }
  End(&leases_, 1);
  EXPECT_TRUE(leases_.CanGrant(greedy));
  // Without keys only the whole counts.
  for (api::LeaseId id = 1; leases_.CanGrant({}); ++id) {
    leases_.Grant({kMaxLeases + id, 5}, 1);
  }
  EXPECT_EQ(leases_.all().size(), kMaxLeases);
}

TEST_F(LeasesTest, AtTheFirstVersionALeaseHasABoundedNumberOfKeys) {
  leases_.Grant({7, 5}, 1);
  for (std::uint32_t i = 0; i < kMaxLeaseKeys; ++i) {
    ASSERT_TRUE(leases_.EnsureCapacity(7, 1, store_, 5));
    Put("key" + std::to_string(i), 7);
  }
  EXPECT_FALSE(leases_.EnsureCapacity(7, 1, store_, 5));
  EXPECT_FALSE(leases_.EnsureCapacity(8, 1, store_, 5)) << "there is no such lease";
  store_.Delete("key5");
  Put("key6", 0);
  EXPECT_FALSE(leases_.EnsureCapacity(7, 2, store_, 5)) << "a block looks at all keys once at most";
  EXPECT_TRUE(leases_.EnsureCapacity(7, 2, store_, 6)) << "keys that left it make room";
  EXPECT_FALSE(leases_.EnsureCapacity(7, 3, store_, 6));
}

TEST_F(LeasesTest, IsSweptWhenItsRecordsHaveDoubled) {
  Leases leases(&table_, 4);
  leases.Grant({7, 5}, 1);
  std::vector<std::uint32_t> records;
  for (int i = 0; i < 12; ++i) {
    KeyBudget budget(1);
    while (!leases.Sweep(7, store_, &budget)) {
      budget = KeyBudget(1);
    }
    const std::string key = "key" + std::to_string(i);
    store_.Put(key, "", i < 3 ? 7 : 0, {1, ++revision_});  // All but three leave it.
    leases.Attach(7, key);
    records.push_back(leases.all().at(7).keys);
    leases = Leases(&table_, 4);
  }
  EXPECT_EQ(records, (std::vector<std::uint32_t>{1, 2, 3, 4, 4, 5, 6, 4, 5, 6, 4, 5}));
}

TEST_F(LeasesTest, FindsAKeyOutsideOfPrefixes) {
  leases_.Grant({7, 5}, 1);
  for (const char* key : {"a/1", "a/2", "b", "c/1", "\xff\xff"}) {
    Put(key, 7);
  }
  const api::KeyRanges ranges({{"c/", "c0"}, {"a/", "a0"}, {"\xff", ""}});
  EXPECT_EQ(leases_.FindKeyOutside(7, {}, store_), "a/1");
  EXPECT_EQ(leases_.FindKeyOutside(7, ranges, store_), "b");
  Put("b", 0);
  EXPECT_EQ(leases_.FindKeyOutside(7, ranges, store_), std::nullopt);
  EXPECT_EQ(leases_.FindKeyOutside(7, api::KeyRanges({{"c/", "c0"}, {"a/", "a0"}}), store_),
            "\xff\xff");
}

}  // namespace
}  // namespace cairn::kv
