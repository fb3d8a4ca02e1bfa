#include <gtest/gtest.h>

#include <string>

#include "net/wire/zmq_io.h"

namespace cairn::net {
namespace {

// A Unix socket stands in for a system without TCP counters.
TEST(ConnectionWatchTest, AConnectionWithoutCountersIsNotTakenForDead) {
  zmq::context_t context;
  zmq::socket_t server(context, zmq::socket_type::router);
  server.set(zmq::sockopt::rcvtimeo, 30'000);
  server.bind("ipc://*");
  zmq::socket_t client(context, zmq::socket_type::dealer);
  client.set(zmq::sockopt::linger, 0);
  ConnectionWatch watch(context, client);
  client.connect(server.get(zmq::sockopt::last_endpoint));
  const auto connection_id = [&] {
    zmq::message_t id;
    zmq::message_t body;
    EXPECT_TRUE(client.send(zmq::str_buffer("hello")) && server.recv(id) && server.recv(body));
    return id.to_string();
  };

  const std::string first = connection_id();
  for (int i = 0; i < 20; ++i) {
    watch.Tick();
  }
  EXPECT_EQ(connection_id(), first);
  zmq_socket_monitor(client.handle(), nullptr, 0);
}

}  // namespace
}  // namespace cairn::net
