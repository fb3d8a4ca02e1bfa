#include "node/observe/metrics.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <sstream>

namespace cairn::node {
namespace {

std::string Line(const std::string& text, const std::string& begin) {
  const std::size_t at = text.find("\n" + begin);
  return at == std::string::npos ? "" : text.substr(at + 1, text.find('\n', at + 1) - at - 1);
}

TEST(MetricsTest, EveryFamilyIsExplainedOnceAndNoSampleComesTwice) {
  Metrics metrics("/nowhere");
  metrics.Set(2, {.up = true, .behind = 3, .round_trip = 250});
  metrics.RecordRequest(RequestKind::kWrite, Code::kFull, 5);
  std::map<std::string, std::string> types;
  std::set<std::string> samples;
  std::istringstream lines(metrics.Text());
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string mark;
    std::string kind;
    std::string name;
    words >> mark >> kind >> name;
    if (mark != "#") {
      EXPECT_TRUE(samples.insert(mark).second) << line;
      continue;
    }
    std::string rest;
    std::getline(words >> std::ws, rest);
    EXPECT_FALSE(rest.empty()) << line;
    if (kind == "TYPE") {
      EXPECT_TRUE(types.emplace(name, rest).second) << line;
      EXPECT_EQ(rest == "counter", name.ends_with("_total")) << line;
    }
  }
  EXPECT_GT(types.size(), 30U);
}

TEST(MetricsTest, CountsRequestsByResultAndTime) {
  Metrics metrics("/nowhere");
  metrics.RecordRequest(RequestKind::kWrite, Code::kOk, 16);
  metrics.RecordRequest(RequestKind::kWrite, Code::kOk, 17);
  metrics.RecordRequest(RequestKind::kWrite, Code::kUnavailable, 60'000'000);
  const std::string text = metrics.Text();
  EXPECT_EQ(Line(text, R"(cairn_requests_total{operation="write",result="ok"})"),
            R"(cairn_requests_total{operation="write",result="ok"} 2)");
  EXPECT_EQ(Line(text, R"(cairn_request_seconds_bucket{operation="write",le="1.6e-05"})"),
            R"(cairn_request_seconds_bucket{operation="write",le="1.6e-05"} 1)");
  EXPECT_EQ(Line(text, R"(cairn_request_seconds_bucket{operation="write",le="3.2e-05"})"),
            R"(cairn_request_seconds_bucket{operation="write",le="3.2e-05"} 2)");
  EXPECT_EQ(Line(text, R"(cairn_request_seconds_bucket{operation="write",le="+Inf"})"),
            R"(cairn_request_seconds_bucket{operation="write",le="+Inf"} 3)");
}

}  // namespace
}  // namespace cairn::node
