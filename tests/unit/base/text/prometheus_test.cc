#include "base/text/prometheus.h"

#include <gtest/gtest.h>

namespace cairn::text {
namespace {

TEST(ExpositionTest, SamplesOfOneNameShareAHeaderAndCountsHaveNoExponent) {
  PrometheusWriter all;
  all.Add("n", "Help.", kCounter, 0);
  all.Add("n", "Help.", kCounter, 3e9, {{"a", "1"}, {"b", "2"}});
  EXPECT_EQ(all.Take(), "# HELP n Help.\n# TYPE n counter\nn 0\nn{a=\"1\",b=\"2\"} 3000000000\n");
}

TEST(ExpositionTest, BucketsAreCumulativeAndIncludeTheirBounds) {
  Histogram times({16, 500, 100'000}, 1e6);
  for (const std::uint64_t micros : {16, 17, 500, 100'001}) {
    times.Record(micros);
  }
  PrometheusWriter all;
  all.Add("t", "Help.", times);
  EXPECT_EQ(all.Take(), R"(# HELP t Help.
# TYPE t histogram
t_bucket{le="1.6e-05"} 1
t_bucket{le="0.0005"} 3
t_bucket{le="0.1"} 3
t_bucket{le="+Inf"} 4
t_sum 0.100534
t_count 4
)");
}

}  // namespace
}  // namespace cairn::text
