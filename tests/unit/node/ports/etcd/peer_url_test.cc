#include <gtest/gtest.h>

#include "node/ports/etcd/member_changes.h"

namespace cairn::ports::etcd {
namespace {

TEST(PeerUrls, HaveAHostAndAPort) {
  EXPECT_EQ(ParsePeerUrl("http://DB-1.example:2380"), (PeerUrl{"db-1.example", 2380}));
  EXPECT_EQ(ParsePeerUrl("https://[::1]:65535"), (PeerUrl{"::1", 65535}));
}

TEST(PeerUrls, HaveNothingElse) {
  for (const char* url :
       {"", "a:1", "unix://a:1", "http://", "http://a", "http://a:", "http://:1", "http://a:0",
        "http://a:65536", "http://a:-1", "http://a:1/", "http://a/b:1", "http://me@a:1",
        "http://::1:1", "http://[]:1", "http://[:1", "http://[::1]"}) {
    EXPECT_FALSE(ParsePeerUrl(url).has_value()) << url;
  }
  EXPECT_FALSE(ParsePeerUrl("http://" + std::string(256, 'a') + ":1").has_value());
}

}  // namespace
}  // namespace cairn::ports::etcd
