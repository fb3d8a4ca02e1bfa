#include "net/grpc/framing.h"

#include <gtest/gtest.h>

namespace cairn::net::grpc {
namespace {

TEST(GrpcReaderTest, FindsMessagesWhereverTheBytesAreCut) {
  const std::string bytes = Frame("one") + Frame("") + Frame(std::string(300, 'x')) + Frame("z");
  for (std::size_t cut = 0; cut <= bytes.size(); ++cut) {
    Reader reader(300);
    std::string found;
    for (const std::string& part : {bytes.substr(0, cut), bytes.substr(cut)}) {
      reader.Add(part);
      std::string message;
      while (reader.Next(&message) == Reader::ReadResult::kMessage) {
        found += message + ";";
      }
    }
    EXPECT_EQ(found, "one;;" + std::string(300, 'x') + ";z;") << cut;
    EXPECT_EQ(reader.buffered(), 0U);
  }
}

TEST(GrpcReaderTest, RefusesAMessageByItsLength) {
  Reader reader(1000);
  reader.Add(std::string("\0\xff\xff\xff\xff", 5));
  std::string message;
  EXPECT_EQ(reader.Next(&message), Reader::ReadResult::kTooLarge);
}

TEST(GrpcTimeoutTest, HasEightDigitsAtMostAndAUnit) {
  EXPECT_EQ(ParseTimeout("1n"), 1U);
  EXPECT_EQ(ParseTimeout("7u"), 7U);
  EXPECT_EQ(ParseTimeout("200m"), 200'000U);
  EXPECT_EQ(ParseTimeout("0S"), 0U);
  EXPECT_EQ(ParseTimeout("2M"), 120 * kSecond);
  EXPECT_EQ(ParseTimeout("99999999H"), kSecond * 3600 * 99'999'999);
  for (const char* const value : {"", "S", "5", "5s", "-5S", "+5S", " 5S", "5.0S", "100000000n"}) {
    EXPECT_EQ(ParseTimeout(value), std::nullopt) << value;
  }
}

}  // namespace
}  // namespace cairn::net::grpc
