#include "net/http/loop.h"

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <future>
#include <memory>
#include <string>

namespace cairn::net::http {
namespace {

TEST(HttpLoopTest, TimersRunInTheOrderOfTheirTimesUnlessTheyAreCancelled) {
  Loop loop;
  std::string order;
  std::promise<void> done;
  std::array<Loop::Timer, 4> timers;
  loop.PostAndWait([&] { timers[0] = loop.After(3600 * kSecond, [&] { order += "never"; }); });
  loop.PostAndWait([&] {
    timers[1] = loop.After(1'000, [&] { order += "replaced"; });
    timers[1] = loop.After(2'000, [&] {
      order += "first ";
      timers[2].Cancel();
    });
    timers[2] = loop.After(2'000, [&] { order += "cancelled"; });
    timers[3] = loop.After(3'000, [&] {
      timers[3] = {};
      order += "last";
      done.set_value();
    });
    loop.Defer([&] { order += "deferred "; });
  });
  done.get_future().wait();
  loop.Stop();
  EXPECT_EQ(order, "deferred first last");
}

TEST(HttpLoopTest, AJobThatKeepsDeferringItselfHoldsUpNoOther) {
  Loop loop;
  bool ends = false;
  std::promise<void> done;
  Loop::Job again = [&] { ends ? done.set_value() : loop.Defer(again); };
  loop.PostAndWait(again);
  loop.PostAndWait([&] { ends = true; });
  EXPECT_EQ(done.get_future().wait_for(std::chrono::minutes(1)), std::future_status::ready);
  loop.Stop();
}

TEST(HttpLoopTest, AnotherThreadDoesNotOvertakeAJobThatTheLoopHasPosted) {
  Loop loop;
  std::string order;
  std::promise<void> first_is_posted;
  std::promise<void> second_is_posted;
  loop.Post([&] {
    loop.Post([&] { order += "first "; });
    first_is_posted.set_value();
    second_is_posted.get_future().wait();
  });
  first_is_posted.get_future().wait();
  loop.Post([&] { order += "second"; });
  second_is_posted.set_value();
  loop.PostAndWait([] {});
  loop.Stop();
  EXPECT_EQ(order, "first second");
}

TEST(HttpLoopTest, ATimerThatIsCancelledAfterItHasExpiredDoesNotRun) {
  Loop loop;
  std::promise<void> done;
  std::array<Loop::Timer, 3> timers;
  int runs = 0;
  loop.PostAndWait([&] {
    // Both have expired when the loop polls next, and whichever runs first cancels the other.
    const auto cancel_both = [&] {
      ++runs;
      timers[0].Cancel();
      timers[1].Cancel();
      timers[2] = loop.After(0, [&] { done.set_value(); });
    };
    timers[0] = loop.After(0, cancel_both);
    timers[1] = loop.After(0, cancel_both);
  });
  done.get_future().wait();
  loop.Stop();
  EXPECT_EQ(runs, 1);
}

TEST(HttpLoopTest, AStoppedLoopDropsItsJobs) {
  Loop loop;
  const auto owned = std::make_shared<int>();
  // These jobs renew themselves, so some are waiting whenever the loop stops.
  Loop::Job posted = [&, owned] { loop.Post(posted); };
  Loop::Job deferred = [&, owned] { loop.Defer(deferred); };
  Loop::Timer timer;
  loop.PostAndWait(posted);
  loop.PostAndWait(deferred);
  loop.PostAndWait([&] { timer = loop.After(3600 * kSecond, [owned] {}); });
  loop.Stop();
  loop.Post([owned] {});
  posted = deferred = nullptr;
  timer.Cancel();
  EXPECT_EQ(owned.use_count(), 1);
}

}  // namespace
}  // namespace cairn::net::http
