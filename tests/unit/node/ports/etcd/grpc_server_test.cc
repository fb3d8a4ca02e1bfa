#include "node/ports/etcd/grpc_server.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/unit/net/grpc/grpc_client.h"
#include "tests/unit/node/ports/etcd/open_door.h"

namespace cairn::ports::etcd {
namespace {

using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;
using net::grpc::Frame;
using Client = net::grpc::testing::GrpcClient;

/// A range that begins here has one part after the other, for ever.
constexpr char kEndless[] = "endless";

class RemoteApiTest : public ::testing::Test {
 protected:
  /// Sends the one request of a call.
  std::int32_t Start(const std::string& rpc, const google::protobuf::Message& request,
                     const Client::Headers& headers = {}) {
    const std::int32_t stream = client_.Begin("/etcdserverpb." + rpc, headers);
    client_.Send(stream, Frame(request.SerializeAsString()));
    client_.EndRequest(stream);
    return stream;
  }
  const Client::Reply& End(std::int32_t stream) {
    return client_.Await(stream, [](const Client::Reply& reply) { return !reply.code.empty(); });
  }
  template <typename Response>
  Response Finish(std::int32_t stream) {
    const Client::Reply& reply = End(stream);
    EXPECT_EQ(reply.code, "0") << reply.text;
    Response response;
    EXPECT_TRUE(response.ParseFromString(reply.messages.at(0)));
    return response;
  }
  /// Puts so many values of 1 MB, and returns their range.
  etcdserverpb::RangeRequest PutLarge(int count) {
    for (int i = 0; i < count; ++i) {
      door_.Put("large/" + std::to_string(100 + i), std::string(1'000'000, 'x'));
    }
    etcdserverpb::RangeRequest range;
    range.set_key("large/");
    range.set_range_end("large0");
    return range;
  }
  /// Reads a RangeStream as Kubernetes does, which stops as soon as it has the keys that it expects.
  void ExpectTheLastKeysToCompleteTheRange(const etcdserverpb::RangeRequest& range) {
    SCOPED_TRACE(range.ShortDebugString().substr(0, 200));
    const auto whole = Finish<etcdserverpb::RangeResponse>(Start("KV/Range", range));
    const Client::Reply reply = End(Start("KV/RangeStream", range));
    ASSERT_EQ(reply.code, "0") << reply.text;
    etcdserverpb::RangeStreamResponse sum;
    std::size_t read = 0;
    while (read == 0 || sum.range_response().kvs_size() < whole.kvs_size()) {
      ASSERT_TRUE(sum.MergeFromString(reply.messages.at(read++)));
    }
    EXPECT_EQ(read, reply.messages.size());
    EXPECT_TRUE(sum.range_response().SerializeAsString() == whole.SerializeAsString());
  }
  /// Lets the node refuse a put for want of a leader, ends the call by `end`, and gives the node a leader.
  void AbandonPut(const Client::Headers& headers, const std::function<void(std::int32_t)>& end) {
    door_.Intercept([this](const InboundCall& call) {
      return std::holds_alternative<api::Write>(call.body) ? (++calls_, testing::NoLeader())
                                                           : std::nullopt;
    });
    etcdserverpb::PutRequest request;
    request.set_key("abandoned");
    end(Start("KV/Put", request, headers));
    client_.Ping();
    // While a later put is refused several times, the first one would be sent again, too.
    const int calls = calls_;
    request.set_key("later");
    const std::int32_t later = Start("KV/Put", request);
    while (calls_ < calls + 4) {
      client_.Ping();
    }
    door_.Intercept(nullptr);
    EXPECT_EQ(Finish<etcdserverpb::PutResponse>(later).header().revision(), 2);
    etcdserverpb::RangeRequest range;
    range.set_key("abandoned");
    EXPECT_EQ(Finish<etcdserverpb::RangeResponse>(Start("KV/Range", range)).count(), 0);
  }

  std::string Put(const std::string& key, const std::string& value) {
    etcdserverpb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    return client_.Call("/etcdserverpb.KV/Put", request.SerializeAsString()).code;
  }
  void Send(std::int32_t stream, const WatchRequest& request) {
    client_.Send(stream, Frame(request.SerializeAsString()));
  }
  void Watch(std::int32_t stream, const std::string& key, std::int64_t start = 0,
             std::int64_t id = 0) {
    WatchRequest request;
    request.mutable_create_request()->set_key(key);
    request.mutable_create_request()->set_start_revision(start);
    request.mutable_create_request()->set_watch_id(id);
    Send(stream, request);
  }
  /// The message with this place in the stream, once it is there.
  WatchResponse At(std::int32_t stream, std::size_t place) {
    WatchResponse message;
    const auto is_there = [&](const Client::Reply& reply) { return reply.messages.size() > place; };
    EXPECT_TRUE(message.ParseFromString(client_.Await(stream, is_there).messages.at(place)));
    return message;
  }

  std::atomic<int> calls_ = 0;  // that a test counts
  testing::OpenDoor door_;
  Client client_{door_.port()};
};

TEST_F(RemoteApiTest, RefusalsHaveTheCodesAndTextsThatClientsCompare) {
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(7);
  const Client::Reply reply =
      client_.Call("/etcdserverpb.Lease/LeaseRevoke", request.SerializeAsString());
  EXPECT_EQ(reply.code, "5");
  EXPECT_EQ(reply.text, "etcdserver: requested lease not found");
  EXPECT_EQ(client_.Call("/etcdserverpb.Lease/LeaseRevoke", "\xff").code, "3");
  EXPECT_EQ(client_.Call("/etcdserverpb.Maintenance/Downgrade", "").code, "12");
  EXPECT_EQ(client_.Call("/v3lockpb.Lock/Other", "").code, "12");
  EXPECT_EQ(client_.Call("/etcdserverpb.Auth/Authenticate", "").code, "9");
}

TEST_F(RemoteApiTest, ThePartsOfARangeStreamAddUpToTheRange) {
  etcdserverpb::RangeRequest range = PutLarge(6);
  for (const auto& [limit, revision] : {std::pair(0, 0), std::pair(4, 0), std::pair(0, 5)}) {
    range.set_limit(limit);
    range.set_revision(revision);
    const std::vector<std::string> parts = End(Start("KV/RangeStream", range)).messages;
    EXPECT_GT(parts.size(), 2U);
    etcdserverpb::RangeStreamResponse sum;
    for (const std::string& part : parts) {
      EXPECT_FALSE(sum.range_response().has_header()) << "only the last part has it";
      ASSERT_TRUE(sum.MergeFromString(part));
    }
    EXPECT_TRUE(sum.range_response().SerializeAsString() ==
                Finish<etcdserverpb::RangeResponse>(Start("KV/Range", range)).SerializeAsString());
  }
  range.set_revision(99);
  EXPECT_EQ(End(Start("KV/RangeStream", range)).code, "11");
  range.set_sort_order(etcdserverpb::RangeRequest::DESCEND);
  EXPECT_EQ(End(Start("KV/RangeStream", range)).code, "12");
}

TEST_F(RemoteApiTest, HeaderMoreAndCountOfARangeStreamComeWithItsLastKeys) {
  etcdserverpb::RangeRequest range = PutLarge(6);
  for (const bool keys_only : {false, true}) {
    for (const int revision : {0, 1, 5}) {
      for (const int limit : {0, 1, 2, 5, 6, 7}) {
        range.set_keys_only(keys_only);
        range.set_revision(revision);
        range.set_limit(limit);
        ExpectTheLastKeysToCompleteTheRange(range);
      }
    }
  }
}

TEST_F(RemoteApiTest, ARangeStreamEndsWithKeysThoughTheNodesLastPartIsEmpty) {
  door_.Intercept([](const InboundCall& call) -> std::optional<api::ReplyBody> {
    const auto* const range = std::get_if<api::RangeCall>(&call.body);
    if (range == nullptr || range->from != "a") {
      return std::nullopt;
    }
    return api::RangePart{.entries = {{.key = "a1", .value = {}}, {.key = "a2", .value = {}}},
                          .next = "a3",
                          .revision = 1};
  });
  etcdserverpb::RangeRequest range;
  range.set_key("a");
  range.set_range_end("b");
  ExpectTheLastKeysToCompleteTheRange(range);
}

TEST_F(RemoteApiTest, ARangeStreamWithASortTargetAndNoOrderIsSortedLikeARange) {
  etcdserverpb::RangeRequest range = PutLarge(6);
  door_.Put("large/100", "newest");
  range.set_sort_target(etcdserverpb::RangeRequest::MOD);
  for (const int limit : {0, 2}) {
    range.set_limit(limit);
    ExpectTheLastKeysToCompleteTheRange(range);
  }
  range.set_sort_order(etcdserverpb::RangeRequest::ASCEND);
  EXPECT_EQ(End(Start("KV/RangeStream", range)).code, "12") << "as in etcd";
}

TEST_F(RemoteApiTest, ARangeStreamWaitsForItsReaderAndKeepsItsRevision) {
  const etcdserverpb::RangeRequest range = PutLarge(12);
  door_.Intercept([this](const InboundCall& call) -> std::optional<api::ReplyBody> {
    calls_ += std::holds_alternative<api::RangeCall>(call.body) ? 1 : 0;
    return std::nullopt;
  });
  const std::int32_t stream = Start("KV/RangeStream", range);
  client_.Pause(stream);
  while (calls_ == 0) {
    client_.Ping();
  }
  for (int i = 0; i < 20; ++i) {
    ASSERT_EQ(Put("large/later", "value"), "0");
  }
  const int calls = calls_;
  client_.Resume(stream);
  etcdserverpb::RangeStreamResponse last;
  ASSERT_TRUE(last.ParseFromString(End(stream).messages.back()));
  EXPECT_LT(calls, calls_);
  EXPECT_EQ(last.range_response().count(), 12);
  EXPECT_EQ(last.range_response().header().revision(), 13);
}

TEST_F(RemoteApiTest, ALongReadEndsWhenItsClientHasGone) {
  etcdserverpb::RangeRequest request;
  request.set_key(kEndless);
  request.set_range_end("f");
  door_.Intercept([this](const InboundCall& call) -> std::optional<api::ReplyBody> {
    if (!std::holds_alternative<api::RangeCall>(call.body)) {
      return std::nullopt;
    }
    return api::RangePart{.next = kEndless + std::to_string(1'000'000 + ++calls_), .revision = 1};
  });
  const std::int32_t stream = Start("KV/Range", request);
  while (calls_ < 10) {
    client_.Ping();
  }
  client_.Reset(stream);
  client_.Ping();
  const int calls = calls_;
  for (int i = 0; i < 20; ++i) {
    ASSERT_EQ(Put("key", "value"), "0");
  }
  EXPECT_LE(calls_, calls + 2);
}

TEST_F(RemoteApiTest, ACancelledWriteIsNotSentAgain) {
  AbandonPut({}, [this](std::int32_t stream) {
    while (calls_ == 0) {
      client_.Ping();
    }
    client_.Reset(stream);
  });
}

TEST_F(RemoteApiTest, AWriteIsNotSentAgainAfterItsDeadline) {
  AbandonPut({{"grpc-timeout", "100m"}},
             [this](std::int32_t stream) { EXPECT_EQ(End(stream).code, "4"); });
}

TEST_F(RemoteApiTest, AWriteWaitsUntilThisNodeHasAppliedIt) {
  door_.Intercept([this](const InboundCall& call) {
    calls_ += std::holds_alternative<api::Write>(call.body) && call.awaits_apply ? 1 : 0;
    return std::nullopt;
  });
  EXPECT_EQ(Put("a", "1"), "0");
  EXPECT_EQ(calls_, 1);
}

TEST_F(RemoteApiTest, WritesThatReturnEntriesWaitForRoomAndCanBeCancelledMeanwhile) {
  std::set<Sequence> sent;
  door_.Intercept([&](const InboundCall& call) -> std::optional<api::ReplyBody> {
    const auto* const write = std::get_if<api::Write>(&call.body);
    if (write == nullptr) {
      return std::nullopt;
    }
    calls_ += sent.insert(write->request.sequence).second ? 1 : 0;
    return testing::NoLeader();
  });
  etcdserverpb::PutRequest request;
  request.set_key("a");
  request.set_prev_kv(true);
  std::vector<std::int32_t> streams(80);
  std::ranges::generate(streams, [&] { return Start("KV/Put", request); });
  while (calls_ < 48) {
    client_.Ping();
  }
  client_.Reset(streams.back());
  streams.pop_back();
  client_.Ping();
  EXPECT_EQ(calls_, 48);  // three quarters of all
  door_.Intercept(nullptr);
  for (const std::int32_t stream : streams) {
    EXPECT_EQ(End(stream).code, "0");
  }
  EXPECT_EQ(Finish<etcdserverpb::PutResponse>(Start("KV/Put", request)).prev_kv().version(), 79);
}

TEST_F(RemoteApiTest, LargeSortedRangesTakeTurnsAndALockPassesThem) {
  std::set<std::string> asked;
  door_.Intercept([&](const InboundCall& call) -> std::optional<api::ReplyBody> {
    const auto* const range = std::get_if<api::RangeCall>(&call.body);
    if (range == nullptr || range->from == "lock") {
      return std::nullopt;
    }
    calls_ += asked.insert(range->from).second ? 1 : 0;
    return testing::NoLeader();
  });
  etcdserverpb::RangeRequest request;
  request.set_range_end("z");
  request.set_sort_target(etcdserverpb::RangeRequest::CREATE);
  std::vector<std::int32_t> streams;
  for (int i = 0; i < 20; ++i) {
    request.set_key(std::to_string(i));
    streams.push_back(Start("KV/Range", request));
  }
  while (calls_ < 12) {
    client_.Ping();
  }
  request.set_key("lock");
  request.set_limit(1);
  EXPECT_EQ(End(Start("KV/Range", request)).code, "0");
  EXPECT_EQ(calls_, 12);
  door_.Intercept(nullptr);
  for (const std::int32_t stream : streams) {
    EXPECT_EQ(End(stream).code, "0");
  }
}

TEST_F(RemoteApiTest, APageOfAStrangerIsRefusedAsOverHttp) {
  etcdserverpb::PutRequest request;
  request.set_key("a");
  EXPECT_EQ(End(Start("KV/Put", request, {{"origin", "https://example.org"}})).code, "7");
}

TEST_F(RemoteApiTest, ALargeRangeWaitsForItsReaderAndStaysAtItsRevision) {
  const etcdserverpb::RangeRequest range = PutLarge(36);
  door_.Intercept([this](const InboundCall& call) {
    const auto* const read = std::get_if<api::RangeCall>(&call.body);
    calls_ += read != nullptr && read->from == "large/" ? 1 : 0;
    return std::nullopt;
  });
  const std::int32_t stream = Start("KV/Range", range);
  client_.Pause(stream);
  while (calls_ < 2) {  // The second run has begun.
    client_.Ping();
  }
  EXPECT_EQ(Put("large/135", "changed"), "0");
  EXPECT_EQ(Put("large/136", "added"), "0");
  client_.Resume(stream);
  const auto response = Finish<etcdserverpb::RangeResponse>(stream);
  EXPECT_EQ(response.header().revision(), 37);
  EXPECT_EQ(response.count(), 36);
  ASSERT_EQ(response.kvs_size(), 36);
  EXPECT_EQ(response.kvs(35).value().size(), 1'000'000U);
}

TEST_F(RemoteApiTest, ALargeTransactionIsOneMessageWithTheMessagesWithin) {
  const etcdserverpb::RangeRequest range = PutLarge(6);
  etcdserverpb::TxnRequest request;
  etcdserverpb::TxnRequest* const within = request.add_success()->mutable_request_txn();
  *within->add_success()->mutable_request_range() = range;
  auto* const del = within->add_success()->mutable_request_delete_range();
  del->set_key(range.key());
  del->set_range_end(range.range_end());
  del->set_prev_kv(true);
  request.add_success()->mutable_request_put()->set_key("a");
  const auto response = Finish<etcdserverpb::TxnResponse>(Start("KV/Txn", request));
  EXPECT_EQ(response.header().revision(), 8);
  ASSERT_EQ(response.responses_size(), 2);
  EXPECT_TRUE(response.responses(1).has_response_put());
  const etcdserverpb::TxnResponse& inner = response.responses(0).response_txn();
  ASSERT_EQ(inner.responses_size(), 2);
  EXPECT_EQ(inner.responses(0).response_range().header().revision(), 7);
  EXPECT_EQ(inner.responses(0).response_range().kvs_size(), 6);
  EXPECT_EQ(inner.responses(1).response_delete_range().deleted(), 6);
  EXPECT_EQ(inner.responses(1).response_delete_range().prev_kvs_size(), 6);
}

TEST_F(RemoteApiTest, KeepAlivesAreAnsweredInOrderAndEndWithTheClient) {
  const std::int32_t stream = client_.Begin("/etcdserverpb.Lease/LeaseKeepAlive");
  for (const int id : {5, 6, 7}) {
    etcdserverpb::LeaseKeepAliveRequest request;
    request.set_id(id);
    client_.Send(stream, Frame(request.SerializeAsString()));
  }
  client_.EndRequest(stream);
  const auto is_over = [](const Client::Reply& reply) { return !reply.code.empty(); };
  const Client::Reply reply = client_.Await(stream, is_over);
  ASSERT_EQ(reply.messages.size(), 3U);
  for (std::size_t i = 0; i < 3; ++i) {
    etcdserverpb::LeaseKeepAliveResponse response;
    EXPECT_TRUE(response.ParseFromString(reply.messages[i]));
    EXPECT_EQ(response.id(), static_cast<std::int64_t>(5 + i));
    EXPECT_EQ(response.ttl(), 0);  // there is no such lease, which is no error
  }
}

TEST_F(RemoteApiTest, AStreamHasManyWatchesAndSaysWhoseChangesTheseAre) {
  const std::int32_t stream = client_.Begin("/etcdserverpb.Watch/Watch");
  Watch(stream, "a");
  Watch(stream, "b", 0, 9);
  Watch(stream, "c", 0, 9);
  EXPECT_EQ(At(stream, 0).watch_id(), 0);
  EXPECT_EQ(At(stream, 1).watch_id(), 9);
  EXPECT_TRUE(At(stream, 2).canceled());  // the number is taken
  EXPECT_EQ(At(stream, 2).watch_id(), -1);
  EXPECT_EQ(Put("b", "1"), "0");
  const WatchResponse change = At(stream, 3);
  EXPECT_EQ(change.watch_id(), 9);
  EXPECT_EQ(change.events(0).kv().value(), "1");
  EXPECT_EQ(change.header().revision(), change.events(0).kv().mod_revision());
}

TEST_F(RemoteApiTest, AWatchGoesOnAfterTheClientsHalfAndEndsWhenCanceled) {
  const std::int32_t stream = client_.Begin("/etcdserverpb.Watch/Watch");
  Watch(stream, "a");
  Watch(stream, "b");
  At(stream, 1);
  WatchRequest cancel;
  cancel.mutable_cancel_request()->set_watch_id(0);
  Send(stream, cancel);
  client_.EndRequest(stream);
  EXPECT_TRUE(At(stream, 2).canceled());
  EXPECT_EQ(Put("a", "1"), "0");
  EXPECT_EQ(Put("b", "1"), "0");
  EXPECT_EQ(At(stream, 3).events(0).kv().key(), "b");
}

TEST_F(RemoteApiTest, AWatchOfWhatWasCompactedEndsAndItsStreamGoesOn) {
  for (const char* const value : {"1", "2", "3"}) {
    EXPECT_EQ(Put("a", value), "0");
  }
  etcdserverpb::CompactionRequest request;
  request.set_revision(3);
  EXPECT_EQ(client_.Call("/etcdserverpb.KV/Compact", request.SerializeAsString()).code, "0");
  const std::int32_t stream = client_.Begin("/etcdserverpb.Watch/Watch");
  Watch(stream, "a", 2);
  Watch(stream, "a", 3);
  std::map<std::int64_t, std::vector<WatchResponse>>
      of;  // Only one watch's messages have an order.
  for (std::size_t place = 0; place < 4; ++place) {
    const WatchResponse message = At(stream, place);
    of[message.watch_id()].push_back(message);
  }
  ASSERT_EQ(of[0].size(), 2U);
  ASSERT_EQ(of[1].size(), 2U);
  EXPECT_TRUE(of[0][0].created());
  EXPECT_TRUE(of[0][1].canceled());
  EXPECT_EQ(of[0][1].compact_revision(), 3);
  EXPECT_TRUE(of[1][0].created());
  EXPECT_EQ(of[1][1].events(0).kv().value(), "2");
}

TEST_F(RemoteApiTest, AWatchAtANodeThatDoesNotAnswerEndsSoThatItsClientResumes) {
  door_.Intercept([](const InboundCall& /*call*/) { return testing::NoLeader(); });
  const std::int32_t stream = client_.Begin("/etcdserverpb.Watch/Watch");
  Watch(stream, "a");
  const Client::Reply& reply = End(stream);
  EXPECT_EQ(reply.code, "14");
  EXPECT_EQ(reply.text, "etcdserver: the node does not answer");
}

// A client reads on from the revision after this one.
TEST_F(RemoteApiTest, ProgressIsToldAfterTheChangesBeforeIt) {
  EXPECT_EQ(Put("a", "1"), "0");
  EXPECT_EQ(Put("a", "2"), "0");
  const std::int32_t stream = client_.Begin("/etcdserverpb.Watch/Watch");
  Watch(stream, "a", 2);
  WatchRequest progress;
  progress.mutable_progress_request();
  Send(stream, progress);
  int changes = 0;
  std::size_t place = 1;
  while (At(stream, place).watch_id() != -1) {
    changes += At(stream, place++).events_size();
  }
  EXPECT_EQ(At(stream, place).header().revision(), 3);
  EXPECT_EQ(changes, 2);
}

}  // namespace
}  // namespace cairn::ports::etcd
