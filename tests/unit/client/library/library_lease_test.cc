// Leases that keep themselves alive. The client's thread asks the scripted nodes only while the test waits.

#include <gtest/gtest.h>

#include <atomic>

#include "api/transaction_format.h"
#include "client/library/library.h"
#include "unit/client/fake_cluster.h"

namespace cairn {
namespace {

using Outcome = Client::Outcome;

class LibraryLeaseTest : public ::testing::Test {
 protected:
  LibraryLeaseTest() : client_(client::MakeLibraryClient(&fake_)) {}

  client::FakeCluster fake_{3};
  Client client_;
};

TEST_F(LibraryLeaseTest, ALeaseIsKeptAliveUntilTheClusterNoLongerHasItAndThenItIsLost) {
  std::atomic<int> asked = 0;
  std::atomic<int> ended = 0;
  fake_.SetAnswers([&](const api::CallBody& body) -> std::optional<api::ReplyBody> {
    if (const auto* write = std::get_if<api::Write>(&body)) {
      ended += write->request.op == Op::kRevoke ? 1 : 0;
      return client::FakeCluster::Ok(11);
    }
    const api::LeaseId id = std::get<api::LeaseCall>(body).id;
    return client::FakeCluster::Ok(
        11, ++asked < 3 ? api::EncodeLeases({{id, 1, kSecond}}) : api::EncodeLeases({}));
  });
  std::promise<void> lost;
  std::unique_ptr<Lease> lease;
  const Client::LeaseOptions options{.life = std::chrono::seconds(12),
                                     .lost = [&lost] { lost.set_value(); }};
  ASSERT_TRUE(client_.HoldLease(options, &lease).ok());
  EXPECT_NE(lease->id(), 0U);
  lost.get_future().wait();
  EXPECT_FALSE(lease->held());
  lease.reset();
  EXPECT_EQ(ended, 1);
  EXPECT_EQ(asked, 3);
}

TEST_F(LibraryLeaseTest, ALockThatAnotherOneHoldsIsNotTaken) {
  const api::Entry own{.key = "L/1", .revision = 5, .created = 5, .version = 1};
  const std::string entered =
      api::EncodeResult({.succeeded = true, .parts = {{}, {.count = 1, .entries = {own}}}});
  fake_.SetAnswers([&entered](const api::CallBody& body) -> std::optional<api::ReplyBody> {
    // No node answers the read of the queue.
    return std::holds_alternative<api::Write>(body)
               ? std::optional(client::FakeCluster::Ok(11, entered))
               : std::nullopt;
  });
  std::unique_ptr<Lease> lock;
  const Client::Reply refused = client_.Lock("L", std::chrono::milliseconds(1), {}, &lock);
  EXPECT_EQ(refused.outcome, Outcome::kUnavailable);
  EXPECT_EQ(lock, nullptr);
  EXPECT_EQ(
      client_.Lock("L", std::chrono::seconds(1), {.life = std::chrono::seconds(0)}, &lock).outcome,
      Outcome::kUsage);
}

}  // namespace
}  // namespace cairn
