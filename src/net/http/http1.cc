#include "net/http/protocol.h"

// Beast 1.74 asserts on valid input: a body without chunks whose end arrives in two packets.
#define BOOST_DISABLE_ASSERTS
#include <algorithm>
#include <array>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/status.hpp>
#include <boost/version.hpp>
#include <charconv>
#include <limits>
#include <optional>
#include <utility>

namespace cairn::net::http {
namespace {

namespace beast = boost::beast;

constexpr std::string_view kStatusLine = "HTTP/1.1 ";
constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kHeadEnd = "\r\n\r\n";
// A half-closed client may still wait for its reply, so the handler gets this long to finish.
constexpr Micros kHalfCloseTimeout = 10 * kSecond;

std::string_view ToStringView(beast::string_view text) { return {text.data(), text.size()}; }

void AppendFields(const Headers& fields, std::string* out) {
  for (const auto& [name, value] : fields) {
    out->append(name).append(": ").append(value).append(kLineEnd);
  }
}

/// Passes the parts of one request to its stream.
class Parser final : public beast::http::basic_parser<true> {
 public:
  explicit Parser(Stream* stream) : stream_(stream) {
    header_limit(kMaxRequestHeadBytes);
    body_limit(std::numeric_limits<std::uint64_t>::max());  // the stream enforces the limit
  }

 private:
  using Error = beast::error_code;
  using Text = beast::string_view;

  void on_request_impl(beast::http::verb /*verb*/, Text method, Text target, int version,
                       Error& /*error*/) override {
    stream_->head().request.version = version;
    stream_->head().Add(":method", ToStringView(method));
    stream_->head().Add(":path", ToStringView(target));
  }
  void on_field_impl(beast::http::field /*field*/, Text name, Text value,
                     Error& /*error*/) override {
    if (!is_header_done()) {  // trailers are dropped
      stream_->head().Add(ToStringView(name), ToStringView(value));
    }
  }
#if BOOST_VERSION >= 109000
  void on_trailer_field_impl(beast::http::field /*field*/, Text /*name*/, Text /*value*/,
                             Error& /*error*/) override {}
#endif
  std::size_t on_body_impl(Text body, Error& /*error*/) override {
    stream_->ReceiveBody(ToStringView(body), false);
    return body.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t /*left*/, Text body, Error& error) override {
    return on_body_impl(body, error);
  }
  void on_chunk_header_impl(std::uint64_t size, Text /*extensions*/, Error& /*error*/) override {
    stream_->ExpectBodyBytes(size);
  }
  void on_response_impl(int /*code*/, Text /*reason*/, int /*version*/, Error& /*error*/) override {
  }
  void on_header_impl(Error& /*error*/) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>& /*length*/,
                         Error& /*error*/) override {}
  void on_finish_impl(Error& /*error*/) override {}

  Stream* const stream_;
};

class Http1 final : public Protocol {
 public:
  explicit Http1(ClientContext* client)
      : client_(client), input_claim_(&client->small_requests), waiting_since_(Loop::now()) {}
  ~Http1() override { EndRequest(); }

  void Receive(std::string_view bytes) override {
    if (input_.empty() && stream_ == nullptr) {
      waiting_since_ = Loop::now();
    }
    input_ += bytes;
    Parse();
  }

  void ReceiveEnd() override { eof_at_ = Loop::now(); }

  [[nodiscard]] bool wants_bytes() const override {
    // Keeps reading while the handler works, in order to notice a disconnect.
    return stream_ == nullptr || stream_->receive_window() > 0 ||
           (stream_->body_complete() && input_.size() < kMaxRequestHeadBytes &&
            !client_->small_requests.full());
  }

  void Produce(std::size_t target_bytes, std::string* out) override {
    while (!finished_ && out->size() < target_bytes) {
      Parse();
      if (stream_ == nullptr) {
        finished_ = is_last_request_ || eof_at_ != 0;
        return;
      }
      if (!ProduceReply(target_bytes, out)) {
        return;
      }
      finished_ = finished_ || is_last_request_;
      EndRequest();
    }
  }

  [[nodiscard]] bool finished() const override { return finished_; }

  void CheckTimeouts(Micros now) override {
    const ServerOptions& options = client_->server->options;
    if (stream_ != nullptr) {
      stream_->CheckBodyTimeout(now);
      if (eof_at_ != 0 && stream_->open() && now > eof_at_ + kHalfCloseTimeout) {
        stream_->Cancel();
      }
    } else if (client_->is_over_limit) {
      BeginRequest();
      stream_->ReceiveHead(true);
    } else if (!input_.empty() && now > waiting_since_ + options.head_timeout) {
      RefuseHead(408, "the request did not come to its end in time");
    } else if (input_.empty() && now > waiting_since_ + options.idle_timeout) {
      Drain();
    }
  }

  void DropUnreadReplies(Micros since, std::size_t keep_bytes) override {
    if (stream_ != nullptr && stream_->IsUnreadSince(since) &&
        client_->server->replies.used() > keep_bytes) {
      stream_->Cancel();
    }
  }

  void Drain() override {
    is_last_request_ = true;
    client_->wake();
  }

  /// HTTP/1.x can announce the close only in a response.
  void AnnounceClose() override { close_after_reply_ = true; }

 private:
  void BeginRequest() {
    stream_ = std::make_shared<Stream>(client_, 11, [this] { client_->wake(); });
    parser_ = std::make_unique<Parser>(stream_.get());
  }

  void EndRequest() {
    if (stream_ != nullptr) {
      std::exchange(stream_, nullptr)->Detach();
    }
    parser_.reset();
    chunked_ = probed_ = false;
    searched_bytes_ = 0;
    waiting_since_ = Loop::now();
  }

  void RefuseHead(int status, const char* reason) {
    BeginRequest();
    stream_->head().Refuse(status, reason);
    stream_->ReceiveHead(true);
  }

  void Parse() {
    std::string_view rest = std::string_view(input_).substr(parsed_bytes_);
    if (stream_ == nullptr && !is_last_request_) {
      ParseHead(&rest);
    }
    while (stream_ != nullptr && stream_->receive_window() > 0 && !rest.empty() &&
           ParseBody(&rest)) {
    }
    parsed_bytes_ = input_.size() - rest.size();
    if (parsed_bytes_ >= rest.size() && parsed_bytes_ > 0) {
      std::string(rest).swap(input_);
      parsed_bytes_ = 0;
    }
    input_claim_.Set(input_.size());
    if (!input_.empty() && client_->small_requests.full() && !is_last_request_) {
      if (stream_ == nullptr) {
        RefuseHead(503, kOverloadedMessage);
      } else if (stream_->open() && !stream_->body_complete()) {
        stream_->Refuse(503, kOverloadedMessage);
      }
    }
  }

  void ParseHead(std::string_view* rest) {
    while (rest->starts_with(kLineEnd)) {  // RFC 9112, section 2.2
      rest->remove_prefix(kLineEnd.size());
      searched_bytes_ = 0;
    }
    const std::size_t end = rest->substr(0, kMaxRequestHeadBytes).find(kHeadEnd, searched_bytes_);
    if (end == std::string_view::npos) {
      searched_bytes_ = rest->size() - std::min(rest->size(), kHeadEnd.size());
      if (rest->size() >= kMaxRequestHeadBytes) {
        RefuseHead(431, kHeadTooLarge);
      }
      return;
    }
    const std::string_view head = rest->substr(0, end + kHeadEnd.size());
    rest->remove_prefix(head.size());
    BeginRequest();
    beast::error_code error;
    parser_->put(boost::asio::const_buffer(head.data(), head.size()), error);
    const std::string_view line = head.substr(0, head.find(kLineEnd));
    const std::string_view version = line.substr(line.rfind(' ') + 1);
    if (version.starts_with("HTTP/") && version != "HTTP/1.1" && version != "HTTP/1.0") {
      stream_->head().Refuse(505, "a request line names HTTP/1.1 or HTTP/1.0");
    } else if (error || head.find("\r\n ") != std::string_view::npos ||
               head.find("\r\n\t") != std::string_view::npos) {  // Beast would unfold such lines
      stream_->head().Refuse(400,
                             "the request line or a header is malformed, or the length of the "
                             "body is stated in two ways");
    }
    is_last_request_ = error || !parser_->keep_alive();
    stream_->ReceiveHead(parser_->is_done());
  }

  /// Returns false if more bytes are needed.
  bool ParseBody(std::string_view* rest) {
    beast::error_code error;
    const std::size_t used =
        parser_->put(boost::asio::const_buffer(rest->data(), rest->size()), error);
    rest->remove_prefix(used);
    if (error == beast::http::error::need_more && rest->size() <= kMaxRequestHeadBytes) {
      return false;
    }
    if (error && stream_->open()) {
      stream_->Refuse(400, "a chunk or a trailer of the body is malformed or too long");
    } else if (parser_->is_done()) {
      stream_->ReceiveBody({}, true);
    }
    return true;
  }

  /// Returns true if the request is finished.
  bool ProduceReply(std::size_t target_bytes, std::string* out) {
    Stream::Output& output = stream_->output();
    if (output.aborted || (eof_at_ != 0 && stream_->receive_window() > 0)) {
      finished_ = true;
      return true;
    }
    if (std::exchange(output.wants_continue, false) && !output.began) {
      out->append(kStatusLine).append("100 Continue").append(kHeadEnd);
    }
    if (output.head) {
      ProduceHead(*std::exchange(output.head, std::nullopt), out);
    }
    while (out->size() < target_bytes && !stream_->unsent().empty()) {
      std::string_view chunk = stream_->unsent().substr(0, target_bytes);
      if (chunked_) {
        // Ends the chunk at a line end, because some clients treat each chunk as one line.
        chunk = chunk.substr(0, chunk.find_first_not_of('\n', chunk.find('\n')));
        std::array<char, 16> size{};
        out->append(size.data(), std::to_chars(size.begin(), size.end(), chunk.size(), 16).ptr);
        out->append(kLineEnd);
      }
      out->append(chunk).append(chunked_ ? kLineEnd : "");
      stream_->MarkSent(chunk.size());
    }
    if (output.ended && stream_->unsent().empty()) {
      if (chunked_) {
        out->append("0").append(kLineEnd);
        AppendFields(output.trailers, out);
        out->append(kLineEnd);
      }
      return true;
    }
    // A closed client and a half-closed client look the same until they get a byte, which the
    // closed client answers with a reset. So probe with bytes that are valid whatever follows: the
    // start of the status line, or a leading zero of the next chunk's size.
    if (eof_at_ != 0 && !std::exchange(probed_, true)) {
      out->append(!output.began ? kStatusLine : chunked_ ? "0" : "");
    }
    return false;
  }

  void ProduceHead(const Reply& reply, std::string* out) {
    const Stream::Output& output = stream_->output();
    const bool is_http10 = stream_->request().version == 10;
    chunked_ = !output.has_length && !is_http10;
    // After a refusal the connection may still hold bytes of the refused request.
    is_last_request_ = is_last_request_ || close_after_reply_ || output.refused ||
                       (!output.has_length && is_http10);
    out->append(std::exchange(probed_, false) ? "" : kStatusLine);
    out->append(std::to_string(reply.status)).append(" ");
    out->append(
        ToStringView(beast::http::obsolete_reason(static_cast<beast::http::status>(reply.status))));
    out->append("\r\nContent-Type: ").append(reply.type).append(kLineEnd);
    AppendFields(reply.headers, out);
    out->append(chunked_ ? "Transfer-Encoding: chunked\r\n" : "");
    out->append(is_http10 && !is_last_request_ ? "Connection: keep-alive\r\n" : "");
    // The advertised timeout is a little shorter than the default idle timeout.
    out->append(is_last_request_ ? "Connection: close\r\n\r\n" : "Keep-Alive: timeout=25\r\n\r\n");
  }

  ClientContext* const client_;
  std::string input_;
  std::size_t parsed_bytes_ = 0;
  std::size_t searched_bytes_ = 0;  // unparsed bytes already searched for the end of a head
  MemoryBudget::Claim input_claim_;
  std::shared_ptr<Stream> stream_;  // null between requests
  std::unique_ptr<Parser> parser_;
  Micros waiting_since_;  // for the next head, or the rest of it
  Micros eof_at_ = 0;     // when the client half-closed; 0 if it has not
  bool chunked_ = false;
  bool probed_ = false;
  bool close_after_reply_ = false;
  bool is_last_request_ = false;
  bool finished_ = false;
};

}  // namespace

std::unique_ptr<Protocol> NewHttp1(ClientContext* client) {
  return std::make_unique<Http1>(client);
}

}  // namespace cairn::net::http
