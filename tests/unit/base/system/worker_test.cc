#include "base/system/worker.h"

#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <thread>
#include <vector>

namespace cairn::system {
namespace {

TEST(SystemWorkerTest, StartsNoThreadUntilItIsNeeded) {
  Worker worker;
  worker.WaitIdle();
  EXPECT_FALSE(worker.IsBusy());
  EXPECT_FALSE(worker.started());
  EXPECT_TRUE(worker.Start());
  EXPECT_TRUE(worker.Start());
  EXPECT_TRUE(worker.started());
}

TEST(SystemWorkerTest, RunsOnlyTheLastIdleJobAndOnlyAfterAllOthers) {
  std::promise<void> released;
  std::promise<void> idle;
  std::vector<int> order;
  Worker worker;
  worker.Post([release = released.get_future().share()] { release.wait(); });
  worker.PostWhenIdle(std::chrono::milliseconds(1), [&] { order.push_back(0); });
  worker.PostWhenIdle(std::chrono::milliseconds(1), [&] { idle.set_value(); });
  worker.Post([&] { order.push_back(1); });
  released.set_value();
  idle.get_future().wait();
  EXPECT_EQ(order, std::vector{1});
}

TEST(SystemWorkerTest, RunsJobsInOrderAndIsBusyUntilTheLastHasFinished) {
  std::promise<void> begun;
  std::promise<void> released;
  std::vector<int> order;
  Worker worker;
  worker.Post([&, release = released.get_future().share()] {
    begun.set_value();
    release.wait();
    order.push_back(1);
  });
  begun.get_future().wait();
  EXPECT_TRUE(worker.IsBusy());
  worker.Post([&] { order.push_back(2); });
  worker.Post([&] { order.push_back(3); });
  released.set_value();
  worker.WaitIdle();
  EXPECT_FALSE(worker.IsBusy());
  EXPECT_EQ(order, (std::vector<int>{1, 2, 3}));
}

TEST(SystemWorkerTest, DestroysAJobOnItsThreadWithoutTheLock) {
  std::thread::id destroyer = std::this_thread::get_id();
  Worker worker;
  std::shared_ptr<void> capture(nullptr, [&](void*) {
    EXPECT_TRUE(worker.IsBusy());
    destroyer = std::this_thread::get_id();
  });
  worker.Post([held = std::move(capture)] {});
  worker.WaitIdle();
  EXPECT_NE(destroyer, std::this_thread::get_id());
}

TEST(SystemWorkerTest, TheDestructorWaitsForTheRunningJob) {
  std::promise<void> begun;
  std::atomic<bool> finished = false;
  {
    Worker worker;
    worker.Post([&] {
      begun.set_value();
      // The job outlasts a destructor that does not wait. A destructor that waits passes at any speed.
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
      finished = true;
    });
    begun.get_future().wait();
  }
  EXPECT_TRUE(finished);
}

}  // namespace
}  // namespace cairn::system
