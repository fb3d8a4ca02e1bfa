// The known bytes and digests come from a second program, written from the description of the format.
// They must never change: chains record such digests.

#include "core/checkpoint/file_writer.h"

#include <gtest/gtest.h>

#include <string>

#include "core/chain/sha256.h"
#include "tests/unit/core/checkpoint/checkpoint_stage.h"

namespace cairn::checkpoint {
namespace {

std::string HexDigits(std::string_view bytes) {
  std::string digits;
  for (const char byte : bytes) {
    digits += "0123456789abcdef"[static_cast<std::uint8_t>(byte) / 16];
    digits += "0123456789abcdef"[static_cast<std::uint8_t>(byte) % 16];
  }
  return digits;
}

TEST(FileWriterTest, WritesKnownBytes) {
  std::string file;
  FileWriter writer(2, 7, AppendTo(&file));
  ASSERT_TRUE(writer.Add({"a", "head"}).ok());
  ASSERT_TRUE(writer.Add({"kx", "\x01\x02", "value"}).ok());
  const IndexPtr index = writer.Finish().value();
  EXPECT_EQ(HexDigits(file),
            "636169726e636b7001"
            "010000006104000000686561640000000000"
            "020000006b780200000001020500000076616c756500"
            "02000000070000000000000001000000"
            "01000000611c372a1944f7605a4c7c8cf9ac5a03f7ec190989dc40f7c0d98a4cac0dbf1ae1"
            "28000000"
            "3100000000000000");
  EXPECT_EQ(index->digest().Hex(),
            "611a184e7b76e4691a2c23a730adc534c27f93fae0d22f82d9e0d568002e7fa6");
  EXPECT_EQ(index->file_bytes(), file.size());
}

TEST(FileWriterTest, EndsAPartWithTheRowThatFillsItAndHandsItOnAtOnce) {
  std::string file;
  FileWriter writer(2, 7, AppendTo(&file));
  for (std::size_t i = 0; i < 200; ++i) {  // Each row has 1 KiB.
    const std::string value(1016, static_cast<char>('a' + i % 26));
    ASSERT_TRUE(writer.Add({"k" + std::to_string(1000 + i), "hed", value}).ok());
    ASSERT_EQ(file.size() / (64 * (1024 + 13)), (i + 1) / 64);
  }
  const IndexPtr index = writer.Finish().value();
  ASSERT_EQ(index->part_count(), 4U);
  EXPECT_EQ(index->FirstKey(1), "k1064");
  EXPECT_EQ(chain::Sha256(file).Hex(),
            "954c7a8595fc86fa399404c0ee3dbc94faff53e774d0f5df9c7bf1965e73c2ae");
  EXPECT_EQ(index->digest().Hex(),
            "61b6babb896eba67ec076a8b9cab47b10bf71ccc618d36c986738fa182f3e498");
}

TEST(FileWriterTest, NoEmptyPartFollowsAFullOne) {
  std::string file;
  FileWriter writer(2, 7, AppendTo(&file));
  ASSERT_TRUE(writer.Add({"a", std::string(kFullPartBytes, 'x')}).ok());
  EXPECT_EQ(writer.Finish().value()->part_count(), 1U);
}

TEST(FileWriterTest, RefusesWhatNoReaderWouldTake) {
  const std::string large(kMaxRowBytes, 'x');
  std::string file;
  for (const Row& row : {Row{"a"}, Row{"b"}, Row{""}, Row{"c", large}}) {
    FileWriter writer(2, 7, AppendTo(&file));
    ASSERT_TRUE(writer.Add({"b"}).ok());
    EXPECT_EQ(writer.Add(row).code(), Code::kOther);
    EXPECT_FALSE(writer.Add({"z"}).ok());
    EXPECT_FALSE(writer.Finish().ok());
  }
  EXPECT_EQ(FileWriter(2, 7, AppendTo(&file)).Finish().status().code(), Code::kOther);
  EXPECT_EQ(file, "");
}

TEST(FileWriterTest, EndsWithTheFirstErrorOfItsSink) {
  for (int failing = 1; failing <= 5; ++failing) {  // start, two parts, index, end
    int calls = 0;
    FileWriter writer(2, 7, [&](std::string_view) {
      return ++calls == failing ? Status::Full("no room") : Status::Ok();
    });
    (void)writer.Add({"a", std::string(kFullPartBytes, 'x')});
    (void)writer.Add({"b"});
    EXPECT_EQ(writer.Finish().status().code(), Code::kFull);
    EXPECT_EQ(calls, failing);
  }
}

}  // namespace
}  // namespace cairn::checkpoint
