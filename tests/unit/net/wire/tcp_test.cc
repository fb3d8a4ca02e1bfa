#include "net/wire/tcp.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstring>

#include "tests/unit/base/common/contains.h"
#include "tests/unit/net/ports.h"

namespace cairn::net {
namespace {

int Option(int fd, int level, int name) {
  int value = -1;
  socklen_t size = sizeof value;
  EXPECT_EQ(::getsockopt(fd, level, name, &value, &size), 0);
  return value;
}

sockaddr_storage StorageOf(const void* address, std::size_t size) {
  sockaddr_storage storage{};
  std::memcpy(&storage, address, size);
  return storage;
}

TEST(TcpTest, ASocketThatListensNeverWaitsAndIsNotHandedOn) {
  const std::uint16_t port = testing::FreePort();
  const Result<int> listening = ListenAt("localhost", port, "peer_port");
  ASSERT_TRUE(listening.ok()) << listening.status().message();
  EXPECT_EQ(Option(listening.value(), SOL_SOCKET, SO_ACCEPTCONN), 1);
  EXPECT_NE(::fcntl(listening.value(), F_GETFL) & O_NONBLOCK, 0);
  EXPECT_NE(::fcntl(listening.value(), F_GETFD) & FD_CLOEXEC, 0) << "another program would keep it";
  EXPECT_EQ(::accept(listening.value(), nullptr, nullptr), -1);
  ::close(listening.value());
}

TEST(TcpTest, APortThatIsTakenIsNamedWithTheSettingToChange) {
  const Result<int> first = ListenAt("127.0.0.1", testing::FreePort(), "peer_port");
  ASSERT_TRUE(first.ok()) << first.status().message();
  sockaddr_in address{};
  socklen_t size = sizeof address;
  ASSERT_EQ(::getsockname(first.value(), reinterpret_cast<sockaddr*>(&address), &size), 0);
  const std::uint16_t port = ntohs(address.sin_port);
  const Status second = ListenAt("127.0.0.1", port, "peer_port").status();
  EXPECT_EQ(second.code(), Code::kOther);
  EXPECT_TRUE(Contains(second, "tcp://127.0.0.1:" + std::to_string(port) + " is already in use"))
      << second.message();
  EXPECT_TRUE(Contains(second, "`peer_port`")) << second.message();
  ::close(first.value());
}

TEST(TcpTest, AnAddressOfAnotherMachineIsSaidToBeOne) {
  const Status status = ListenAt("192.0.2.1", 5001, "peer_port").status();  // RFC 5737
  EXPECT_TRUE(Contains(status, "is no address of this machine")) << status.message();
}

TEST(TcpTest, SmallMessagesLeaveAtOnceAndADeadPeerIsNoticed) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  TuneConnection(fd);
  EXPECT_EQ(Option(fd, IPPROTO_TCP, TCP_NODELAY), 1);
  EXPECT_EQ(Option(fd, SOL_SOCKET, SO_KEEPALIVE), 1);
  const int silence = Option(fd, IPPROTO_TCP, TCP_KEEPIDLE) +
                      Option(fd, IPPROTO_TCP, TCP_KEEPINTVL) * Option(fd, IPPROTO_TCP, TCP_KEEPCNT);
  EXPECT_LE(silence, 30) << "seconds";
  EXPECT_LE(Option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT), 30'000) << "milliseconds";
  LimitKernelSendQueue(fd);
  EXPECT_GT(Option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT), 0) << "no limit";
  EXPECT_LE(Option(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT), 1 << 20) << "bytes";
  ::close(fd);
}

TEST(TcpTest, AddressesAreWrittenAsPeopleWriteThem) {
  const sockaddr_in four = testing::Loopback(5001);
  EXPECT_EQ(FormatIpAddress(StorageOf(&four, sizeof four), sizeof four), "127.0.0.1");
  EXPECT_EQ(FormatIpEndpoint(StorageOf(&four, sizeof four), sizeof four), "127.0.0.1:5001");
  sockaddr_in6 six{};
  six.sin6_family = AF_INET6;
  six.sin6_port = htons(5002);
  six.sin6_addr = in6addr_loopback;
  EXPECT_EQ(FormatIpEndpoint(StorageOf(&six, sizeof six), sizeof six), "::1:5002");
  EXPECT_EQ(FormatIpAddress({}, 0), "an unknown address");
}

TEST(TcpTest, TheLimitOnOpenFilesIsRaisedAsFarAsItGoes) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  rlimit low = before;
  low.rlim_cur = before.rlim_max / 2;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  RaiseFileLimit();
  rlimit raised{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &raised), 0);
  EXPECT_EQ(raised.rlim_cur, before.rlim_max);
  EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

}  // namespace
}  // namespace cairn::net
