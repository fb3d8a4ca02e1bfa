#include "client/recipes/lock_queue.h"

#include <gtest/gtest.h>

#include "api/transaction_format.h"
#include "base/text/text.h"
#include "unit/client/fake_cluster.h"

namespace cairn::client {
namespace {

/// The entry of a place that this lease has in the queue.
api::Entry PlaceOf(std::uint64_t lease, Revision created, const std::string& value) {
  return {.key = "q/" + text::ClientText(lease),
          .value = value,
          .revision = created,
          .created = created,
          .version = 1,
          .lease = lease};
}

/// What an observer of the queue sees first.
Result<std::optional<api::Entry>> FirstIn(const std::string& queue, Client* client) {
  std::optional<api::Entry> seen;
  int rounds = 0;
  const Status status = ObserveHolder(
      queue, client, [&rounds] { return ++rounds == 1; },
      [&seen](const api::Entry* first) {
        seen = first != nullptr ? std::optional(*first) : std::nullopt;
      });
  return status.ok() ? Result<std::optional<api::Entry>>(seen) : status;
}

TEST(PlaceTest, TheFirstPlaceIsTheOneThatWasCreatedFirst) {
  FakeCluster fake(3);
  std::vector<api::Entry> entries = {
      {.key = "q/config", .value = "no place", .revision = 1, .created = 1, .version = 1},
      PlaceOf(7, 9, "late"),
      PlaceOf(8, 5, "early")};
  fake.SetAnswers([&entries](const api::CallBody&) {
    return api::RangePart{.entries = entries, .count = entries.size()};
  });
  Client client(fake.cluster, {}, fake.MakeEnvironment());
  const auto first = FirstIn("q", &client);
  ASSERT_TRUE(first.ok() && first.value());
  EXPECT_EQ(first.value()->value, "early");
  entries.resize(1);
  EXPECT_FALSE(FirstIn("q", &client).value());
}

TEST(PlaceTest, APlaceIsFoundInEachSpellingOfItsLease) {
  FakeCluster fake(3);
  api::Entry entry;
  fake.SetAnswers(
      [&entry](const api::CallBody&) { return api::RangePart{.entries = {entry}, .count = 1}; });
  Client client(fake.cluster, {}, fake.MakeEnvironment());
  const auto is_place = [&](const std::string& name, api::LeaseId lease) {
    entry = {.key = "q/" + name, .revision = 2, .created = 2, .version = 1, .lease = lease};
    return FirstIn("q", &client).value().has_value();
  };
  for (const char* name : {"00000000000000ab", "ab", "AB", "171"}) {
    EXPECT_TRUE(is_place(name, 0xAB)) << name;
  }
  for (const char* name : {"ffffffffffffff55", "-ab", "-171", "18446744073709551445"}) {
    EXPECT_TRUE(is_place(name, 0xFFFF'FFFF'FFFF'FF55)) << name;
  }
  for (const char* name : {"", "-", "ac", "-ab", "ab/", "inner/ab", "config"}) {
    EXPECT_FALSE(is_place(name, 0xAB)) << name;
  }
  EXPECT_FALSE(is_place("0", 0));
}

TEST(PlaceTest, ANewLeaseIsPositiveAndHasNoLeadingZero) {
  for (std::uint64_t digit = 0; digit < 16; ++digit) {
    for (const std::uint64_t random : {digit << 60U, (digit << 60U) - 1}) {
      const char first = text::ClientText(api::LeaseIdFromRandom(random)).front();
      EXPECT_TRUE(first >= '1' && first <= '7') << random;
    }
  }
}

TEST(PlaceTest, APlaceThatTheClusterNoLongerHasIsLost) {
  FakeCluster fake(3);
  Client client(fake.cluster, {}, fake.MakeEnvironment());
  LeaseKeeper lease(10, &client);
  const api::TxnResult entered{
      .succeeded = true, .parts = {{}, {.count = 1, .entries = {PlaceOf(lease.id(), 5, "")}}}};
  fake.SetAnswers([&entered](const api::CallBody& body) {
    return std::holds_alternative<api::Write>(body)
               ? FakeCluster::Ok(11, api::EncodeResult(entered))
               : api::RangePart{};
  });
  EXPECT_EQ(AwaitLock("q", "me", &lease, &client, [] { return true; }).status().code(),
            Code::kNoLease);
}

}  // namespace
}  // namespace cairn::client
