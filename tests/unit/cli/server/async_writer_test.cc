#include "cli/server/async_writer.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>

namespace cairn::cli {
namespace {

TEST(PatientWriterTest, WhatIsAwaitedIsWrittenWhenWriteReturns) {
  auto* const writer = new AsyncWriter;  // which can't be ended
  std::string written;
  writer->Write([&](std::uint64_t) { written += "a"; }, false);
  writer->Write([&](std::uint64_t) { written += "b"; }, true);
  EXPECT_EQ(written, "ab");
}

TEST(PatientWriterTest, AReaderWhoStandsStillStopsNobodyAndLearnsHowMuchIsLost) {
  auto* const writer = new AsyncWriter;
  std::promise<void> reads;
  std::shared_future<void> reading = reads.get_future().share();
  writer->Write([reading](std::uint64_t) { reading.wait(); }, true);
  const std::uint64_t given = 20'000;
  for (std::uint64_t i = 0; i < given; ++i) {  // half an hour, if each were awaited
    writer->Write([](std::uint64_t) {}, true);
  }
  reads.set_value();
  static std::atomic<std::uint64_t> told = 0;
  while (told == 0) {
    writer->Write([](std::uint64_t lost) { told += lost; }, true);
  }
  EXPECT_GT(told, given / 4);
}

}  // namespace
}  // namespace cairn::cli
