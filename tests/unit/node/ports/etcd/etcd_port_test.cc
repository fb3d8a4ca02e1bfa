#include "node/ports/etcd/etcd_port.h"

#include <gtest/gtest.h>

#include "tests/unit/net/http/test_client.h"
#include "tests/unit/node/ports/etcd/open_door.h"

namespace cairn::ports {
namespace {

using net::http::testing::TestClient;

class EtcdDoorTest : public ::testing::Test {
 protected:
  static std::string Request(const std::string& path, const std::string& body) {
    return "POST " + path +
           " HTTP/1.1\r\nHost: any\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
           body;
  }

  etcd::testing::OpenDoor door_;
};

TEST_F(EtcdDoorTest, AWatchIsAStreamOfChunksWithADocumentEach) {
  TestClient watcher(door_.port(), {});
  watcher.SendRaw(Request("/v3/watch", R"({"create_request":{"key":"YQ=="}})"));
  const std::string head = watcher.ReadRaw("\"created\":true}}\n\r\n");
  EXPECT_NE(head.find("Transfer-Encoding: chunked\r\n"), std::string::npos) << head;
  EXPECT_EQ(head.find("Content-Length"), std::string::npos) << head;

  TestClient writer(door_.port(), {});
  writer.SendRaw(Request("/v3/kv/put", R"({"key":"YQ==","value":"MQ=="})")).ReadRaw("}}");
  const std::string event = watcher.ReadRaw("}\n\r\n");
  const std::size_t line = event.find("\r\n");
  EXPECT_EQ(std::stoul(event.substr(0, line), nullptr, 16), event.size() - line - 4) << event;
  EXPECT_NE(event.find(R"("events":[{"kv":{"key":"YQ==")"), std::string::npos) << event;
}

TEST_F(EtcdDoorTest, AConnectionGoesOnAfterAStreamThatEnds) {
  TestClient client(door_.port(), {});
  const std::string reply = client.SendRaw(Request("/v3/lease/keepalive", R"({"ID":5}{"ID":6})"))
                                .ReadRaw("\r\n0\r\n\r\n");
  EXPECT_NE(reply.find("\r\n{\"result\":"), std::string::npos) << reply;
  EXPECT_NE(reply.find("\"5\"}}\n\r\n"), std::string::npos) << "a chunk for each document";
  // A body of unknown length, as some clients send it.
  client.SendRaw(
      "POST /v3/kv/range HTTP/1.1\r\nHost: any\r\nTransfer-Encoding: chunked\r\n\r\n"
      "8\r\n{\"key\":\"\r\n6\r\nYQ==\"}\r\n0\r\n\r\n");
  EXPECT_NE(client.ReadRaw("}}").find("200 OK"), std::string::npos);
}

}  // namespace
}  // namespace cairn::ports
