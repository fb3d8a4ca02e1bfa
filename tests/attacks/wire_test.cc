// Who sits on the wire between a client and a node.

#include <fcntl.h>
#include <poll.h>

#include "tests/attacks/stage.h"
#include "tests/unit/net/strangers.h"

namespace cairn::attacks {
namespace {

/// Passes bytes on between one client and a node, and records them.
class Tap {
 public:
  explicit Tap(std::uint16_t node_port) : node_port_(node_port) {
    port_ = net::testing::BindToAny(listening_);
    EXPECT_EQ(::listen(listening_, 1), 0);
    EXPECT_EQ(::fcntl(listening_, F_SETFL, O_NONBLOCK), 0);
  }
  ~Tap() {
    for (const int fd : {listening_, client_, node_}) {
      if (fd >= 0) {
        ::close(fd);
      }
    }
  }
  Tap(const Tap&) = delete;
  Tap& operator=(const Tap&) = delete;

  [[nodiscard]] std::uint16_t port() const { return port_; }
  void Pass() {
    if (client_ < 0) {
      client_ = ::accept(listening_, nullptr, nullptr);
      if (client_ < 0) {
        return;
      }
      node_ = ::socket(AF_INET, SOCK_STREAM, 0);
      const sockaddr_in address = net::testing::Loopback(node_port_);
      EXPECT_EQ(::connect(node_, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    }
    const std::size_t before = said.size();
    Move(client_, node_, &said);
    last_ = said.size() > before ? said.substr(before) : last_;
    Move(node_, client_, &answered);
  }

  /// Says the client's last words to the node once more.
  void Repeat() const { EXPECT_GT(::send(node_, last_.data(), last_.size(), MSG_NOSIGNAL), 0); }

  std::string said;
  std::string answered;
  bool ended = false;  ///< One side has closed the connection.

 private:
  void Move(int from, int to, std::string* record) {
    std::array<char, 65536> bytes;
    const ssize_t count = ::recv(from, bytes.data(), bytes.size(), MSG_DONTWAIT);
    ended = ended || count == 0;
    if (count > 0) {
      record->append(bytes.data(), static_cast<std::size_t>(count));
      EXPECT_EQ(::send(to, bytes.data(), static_cast<std::size_t>(count), MSG_NOSIGNAL), count);
    }
  }

  std::uint16_t node_port_;
  std::uint16_t port_ = 0;
  int listening_ = ::socket(AF_INET, SOCK_STREAM, 0);
  std::string last_;
  int client_ = -1;
  int node_ = -1;
};

TEST(WireAttackTest, NothingCanBeReadOrPlayedAgain) {
  Stage stage;
  const config::NodeAddress& address = *stage.nodes().cluster().Find(1);
  Tap tap(address.client_port);
  const auto link = client::ClientLink::Open(
      "127.0.0.1", tap.port(), node::testing::GenesisOf(stage.nodes().cluster())->hash, "test",
      nullptr, stage.KeysOf("client"));
  ASSERT_TRUE(link.value()->Send({1, Put(7, 1, "precious-key", "precious-value")}).ok());
  ASSERT_TRUE(link.value()->Send({2, api::Read{"precious-key"}}).ok());
  std::size_t replies = 0;
  ASSERT_TRUE(stage.nodes().RunUntil([&] {
    tap.Pass();
    replies += link.value()->Receive(0) ? 1 : 0;
    return replies == 2;
  }));
  for (const std::string& bytes : {tap.said, tap.answered}) {
    EXPECT_GT(bytes.size(), 200U);
    EXPECT_EQ(bytes.find("precious"), std::string::npos);
    EXPECT_EQ(bytes.find("test"), std::string::npos);  // the cluster's name
  }
  // Attack 9: within the session, and later.
  tap.Repeat();
  EXPECT_TRUE(stage.nodes().RunUntil([&] {
    tap.Pass();
    return tap.ended;
  }));
  const Slot tip = stage.nodes()[1].Report().replica.tip;
  const std::uint64_t dropped = stage.nodes()[1].Report().dropped;
  net::testing::RawConnection replay(address.client_port);
  replay.Say(tap.said);
  EXPECT_TRUE(stage.nodes().RunUntil([&] { return stage.nodes()[1].Report().dropped > dropped; }));
  EXPECT_EQ(stage.nodes()[1].Report().replica.tip, tip);
}

}  // namespace
}  // namespace cairn::attacks
