// The work of each read, in steps of RocksDB's iterators: it grows with the keys, and no part takes much.
// With CAIRN_SCALE_KEYS=1000000, the test prints work and time for so many keys, with the limits of a node.

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>

#include "core/chain/block_format.h"
#include "core/kv/history.h"
#include "core/kv/range.h"
#include "rocksdb/perf_context.h"
#include "storage/state/state.h"
#include "tests/unit/storage/await_rocksdb.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::storage {
namespace {

using Clock = std::chrono::steady_clock;
using api::View;

struct Cost {
  std::uint64_t count = 0;
  std::uint64_t parts = 0;
  std::uint64_t steps = 0;
  std::uint64_t most_steps = 0;  // of a part
  Clock::duration time{};
  Clock::duration longest{};
};

std::uint64_t Steps() {
  const rocksdb::PerfContext& counters = *rocksdb::get_perf_context();
  return counters.internal_key_skipped_count + counters.internal_delete_skipped_count +
         counters.internal_merge_count;
}

/// A store whose keys are put, and then all deleted.
class EmptiedStore {
 public:
  EmptiedStore(std::uint64_t keys, const kv::PartLimits& limits) : keys_(keys), limits_(limits) {}

  std::map<std::string, Cost> Measure() {
    std::map<std::string, Cost> costs;
    Write(Op::kPut);
    const Revision full = machine_.revision();
    for (const std::string state : {"put", "deleted"}) {
      costs[state + ": range"] = Read({});
      costs[state + ": count"] = Read({.count_only = true});
      costs[state + ": first key"] = Read({.limit = 1});
      costs[state + ": past range"] = Read({.view = View::kAt, .revision = full});
      costs[state + ": past keys"] = Read({.keys_only = true, .view = View::kAt, .revision = full});
      costs[state + ": past count"] =
          Read({.count_only = true, .view = View::kAt, .revision = full});
      costs[state + ": count before all"] =
          Read({.count_only = true, .view = View::kAt, .revision = 1});
      costs[state + ": history"] = Read({.from = Key(0), .view = View::kVersions});
      costs[state + ": changes"] = Read({.view = View::kChanges, .revision = 1});
      if (state == "put") {
        Write(Op::kDel);
      }
    }
    return costs;
  }

 private:
  static std::string Key(std::uint64_t number) { return std::to_string(100'000'000 + number); }

  void Write(Op op) {
    for (std::uint64_t key = 0; key < keys_;) {
      std::vector<Request> requests;
      for (; key < keys_ && requests.size() < 1'000; ++key) {
        ++sequence_;
        requests.push_back(
            {1, sequence_, sequence_, 0, op, Key(key), op == Op::kPut ? "value" : ""});
      }
      chain_.push_back(chain::Seal(machine_.applied() + 1, machine_.applied_hash(), 1, requests));
      machine_.Apply(*chain_.back());
      index_.Add(*chain_.back(), machine_);
    }
    ASSERT_TRUE(state_->Flush().ok() && versions_->Flush().ok());
    AwaitRocksDb();
  }

  Cost Read(api::RangeCall call) {
    Cost cost;
    for (bool more = true; more; ++cost.parts) {
      const std::uint64_t steps = Steps();
      const Clock::time_point began = Clock::now();
      const api::RangePart part = call.view == View::kPresent
                                      ? kv::ReadRange(machine_, call, limits_)
                                      : history_.Read(call, limits_).value();
      cost.longest = std::max(cost.longest, Clock::now() - began);
      cost.time += Clock::now() - began;
      cost.most_steps = std::max(cost.most_steps, Steps() - steps);
      cost.steps += Steps() - steps;
      cost.count += part.count;
      const bool is_change = call.view == View::kChanges;
      more = is_change ? part.revision < machine_.revision() : !part.next.empty();
      call.from = part.next;
      call.revision = is_change ? part.revision : call.revision;
    }
    return cost;
  }

  const std::uint64_t keys_;
  const kv::PartLimits limits_;
  const TempDirectory dir_;
  const std::unique_ptr<State> state_ = State::Open(dir_.path(), {}).value();
  const std::unique_ptr<State> versions_ =
      State::Open(dir_.path(), {.is_scanned = true, .name = "versions"}).value();
  kv::StateMachine machine_{state_.get(), 10};
  kv::VersionIndex index_{versions_.get()};
  std::vector<BlockPtr> chain_;
  kv::History history_{&machine_, &index_, [this](Slot slot) { return chain_.at(slot - 1); }};
  Sequence sequence_ = 0;
};

TEST(StateScaleTest, TheWorkOfAReadGrowsWithItsKeysAndNoPartIsLong) {
  const kv::PartLimits limits{.entries = 50, .tombstones = 200, .versions = 100};
  const auto few = EmptiedStore(1'000, limits).Measure();
  const auto many = EmptiedStore(8'000, limits).Measure();
  for (const auto& [read, cost] : many) {
    EXPECT_LE(cost.steps, 9 * few.at(read).steps) << read;
    EXPECT_LE(cost.most_steps, 2 * limits.tombstones) << read;
  }
  EXPECT_EQ(many.at("deleted: past count").count, 8'000U);
  EXPECT_EQ(many.at("deleted: past range").count, 8'000U);
  EXPECT_EQ(many.at("deleted: count").count, 0U);
  EXPECT_GT(many.at("deleted: range").steps, 8'000U) << "the first read steps over them";
  EXPECT_LT(many.at("deleted: count").steps, limits.tombstones);

  if (const char* keys = std::getenv("CAIRN_SCALE_KEYS")) {
    const auto ms = [](Clock::duration time) { return time / std::chrono::milliseconds(1); };
    for (const auto& [read, cost] : EmptiedStore(std::strtoull(keys, nullptr, 10), {}).Measure()) {
      std::cout << read << ": " << cost.count << " entries, " << cost.parts << " parts, "
                << cost.steps << " steps, " << ms(cost.time) << " ms; the largest part "
                << cost.most_steps << " steps, the longest " << ms(cost.longest) << " ms\n";
    }
  }
}

}  // namespace
}  // namespace cairn::storage
