#include "cli/load/load_generator.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

namespace cairn::load {
namespace {

using Outcome = Client::Outcome;

/// The store answers after `delay_`, on a clock that advances only by sleeping.
class LoadTest : public ::testing::Test {
 protected:
  LoadTest() {
    options_.connections = 3;
    options_.clients = 6;
    options_.warmup = 100'000;
    options_.duration = 1'000'000;
  }

  LoadResult RunLoad() {
    const LoadTarget target{
        .run =
            [this](std::size_t connection, const Client::Operation& operation, const Done& done) {
              connections_.insert(connection);
              operations_.push_back(operation);
              const Client::Reply reply = answer_(operation);
              delay_ == 0 ? done(reply)
                          : void(replies_.emplace(now_ + delay_, std::pair(done, reply)));
              most_open_ = std::max(most_open_, replies_.size());
            },
        .close =
            [this] {
              for (const auto& [time, open] : std::exchange(replies_, {})) {
                open.first(ReplyWith(Outcome::kUnknown));
              }
            },
        .retries = [this] { return now_ / 100'000; },
        .now = [this] { return now_; },
        .sleep = [this](Micros pause) { Sleep(now_ + pause); }};
    return LoadGenerator(options_, target, 1).Run(nullptr);
  }
  void Sleep(Micros until) {
    while (!replies_.empty() && replies_.begin()->first <= until) {
      const auto due = replies_.extract(replies_.begin());
      now_ = due.key();
      due.mapped().first(due.mapped().second);
    }
    now_ = until;
  }
  static Client::Reply ReplyWith(Outcome outcome, const std::string& value = "") {
    return {outcome, "", value, 11};
  }

  using Done = std::function<void(Client::Reply)>;
  LoadOptions options_;
  Micros now_ = 1'000'000;
  Micros delay_ = 10'000;
  std::function<Client::Reply(const Client::Operation&)> answer_ = [](const auto& operation) {
    return ReplyWith(Outcome::kOk, operation.key);
  };
  std::multimap<Micros, std::pair<Done, Client::Reply>> replies_;
  std::vector<Client::Operation> operations_;
  std::set<std::size_t> connections_;
  std::size_t most_open_ = 0;
};

TEST_F(LoadTest, EveryClientHasOneOperationOpenAtATime) {
  const LoadResult result = RunLoad();
  EXPECT_EQ(result.ErrorCount(), 0U);
  EXPECT_EQ(result.retries, 10U) << "those after the warm-up";
  EXPECT_EQ(most_open_, 6U);
  EXPECT_EQ(connections_.size(), 3U);
  EXPECT_EQ(operations_.at(0).key.size(), 16U);
  EXPECT_EQ(operations_.at(0).value.size(), 100U);
}

TEST_F(LoadTest, ThroughputAndLatencyAreThoseOfTheMeasuredTime) {
  const LoadResult result = RunLoad();
  EXPECT_EQ(result.elapsed, options_.duration);
  // Six clients, each waiting for about ten milliseconds.
  EXPECT_NEAR(result.Throughput(), 600, 60);
  EXPECT_NEAR(static_cast<double>(result.latency.Percentile(50)), 10'000, 1'100);
  EXPECT_NEAR(static_cast<double>(result.latency.count()), static_cast<double>(result.operations),
              7);
}

TEST_F(LoadTest, AFailureIsAnErrorAndNothingElse) {
  delay_ = 5'000'000;
  answer_ = [](const auto&) { return ReplyWith(Outcome::kUnknown); };
  const LoadResult result = RunLoad();
  EXPECT_EQ(result.operations, 0U);
  EXPECT_EQ(result.latency.count(), 0U);
  EXPECT_EQ(result.errors.at(Code::kUnknownOutcome), 6U);
  EXPECT_EQ(result.longest_gap, options_.duration);
}

TEST_F(LoadTest, RefusalsThatComeAtOnceLetTheRunEnd) {
  delay_ = 0;
  answer_ = [](const auto&) { return ReplyWith(Outcome::kUnavailable); };
  EXPECT_EQ(RunLoad().MostFrequentError(), Code::kUnavailable);
}

TEST_F(LoadTest, AnOpenLoopCountsFromWhenAnOperationWasDue) {
  options_.rate = 100;
  options_.clients = 1;
  options_.warmup = 0;
  answer_ = [this](const auto&) {
    delay_ = operations_.size() == 1 ? 500'000 : 1'000;
    return ReplyWith(Outcome::kOk);
  };
  const LoadResult result = RunLoad();
  EXPECT_EQ(result.latency.count(), 100U) << "what was due while it stalled is made up for";
  EXPECT_EQ(result.late, 0U);
  EXPECT_GE(result.latency.max(), 500'000U);
  EXPECT_GE(result.latency.Percentile(75), 200'000U) << "one slow answer delayed fifty others";
  EXPECT_LT(result.latency.Percentile(25), 1'100U) << "the later ones start on time";
}

TEST_F(LoadTest, AnOpenLoopSaysWhatItCouldNotBegin) {
  options_.rate = 10'000;
  options_.warmup = 0;
  const LoadResult result = RunLoad();
  EXPECT_NEAR(static_cast<double>(result.late), 10'000 - 600, 70);
  EXPECT_EQ(result.latency.count(), 10'000U) << "an overload does not look fast";
  EXPECT_GT(result.latency.Percentile(50), 400'000U);
}

TEST_F(LoadTest, AReadMustGetItsOwnValueOrNone) {
  options_.op = LoadOp::kGet;
  answer_ = [](const Client::Operation& get) {
    return ReplyWith(get.key.back() == '7' ? Outcome::kOk : Outcome::kNotFound, "of another key");
  };
  const LoadResult result = RunLoad();
  EXPECT_GT(result.errors.at(Code::kIntegrity), 0U);
  EXPECT_EQ(result.errors.size(), 1U);
  EXPECT_GT(result.not_found, 0U);
  EXPECT_EQ(result.not_found, result.operations);
}

TEST_F(LoadTest, AFillPutsEveryKeyOnceAndEnds) {
  options_.op = LoadOp::kFill;
  options_.keys = 500;
  options_.warmup = 0;
  EXPECT_EQ(RunLoad().operations, 500U);
  EXPECT_EQ(operations_.size(), 500U);
}

TEST_F(LoadTest, AStoppedRunReportsEveryPutThatItHasStarted) {
  std::map<Code, std::size_t> outcomes;
  options_.op = LoadOp::kRecord;
  options_.on_write = [&](const Client::Operation& put, Code code, Slot /*slot*/) {
    EXPECT_EQ(put.value.size(), 100U);
    ++outcomes[code];
  };
  options_.should_stop = [this] { return now_ >= 1'500'000; };
  (void)RunLoad();
  EXPECT_EQ(now_, 1'500'000U);
  EXPECT_EQ(outcomes[Code::kUnknownOutcome], 6U);
  EXPECT_EQ(outcomes[Code::kOk], operations_.size() - 6);
}

}  // namespace
}  // namespace cairn::load
