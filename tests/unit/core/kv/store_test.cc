#include "core/kv/store.h"

#include <gtest/gtest.h>

namespace cairn::kv {
namespace {

// The data model of etcd: https://etcd.io/docs/v3.4/learning/data_model/
TEST(StoreTest, AnEntryCountsItsVersionsFromItsCreation) {
  MemoryTable table;
  Store store(&table);
  store.Put("a", "1", 0, {5, 2});
  EXPECT_EQ(store.Get("a"), (Entry{"a", "1", 5, 2, 2, 1, 0}));
  store.Put("a", "2", 7, {6, 4});
  EXPECT_EQ(store.Get("a"), (Entry{"a", "2", 6, 4, 2, 2, 7}));
  EXPECT_TRUE(store.Delete("a"));
  EXPECT_FALSE(store.Delete("a"));
  EXPECT_FALSE(store.Get("a").has_value());
  store.Put("a", "3", 0, {9, 6});
  EXPECT_EQ(store.Get("a"), (Entry{"a", "3", 9, 6, 6, 1, 0})) << "a deleted key begins anew";
}

TEST(StoreTest, TheLatestEntrySaysWhatNeedsNoSearch) {
  MemoryTable table;
  Store store(&table);
  store.Put("a", "1", 0, {5, 2});
  store.Put("a", "2", 0, {6, 3});
  EXPECT_EQ(store.GetLatest("a"), (Entry{"a", "2", 6, 3, 0, 0, 0}));
  EXPECT_FALSE(store.GetLatest("b").has_value());
}

}  // namespace
}  // namespace cairn::kv
