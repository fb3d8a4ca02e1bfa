// The library against real nodes, from many threads. The thread sanitizer runs these tests too.

#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <thread>

#include "client/library/library.h"
#include "unit/node/fixture.h"

namespace cairn {
namespace {

using namespace std::chrono_literals;

class LibraryThreadsTest : public ::testing::Test {
 protected:
  LibraryThreadsTest() {
    nodes_.Start();
    nodes_.AwaitLeader();
    client::Client inner(nodes_.cluster(), {.timeout = 60 * kSecond},
                         client::RealEnvironment(nodes_.cluster()));
    client_ = Client::Impl::Open(std::move(inner)).value();
  }

  /// Runs the nodes on this thread, and `application` on another.
  void RunBesideNodes(const std::function<void()>& application) {
    const std::future<void> ended = std::async(std::launch::async, application);
    while (ended.wait_for(0s) != std::future_status::ready) {
      nodes_.RunOnce();
    }
  }
  static std::ptrdiff_t CountThreads() {
    return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {});
  }

  node::testing::Nodes nodes_{1};
  std::unique_ptr<Client> client_;
};

TEST_F(LibraryThreadsTest, ManyThreadsMakeCallsOfAllKindsAndEachWriteIsAppliedOnce) {
  constexpr int kThreads = 8;
  constexpr int kRounds = 5;
  const auto work = [this](const std::string& key) {
    for (int round = 0; round < kRounds; ++round) {
      std::unique_ptr<Lease> lock;
      ASSERT_TRUE(client_->Lock("lock", 600s, {.life = 600s}, &lock).ok());
      EXPECT_TRUE(client_->Put("count", client_->Get("count").value + "x").ok());
      lock.reset();
      std::string receipt;
      const Client::Reply put = client_->Put(key, "v", &receipt);
      EXPECT_NE(receipt, "") << put.message;
      Client::Watch watch{.keys = {key}, .revision = put.revision - 1};
      std::vector<Client::Entry> changes;
      EXPECT_TRUE(client_->Next(&watch, &changes).ok());
      std::uint64_t deleted = 0;
      EXPECT_TRUE(client_->DelRange({key, key + "~"}, &deleted).ok());
      EXPECT_EQ(deleted, 1U);
      EXPECT_EQ(client_->Status().size(), 1U);
    }
  };
  RunBesideNodes([&] {
    std::vector<std::jthread> threads;
    threads.reserve(kThreads);
    for (int thread = 0; thread < kThreads; ++thread) {
      threads.emplace_back(work, "key" + std::to_string(thread));
    }
    threads.clear();
    EXPECT_EQ(client_->Get("count").value.size(), std::size_t{kThreads} * kRounds);
  });
}

TEST_F(LibraryThreadsTest, AVisitorThatWaitsDelaysNoOtherCall) {
  RunBesideNodes([this] {
    ASSERT_TRUE(client_->Put("a", "1").ok());
    const auto visit = [this](const Client::Entry& /*entry*/) {
      EXPECT_TRUE(
          std::async(std::launch::async, [this] { return client_->Put("b", "2"); }).get().ok());
    };
    EXPECT_TRUE(client_->Range("a", "b", visit).ok());
    EXPECT_EQ(client_->Get("b").value, "2");
  });
}

TEST_F(LibraryThreadsTest, LeasesShareOneThreadAndOutliveTheirClient) {
  RunBesideNodes([this] {
    std::vector<std::unique_ptr<Lease>> leases(200);
    ASSERT_TRUE(client_->Put("connect", "first").ok());
    const std::ptrdiff_t before = CountThreads();
    for (std::unique_ptr<Lease>& lease : leases) {
      ASSERT_TRUE(client_->HoldLease({.life = 600s}, &lease).ok());
    }
    EXPECT_LT(CountThreads(), before + 20) << "the node starts a few threads as it needs them";
    client_.reset();
    EXPECT_TRUE(leases.back()->held());
    leases.clear();
    client::Client other(nodes_.cluster(), {.timeout = 60 * kSecond},
                         client::RealEnvironment(nodes_.cluster()));
    const client::OperationResult left = other.AskLease({});
    EXPECT_TRUE(left.ok() && api::DecodeLeases(left.value).empty());
  });
}

TEST_F(LibraryThreadsTest, TheCallbackOfALossMayWaitForTheClientAndThatOfAPutMayDestroyALease) {
  RunBesideNodes([this] {
    std::promise<bool> put_after_loss;
    std::unique_ptr<Lease> lease;
    const auto on_lost = [&] { put_after_loss.set_value(client_->Put("lost", "yes").ok()); };
    ASSERT_TRUE(client_->HoldLease({.life = 1s, .lost = on_lost}, &lease).ok());
    (void)client_->EndLease(lease->id());
    EXPECT_TRUE(put_after_loss.get_future().get());

    ASSERT_TRUE(client_->HoldLease({.life = 600s}, &lease).ok());
    std::promise<void> destroyed;
    client_->RunAsync({.key = "k", .value = "v"}, [&](const Client::Reply& /*reply*/) {
      lease.reset();
      destroyed.set_value();
    });
    destroyed.get_future().wait();
    std::vector<Client::LeaseState> left;
    EXPECT_TRUE(client_->Leases(&left).ok() && left.empty());
  });
}

TEST_F(LibraryThreadsTest, ACallbackThatWaitsDelaysNoLease) {
  RunBesideNodes([this] {
    std::unique_ptr<Lease> lease;
    ASSERT_TRUE(client_->HoldLease({.life = 600s}, &lease).ok());
    std::promise<void> entered;
    std::promise<void> revoked;
    client_->RunAsync({.key = "k", .value = "v"}, [&](const Client::Reply& /*reply*/) {
      entered.set_value();
      revoked.get_future().wait();
    });
    entered.get_future().wait();
    lease.reset();
    revoked.set_value();
    client_.reset();
  });
}

}  // namespace
}  // namespace cairn
