#include "node/observe/etcd_metrics.h"

#include <gtest/gtest.h>

#include "base/common/limits.h"

namespace cairn::node {
namespace {

class EtcdMetricsTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

  EtcdMetricsTest() {
    report_.replica.node = 1;
    report_.links = {{2, api::LinkState::kUp}, {3, api::LinkState::kSilent}};
    report_.disk = {.ledger = 9 * kGiB, .state = kGiB, .total = 10 * kGiB, .live = kGiB};
  }
  /// -1 if there is no such series.
  [[nodiscard]] double Value(const std::string& series) const {
    const std::string text = metrics_.Text();
    const std::size_t at = text.find("\n" + series + " ");
    return at == std::string::npos ? -1 : std::stod(text.substr(at + series.size() + 2));
  }
  double ShareOfQuota(const EtcdMetrics::Extras& beside) {
    metrics_.Set(report_, beside);
    return Value("etcd_mvcc_db_total_size_in_bytes") / Value("etcd_server_quota_backend_bytes");
  }
  double ShareInUse(Revision compacted) {
    metrics_.Set(report_, {.revision = 1000, .compacted = compacted});
    return Value("etcd_mvcc_db_total_size_in_use_in_bytes") /
           Value("etcd_mvcc_db_total_size_in_bytes");
  }

  api::StatusReport report_;
  std::shared_ptr<Metrics> own_ = std::make_shared<Metrics>("/nowhere");
  EtcdMetrics metrics_{own_, [](NodeId node, Slot /*admitted*/) { return 0xab0U + node; }};
};

TEST_F(EtcdMetricsTest, TheQuotaIsReachedWhenTheNodeTakesNoNewBlocks) {
  EXPECT_EQ(ShareOfQuota({.free_bytes = kDiskReserveBytes + 10 * kGiB}), 0.5);
  EXPECT_EQ(ShareOfQuota({.free_bytes = kDiskReserveBytes + kGiB, .extra_reserve = kGiB}), 1);
  EXPECT_EQ(ShareOfQuota({.free_bytes = 0}), 1);
  report_.replica.full = true;
  EXPECT_EQ(ShareOfQuota({.free_bytes = kDiskRoomBytes - 1}), 1);
}

TEST_F(EtcdMetricsTest, OnlyCompactedBlocksThatNobodyPrunesAreNotInUse) {
  EXPECT_EQ(ShareInUse(0), 1);
  EXPECT_EQ(ShareInUse(1000), 0.2) << "the state and a checkpoint stay";
  report_.replica.policy.kind = RetentionPolicy::Kind::kCompacted;
  EXPECT_EQ(ShareInUse(1000), 1);
}

TEST_F(EtcdMetricsTest, AWriteThatWasDecidedIsNoFailedProposal) {
  for (const Code code :
       {Code::kOk, Code::kConditionFailed, Code::kUnavailable, Code::kUnknownOutcome}) {
    own_->RecordRequest(RequestKind::kWrite, code, 1);
    own_->RecordRequest(RequestKind::kRead, code, 1);
  }
  EXPECT_EQ(Value("etcd_server_proposals_failed_total"), 2);
}

TEST_F(EtcdMetricsTest, APeerHasSeriesUnderItsMemberIdUntilItIsRemoved) {
  metrics_.Set(report_, {});
  metrics_.Set(3, {.sent = 10, .received = 20, .unsent = 30});
  EXPECT_EQ(Value(R"(etcd_network_active_peers{Local="ab1",Remote="ab2"})"), 1);
  EXPECT_EQ(Value(R"(etcd_network_active_peers{Local="ab1",Remote="ab3"})"), 0);
  EXPECT_EQ(Value(R"(etcd_network_peer_sent_bytes_total{To="ab3"})"), 10);
  EXPECT_EQ(Value(R"(etcd_network_peer_received_bytes_total{From="ab3"})"), 20);
  EXPECT_EQ(Value(R"(etcd_network_peer_sent_failures_total{To="ab3"})"), 30);
  report_.links.pop_back();
  metrics_.Set(report_, {});
  EXPECT_EQ(metrics_.Text().find("ab3"), std::string::npos);
}

TEST_F(EtcdMetricsTest, OnlyANewEchoOfThisLifeIsARoundTrip) {
  metrics_.Set(report_, {});
  const auto hear = [this](Micros sent, Micros echo, Micros now) {
    paxos::Heartbeat beat;
    beat.sent = sent;
    beat.echo = echo;
    beat.held = 100;
    metrics_.OnHeartbeat(2, beat, 1'000, now);
  };
  hear(1, 0, 2'000);
  hear(2, 999, 2'000);
  hear(3, 2'000, 2'350);
  hear(3, 2'000, 900'000);
  hear(4, 9'000'000, 900'000);
  EXPECT_EQ(Value(R"(etcd_network_peer_round_trip_time_seconds_count{To="ab2"})"), 1);
  EXPECT_DOUBLE_EQ(Value(R"(etcd_network_peer_round_trip_time_seconds_sum{To="ab2"})"), 250e-6);
}

}  // namespace
}  // namespace cairn::node
