#include "cli/common/streams.h"

#include <gtest/gtest.h>

#include <cmath>
#include <cstdlib>
#include <sstream>

#include "base/text/json.h"
#include "tests/unit/base/common/contains.h"

namespace cairn::cli {
namespace {

class TimeoutTest : public ::testing::Test {
 protected:
  TimeoutTest() { ::unsetenv("CAIRN_TIMEOUT"); }
  ~TimeoutTest() override { ::unsetenv("CAIRN_TIMEOUT"); }
  static Result<Micros> Of(std::optional<double> seconds) {
    GlobalOptions global;
    global.timeout = seconds;
    return ResolveTimeout(global);
  }
};

TEST_F(TimeoutTest, TheFlagCountsMoreThanTheVariableAndThatMoreThanFiveSeconds) {
  EXPECT_EQ(Of(std::nullopt).value(), 5 * kSecond);
  ::setenv("CAIRN_TIMEOUT", "", 1);
  EXPECT_EQ(Of(std::nullopt).status().code(), Code::kUsage);
  ::setenv("CAIRN_TIMEOUT", "0.25", 1);
  EXPECT_EQ(Of(std::nullopt).value(), 250'000U);
  ::setenv("CAIRN_TIMEOUT", "1m30s", 1);
  EXPECT_EQ(Of(std::nullopt).value(), 90 * kSecond);
  EXPECT_EQ(Of(2).value(), 2 * kSecond);
}

TEST_F(TimeoutTest, ItIsMoreThanNothingAndADayAtMost) {
  EXPECT_EQ(Of(1e-9).value(), 1U);
  EXPECT_EQ(Of(86'400).value(), 86'400 * kSecond);
  for (const double wrong : {0.0, -1.0, 86'401.0, std::nan("")}) {
    const Status status = Of(wrong).status();
    EXPECT_EQ(status.code(), Code::kUsage) << wrong;
    EXPECT_TRUE(Contains(status, "--timeout is not a valid timeout")) << status.message();
  }
  ::setenv("CAIRN_TIMEOUT", "soon", 1);
  EXPECT_TRUE(Contains(Of(std::nullopt).status(), "CAIRN_TIMEOUT is not a valid timeout"));
  EXPECT_TRUE(Of(1).ok()) << "the flag is there, so nobody reads the variable";
}

TEST(GlobalOptionsTest, EveryVerbHasThem) {
  CLI::App verb;
  GlobalOptions global;
  AddGlobalOptions(&verb, &global);
  verb.parse("--config here.toml --timeout 1.5 --json");
  EXPECT_EQ(global.config, "here.toml");
  EXPECT_EQ(global.timeout, 1.5);
  EXPECT_TRUE(global.json);
}

TEST(RefuseTest, TheReasonIsASentenceOrJsonAndNeverBoth) {
  std::ostringstream out;
  std::ostringstream err;
  const Streams streams{{}, &out, &err, {}};
  EXPECT_EQ(ReportError(streams, false, "put", Status::Usage("the key is empty")), 2);
  EXPECT_EQ(ReportError(streams, false, "", Status::Denied("no")), 7);
  EXPECT_EQ(err.str(), "cairn put: the key is empty\ncairn: no\n");
  EXPECT_EQ(out.str(), "");
  err.str("");
  EXPECT_EQ(ReportError(streams, true, "put", Status::Usage("the key is empty")), 2);
  EXPECT_EQ(err.str(), "");
  const text::Json json = text::Json::parse(out.str());
  EXPECT_EQ(json["op"], "put");
  EXPECT_EQ(json["error"], "usage");
  EXPECT_EQ(json["message"], "the key is empty");
}

// Attack 23: a value could rename the window, or type a command into some terminals.
TEST(StreamsTest, ATerminalGetsNoControlCharactersFromAValue) {
  Streams streams = RealStreams();
  streams.to_terminal = true;
  for (const std::string harmless :
       {"", "plain", "two\nlines\tand a tab", "K\xc3\xa4se \xe2\x82\xac"}) {
    EXPECT_EQ(FormatValueForOutput(streams, harmless), harmless);
  }
  for (const std::string hostile : {"\x1b]0;title\x07", "a\rb", "\x7f", "\xff",
                                    "\xc2\x9b"
                                    "31m"}) {
    const std::string shown = FormatValueForOutput(streams, hostile);
    EXPECT_NE(shown, hostile);
    EXPECT_EQ(shown.front(), '"');
    EXPECT_EQ(shown.find_first_of("\x1b\r\x7f"), std::string::npos);
    EXPECT_EQ(shown.find("\xc2\x9b"), std::string::npos);
  }
  streams.to_terminal = false;
  EXPECT_EQ(FormatValueForOutput(streams, "\x1b[2J"), "\x1b[2J");
}

}  // namespace
}  // namespace cairn::cli
