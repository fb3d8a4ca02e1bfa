// What only HTTP/1.x has (RFC 9112).

#include <gtest/gtest.h>

#include <utility>

#include "tests/unit/net/http/served.h"

namespace cairn::net::http::testing {
namespace {

class Http1Test : public Served {
 protected:
  std::string Answer(const std::string& bytes) { return Connect()->SendRaw(bytes).ReadRaw(); }

  const std::string chunked_ = "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: Chunked\r\n\r\n";
};

TEST_P(Http1Test, ReadsChunkExtensionsAndTrailersInPacketsOfAnySize) {
  Start();
  const std::string requests =
      chunked_ + "3;a=b;c=\"d e\"\r\none\r\nA\r\n-and-a-two\r\n0\r\nAuthorization: x\r\n\r\n" +
      chunked_ + "0\r\n\r\n\r\nGET /next HTTP/1.1\r\nHost: a\r\nConnection: te, Close\r\n\r\n";
  for (const std::size_t packet : {requests.size(), std::size_t{1}}) {
    const auto client = Connect();
    for (std::size_t at = 0; at < requests.size(); at += packet) {
      const std::uint64_t before = server_->traffic().received;
      client->SendRaw(requests.substr(at, packet));
      ASSERT_TRUE(Becomes([&] { return server_->traffic().received > before; }));
    }
    const std::string replies = client->ReadRaw();
    EXPECT_NE(replies.find("POST one-and-a-twoHTTP/1.1 200 OK"), std::string::npos) << replies;
    EXPECT_TRUE(replies.ends_with("Connection: close\r\n\r\nGET <end>")) << replies;
  }
  Connect()->SendRaw(chunked_ + "0\r\nAuthorization: x\r\n\r\n").ReadRaw("POST ");
  loop_.PostAndWait([&] { EXPECT_EQ(last_.token, "") << "a trailer is no header"; });
}

TEST_P(Http1Test, RefusesWhatIsAlmostAChunk) {
  options_.max_body_bytes = 20;
  Start();
  for (const std::string& body : std::vector<std::string>{
           "3\r\none0\r\n\r\n", "0x3\r\none\r\n0\r\n\r\n", "\r\n\r\n", "-3\r\none\r\n",
           "3\none\n0\n\n" + std::string(20'000, ' '), "3;" + std::string(40'000, 'a'),
           "0\r\nX: " + std::string(40'000, 'a'), "fffffffffffffffff\r\n"}) {
    EXPECT_TRUE(Answer(chunked_ + body).starts_with("HTTP/1.1 400")) << body.substr(0, 20);
  }
  for (const char* body : {"15\r\n", "A\r\n0123456789\r\nB\r\n", "ffffffff\r\n"}) {
    EXPECT_TRUE(Answer(chunked_ + body).starts_with("HTTP/1.1 413")) << body;
  }
}

// A proxy that reads such a request in another way would take the rest for the next request.
TEST_P(Http1Test, RefusesWhatTwoParsersCouldReadInTwoWaysAndEndsTheConnection) {
  Start();
  const std::string post = "POST / HTTP/1.1\r\nHost: a\r\n";
  for (const auto& [head, status] : std::vector<std::pair<std::string, std::string>>{
           {post + "Content-Length: 4\r\nTransfer-Encoding: chunked", "400"},
           {post + "Transfer-Encoding: chunked\r\nContent-Length: 0", "400"},
           {post + "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked", "400"},
           {post + "Transfer-Encoding: gzip, chunked", "501"},
           {post + "Transfer-Encoding : chunked", "400"},
           {post + "Transfer-Encoding:\vchunked", "400"},
           {post + " Content-Length: 5", "400"},
           {post + "no colon", "400"},
           {post + "Host: a", "400"},
           {"POST / HTTP/1.0\r\nTransfer-Encoding: chunked", "400"},
           {"GET / HTTP/1.1", "400"},
           {"GET /\r\nHost: a", "400"},
           {"GET  / HTTP/1.1\r\nHost: a", "400"},
           {"GET http:/// HTTP/1.1\r\nHost: a", "400"},
           {"GET / HTTP/2.0\r\nHost: a", "505"}}) {
    const std::string reply = Answer(head + "\r\n\r\n0\r\n\r\nGET /x HTTP/1.1\r\nHost: a\r\n\r\n");
    EXPECT_TRUE(reply.starts_with("HTTP/1.1 " + status)) << head << reply;
    EXPECT_EQ(reply.find("\nHTTP/1.1"), std::string::npos) << reply;
  }
  loop_.PostAndWait([&] { EXPECT_EQ(last_.method, ""); });
}

TEST_P(Http1Test, AnAbsoluteTargetNamesTheHost) {
  Start();
  for (const auto& [target, path] :
       {std::pair{"HTTP://b:1/c?d=e", "/c"}, {"https://b:1?d=e", "/"}}) {
    EXPECT_EQ(Connect()->Ask("GET", target).status, 200);
    loop_.PostAndWait([&, expected = path] {
      EXPECT_EQ(last_.host, "b:1");
      EXPECT_EQ(last_.path, expected);
      EXPECT_EQ(last_.Parameter("d"), "e");
    });
  }
}

TEST_P(Http1Test, AClientOfVersion10GetsNoChunksNoContinueAndKeepsItsConnectionOnlyIfItAsks) {
  Start();
  EXPECT_TRUE(Answer("GET / HTTP/1.0\r\n\r\n").ends_with("GET <end>"));
  const std::string both = Answer(
      "PUT / HTTP/1.0\r\nConnection: keep-alive\r\nExpect: 100-continue\r\nContent-Length: "
      "1\r\n\r\n"
      "aGET /pieces?n=1 HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  EXPECT_TRUE(both.starts_with("HTTP/1.1 200"));
  EXPECT_LT(both.find("Connection: keep-alive\r\n"), both.find("PUT a"));
  EXPECT_EQ(both.find("chunked"), std::string::npos);
  EXPECT_TRUE(both.ends_with("close\r\n\r\n" + std::string(kPiece, 'b') + "<end>"));
}

TEST_P(Http1Test, PipelinedRequestsAreAnsweredInTheirOrder) {
  Start();
  const auto client = Connect();
  const auto first = client->Begin("GET", "/hold");
  const auto second = client->Begin("PUT", "/");
  ASSERT_TRUE(Becomes([&] { return held_.size() == 1; }));
  loop_.PostAndWait([&] { held_[0]->Send({.body = "late"}); });
  EXPECT_EQ(client->Await(first).body, "late");
  EXPECT_EQ(client->Await(second).body, "PUT ");
}

TEST_P(Http1Test, AClientThatOnlyEndsItsSendingGetsItsReply) {
  Start();
  const auto client = Connect();
  const auto id = client->Begin("GET", "/hold");
  client->EndSending();
  ASSERT_TRUE(Becomes([&] { return held_.size() == 1 && server_->traffic().sent > 0; }));
  loop_.PostAndWait([&] { held_[0]->Begin({.body = "one "}); });
  client->Await(id, [](const auto& answer) { return !answer.body.empty(); });
  loop_.PostAndWait([&] {
    held_[0]->Write("two");
    held_[0]->End({});
  });
  EXPECT_TRUE(client->Await(id).complete);
  EXPECT_EQ(client->Await(id).body, "one two");
}

TEST_P(Http1Test, BoundsTheTimeOfAHeadAndOfSilence) {
  options_.head_timeout = 50'000;
  options_.idle_timeout = kSecond;
  Start();
  EXPECT_TRUE(Answer("GET / HT").starts_with("HTTP/1.1 408"));
  EXPECT_EQ(Connect()->ReadRaw(), "<end>");
}

INSTANTIATE_TEST_SUITE_P(Ways, Http1Test, ::testing::Values(Way{false, false}, Way{false, true}),
                         NameOfWay);

}  // namespace
}  // namespace cairn::net::http::testing
