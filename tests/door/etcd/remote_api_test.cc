#include "door/etcd/remote_api.h"

#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <thread>

#include "door/etcd/etcd_door.h"
#include "tests/door/etcd/memory_node.h"
#include "tests/door/grpc/grpc_client.h"
#include "tests/net/ports.h"

namespace cairn::door::etcd {
namespace {

using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;
using testing::MemoryNode;
using Client = door::testing::GrpcClient;

/// A range that begins here has one part after the other, for ever.
constexpr char kEndless[] = "endless";

/// A door, a loop that answers its calls, and a client.
class RemoteApiTest : public ::testing::Test {
 protected:
  ~RemoteApiTest() override {
    over_ = true;
    loop_.join();
  }

  std::string Put(const std::string& key, const std::string& value) {
    etcdserverpb::PutRequest request;
    request.set_key(key);
    request.set_value(value);
    return client_.Call("/etcdserverpb.KV/Put", request.SerializeAsString()).code;
  }
  void Send(std::int32_t stream, const WatchRequest& request) {
    client_.Send(stream, GrpcFrame(request.SerializeAsString()));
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

  const std::uint16_t port_ = net::testing::FreePort();
  MemoryNode node_;
  EtcdDoor door_{MemoryNode::FactsForTests(), {"127.0.0.1", port_}, [](const std::string& line) {
                   ADD_FAILURE() << line;
                 }};
  std::atomic<bool> over_ = false;
  std::atomic<int> parts_ = 0;  // of the endless range
  std::thread loop_{[this] {
    while (!over_) {
      if (auto call = door_.Next()) {
        const auto* range = std::get_if<api::RangeCall>(&call->body);
        if (range != nullptr && range->from == kEndless) {
          door_.Reply(call->address, api::RangePart{.next = kEndless});
          ++parts_;
        } else {
          door_.Reply(call->address, *node_.Answer(call->body));
        }
      }
    }
  }};
  Client client_{port_};
};

TEST_F(RemoteApiTest, RefusalsHaveTheCodesAndTextsThatClientsCompare) {
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(7);
  const Client::Reply reply =
      client_.Call("/etcdserverpb.Lease/LeaseRevoke", request.SerializeAsString());
  EXPECT_EQ(reply.code, "5");
  EXPECT_EQ(reply.text, "etcdserver: requested lease not found");
  EXPECT_EQ(client_.Call("/etcdserverpb.Lease/LeaseRevoke", "\xff").code, "3");
  EXPECT_EQ(client_.Call("/etcdserverpb.Maintenance/Snapshot", "").code, "12");
  EXPECT_EQ(client_.Call("/v3lockpb.Lock/Lock", "").code, "12");
  EXPECT_EQ(client_.Call("/etcdserverpb.Auth/Authenticate", "").code, "9");
}

TEST_F(RemoteApiTest, ALongReadEndsWhenItsClientHasGone) {
  etcdserverpb::RangeRequest request;
  request.set_key(kEndless);
  const std::int32_t stream = client_.Begin("/etcdserverpb.KV/Range");
  client_.Send(stream, GrpcFrame(request.SerializeAsString()));
  client_.EndRequest(stream);
  while (parts_ < 10) {
    client_.Ping();
  }
  client_.Reset(stream);
  client_.Ping();
  const int parts = parts_;
  for (int i = 0; i < 20; ++i) {
    ASSERT_EQ(Put("key", "value"), "0");
  }
  EXPECT_LE(parts_, parts + 2);
}

TEST_F(RemoteApiTest, KeepAlivesAreAnsweredInOrderAndEndWithTheClient) {
  const std::int32_t stream = client_.Begin("/etcdserverpb.Lease/LeaseKeepAlive");
  for (const int id : {5, 6, 7}) {
    etcdserverpb::LeaseKeepAliveRequest request;
    request.set_id(id);
    client_.Send(stream, GrpcFrame(request.SerializeAsString()));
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
  EXPECT_TRUE(At(stream, 0).created());
  EXPECT_TRUE(At(stream, 1).created());
  const bool lost_first = At(stream, 2).canceled();
  const WatchResponse lost = At(stream, lost_first ? 2 : 3);
  EXPECT_EQ(lost.watch_id(), 0);
  EXPECT_EQ(lost.compact_revision(), 3);
  EXPECT_EQ(At(stream, lost_first ? 3 : 2).events(0).kv().value(), "2");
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
}  // namespace cairn::door::etcd
