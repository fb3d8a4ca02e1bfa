#include "net/wire/local_user.h"

#include <gtest/gtest.h>
#include <netdb.h>
#include <poll.h>
#include <unistd.h>

#include <string>
#include <utility>

#include "base/system/file.h"
#include "net/wire/tcp.h"
#include "tests/unit/base/common/contains.h"
#include "tests/unit/net/ports.h"

namespace cairn::net {
namespace {

class LocalUserTest : public ::testing::Test {
 protected:
  /// Returns false if the machine lacks one of the addresses.
  bool Connect(const char* listen = "127.0.0.1", const char* dial = "127.0.0.1",
               const std::string& device = "") {
    const std::uint16_t port = testing::FreePort();
    const Result<int> listening = ListenAt(listen, port, "port");
    if (!listening.ok()) {
      return false;
    }
    const system::FileDescriptor listener(listening.value());
    addrinfo* address = nullptr;
    EXPECT_EQ(::getaddrinfo(dial, std::to_string(port).c_str(), nullptr, &address), 0);
    client_ = system::FileDescriptor(::socket(address->ai_family, SOCK_STREAM, 0));
    (void)::setsockopt(client_.get(), SOL_SOCKET, SO_BINDTODEVICE, device.data(),
                       static_cast<socklen_t>(device.size()));
    const bool connects = ::connect(client_.get(), address->ai_addr, address->ai_addrlen) == 0;
    ::freeaddrinfo(address);
    if (connects) {
      Await(listener.get());
      server_ = system::FileDescriptor(::accept(listener.get(), nullptr, nullptr));
    }
    return connects;
  }

  static void Await(int fd) {
    pollfd item{fd, POLLIN, 0};
    ASSERT_EQ(::poll(&item, 1, 60'000), 1);
  }

  /// Returns false unless the test runs as root.
  bool GiveClientToAnotherUser() { return ::fchown(client_.get(), 60002, 60002) == 0; }
  [[nodiscard]] Status Check() const { return CheckLocalUser(server_.get()); }

  system::FileDescriptor client_;
  system::FileDescriptor server_;
};

TEST_F(LocalUserTest, FindsTheOwnerForEachKindOfLoopbackAddress) {
  EXPECT_TRUE(CheckUserLookup().ok());
  const char* const mapped = "::ffff:127.0.0.1";
  ASSERT_TRUE(Connect());
  for (const auto& [listen, dial] :
       {std::pair{"127.0.0.1", "127.0.0.1"}, std::pair{"127.0.0.2", "127.0.0.2"},
        std::pair{"::1", "::1"}, std::pair{"127.0.0.1", mapped}, std::pair{mapped, "127.0.0.1"}}) {
    SCOPED_TRACE(std::string(dial) + " to " + listen);
    if (!Connect(listen, dial)) {
      continue;
    }
    EXPECT_EQ(Check().message(), "");
    EXPECT_EQ(CheckLocalUser(client_.get()).message(), "");
    if (GiveClientToAnotherUser()) {
      EXPECT_EQ(Check().code(), Code::kDenied);
      EXPECT_TRUE(Contains(Check(), "belongs to user 60002")) << Check().message();
    }
  }
}

TEST_F(LocalUserTest, FindsASocketThatIsBoundToTheLoopbackInterface) {
  ASSERT_TRUE(Connect("127.0.0.1", "127.0.0.1", "lo"));
  EXPECT_EQ(Check().message(), "");
}

TEST_F(LocalUserTest, AClientThatHasOnlyFinishedSendingIsStillKnown) {
  ASSERT_TRUE(Connect());
  ASSERT_EQ(::shutdown(client_.get(), SHUT_WR), 0);
  Await(server_.get());
  EXPECT_EQ(Check().message(), "");
}

// Linux reports user 0 for such a socket, while its request still waits to be read.
TEST_F(LocalUserTest, AClosedSocketIsNotMistakenForRoot) {
  ASSERT_TRUE(Connect());
  client_ = {};
  Await(server_.get());
  EXPECT_EQ(Check().code(), Code::kUnavailable);
}

TEST_F(LocalUserTest, AResetConnectionIsRefused) {
  ASSERT_TRUE(Connect());
  const linger reset{.l_onoff = 1, .l_linger = 0};
  ASSERT_EQ(::setsockopt(client_.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset), 0);
  client_ = {};
  Await(server_.get());
  EXPECT_EQ(Check().code(), Code::kUnavailable);
}

}  // namespace
}  // namespace cairn::net
