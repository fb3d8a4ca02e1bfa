#include "client/link/outcome.h"

#include <gtest/gtest.h>

namespace cairn::client {
namespace {

api::Answer With(Code code, Slot slot = 0) { return {code, "", slot, "", 0}; }

/// The tracker of a request that was sent twice.
api::Transmissions SentTwice(bool write) {
  api::Transmissions tracker(write);
  tracker.RecordSent();
  tracker.RecordSent();
  return tracker;
}

TEST(OutcomeTrackerTest, AReplyOfSomebodyElseIsNone) {
  const config::NodeAddress asked{.id = 1, .host = "127.0.0.1", .client_port = 5001};
  ClusterView view;
  api::ClientReply reply{7, With(Code::kOk, 5), 1, {}};
  EXPECT_TRUE(CheckSender(asked, view, reply).ok());
  reply.node = 2;
  EXPECT_EQ(CheckSender(asked, view, reply).code(), Code::kUsage);
  reply.node = 1;
  reply.formed.emplace().bytes[0] = 1;
  EXPECT_TRUE(CheckSender(asked, view, reply).ok()) << "nothing is known yet";
  view.formed.emplace().bytes[0] = 2;
  EXPECT_EQ(CheckSender(asked, view, reply).code(), Code::kIntegrity);
  reply.id = 0;  // also the id of a load generator's Hello, which the node refuses
  reply.body = With(Code::kUsage);
  EXPECT_EQ(CheckSender(asked, view, reply).code(), Code::kIntegrity);
  reply.id = 7;
  reply.formed.reset();
  EXPECT_TRUE(CheckSender(asked, view, reply).ok()) << "it has not learned of block 1 yet";
  reply = {0, api::Answer{Code::kUsage, "of another version", 0, "", 0}, 0, {}};
  EXPECT_EQ(CheckSender(asked, view, reply).message(), "of another version");
}

TEST(OutcomeTrackerTest, AChangedFileLeadsToItsOldClusterOrToOneOfItsNewNodes) {
  const config::NodeAddress asked{.id = 1, .host = "127.0.0.1", .client_port = 5001};
  ClusterView view;
  view.earlier = EarlierCluster{.formed = {{1}}, .pin_path = "/kept", .new_genesis = {{7}}};
  api::ClientReply reply{7, With(Code::kOk, 5), 1, Hash{{1}}};
  EXPECT_TRUE(CheckSender(asked, view, reply).ok());
  reply.formed = Hash{{2}};
  EXPECT_EQ(CheckSender(asked, view, reply).code(), Code::kIntegrity);
  EXPECT_TRUE(CheckSender(asked, view, reply).message().ends_with("remove /kept"));
  reply.genesis = Hash{{7}};
  EXPECT_TRUE(CheckSender(asked, view, reply).ok());
}

TEST(OutcomeTrackerTest, WhatWasNeverSentIsInNoDoubt) {
  const api::Transmissions tracker(true);
  EXPECT_FALSE(tracker.IsInDoubt());
  EXPECT_FALSE(tracker.IsCertainlyRefused());
  EXPECT_EQ(TimeoutResult(tracker, true, "put", "no time").message,
            "put was not applied: no time; `cairn status` shows the nodes");
}

TEST(OutcomeTrackerTest, AReadIsInNoDoubtEver) {
  api::Transmissions tracker = SentTwice(false);
  EXPECT_FALSE(tracker.RecordAnswer(With(Code::kUnknownOutcome)));
  EXPECT_FALSE(tracker.IsInDoubt());
  EXPECT_EQ(TimeoutResult(tracker, false, "get", "no time").message,
            "get failed: no time; `cairn status` shows the nodes");
}

TEST(OutcomeTrackerTest, AnotherNodeIsNotWelcome) {
  const config::NodeAddress asked{.id = 1, .host = "127.0.0.1", .client_port = 5001};
  api::Welcome welcome{.node = 1, .cluster_name = "test", .cluster = {}};
  EXPECT_TRUE(CheckWelcome(asked, welcome).ok());
  welcome.node = 2;
  EXPECT_EQ(CheckWelcome(asked, welcome).code(), Code::kUsage);
}

TEST(OutcomeTrackerTest, AnEmptyAnswerIsNoConsent) {
  EXPECT_EQ(RefusalStatus(With(Code::kOk)).code(), Code::kOther);
  EXPECT_EQ(RefusalStatus(With(Code::kFull)).code(), Code::kFull);
}

}  // namespace
}  // namespace cairn::client
