#include <gtest/gtest.h>

#include "base/text/json.h"
#include "unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

class WatchVerbTest : public CommandFixture {
 protected:
  /// The key has changes at the revisions 3 to 5, and its value at revision 3 can't be read.
  static api::ReplyBody AnswerWithFault(const api::RangeCall& call) {
    const auto entry = [](Revision at) {
      return api::Entry{"k", "v" + std::to_string(at), at, at, 2, at - 1};
    };
    const bool is_watch = call.view == api::View::kChanges;
    if (call.revision == 5) {
      return client::FakeCluster::Failed(Code::kCompacted, "the end");
    }
    if (call.revision == 3 && (!is_watch || call.with_previous)) {
      return client::FakeCluster::Failed(Code::kOther, "block 3 can't be read");
    }
    api::RangePart part;
    part.revision = call.revision + (is_watch ? 1 : 0);
    part.entries = {entry(part.revision)};
    if (call.with_previous) {
      part.previous = {entry(call.revision)};
    }
    return part;
  }
};

TEST_F(WatchVerbTest, APreviousValueThatCanNotBeReadIsLeftOut) {
  fake_.SetAnswers(
      [](const api::CallBody& body) { return AnswerWithFault(std::get<api::RangeCall>(body)); });
  EXPECT_EQ(Run({"watch", "k", "--from", "3", "--prev", "--config", File()}), 3) << err_;
  std::vector<std::string> seen;
  std::istringstream lines(out_);
  for (std::string line; std::getline(lines, line);) {
    const text::Json json = text::Json::parse(line);
    seen.push_back(
        json["value"].get<std::string>() + " after " +
        (json.contains("previous") ? json["previous"]["value"].get<std::string>() : "?"));
  }
  EXPECT_EQ(seen, (std::vector<std::string>{"v3 after v2", "v4 after ?", "v5 after v4"}));
  EXPECT_NE(err_.find("before revision 4 can't be read, and is left out"), std::string::npos)
      << err_;
}

TEST_F(WatchVerbTest, ChangesThatCanNotBeReadEndTheWatch) {
  fake_.SetAnswers(
      [](const api::CallBody&) { return client::FakeCluster::Failed(Code::kOther, "no block"); });
  EXPECT_EQ(Run({"watch", "k", "--from", "3", "--prev", "--config", File()}), 1) << err_;
  EXPECT_EQ(out_, "");
}

}  // namespace
}  // namespace cairn::cli
