#include "tests/unit/net/http/test_client.h"

#include <gtest/gtest.h>
#include <nghttp2/nghttp2.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <sstream>
#include <utility>
#include <vector>

#include "net/wire/tcp.h"
#include "tests/unit/net/ports.h"

namespace cairn::net::http::testing {
namespace {

/// Each line ends with CRLF.
std::map<std::string, std::string> FieldsOfLines(std::string lines) {
  std::map<std::string, std::string> fields;
  for (std::size_t end = 0; (end = lines.find("\r\n")) != std::string::npos;
       lines.erase(0, end + 2)) {
    if (const std::size_t colon = lines.find(": "); colon < end) {
      std::string name = lines.substr(0, colon);
      std::ranges::transform(name, name.begin(), [](char c) { return std::tolower(c); });
      fields[name] = lines.substr(colon + 2, end - colon - 2);
    }
  }
  return fields;
}

}  // namespace

keys::TlsFiles WriteCertificate(const std::string& stem, int days) {
  keys::TlsFiles files{stem + ".crt", stem + ".key"};
  EVP_PKEY* const key = ::EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256");
  X509* const certificate = ::X509_new();
  ::X509_gmtime_adj(::X509_getm_notBefore(certificate), -10L * 86'400);
  ::X509_gmtime_adj(::X509_getm_notAfter(certificate), days * 86'400L);
  ::X509_set_pubkey(certificate, key);
  ::X509_sign(certificate, key, ::EVP_sha256());
  BIO* file = ::BIO_new_file(files.certificate.c_str(), "w");
  EXPECT_EQ(::PEM_write_bio_X509(file, certificate), 1);
  ::BIO_free(file);
  file = ::BIO_new_file(files.key.c_str(), "w");
  EXPECT_EQ(::PEM_write_bio_PrivateKey(file, key, nullptr, nullptr, 0, nullptr, nullptr), 1);
  ::BIO_free(file);
  ::X509_free(certificate);
  ::EVP_PKEY_free(key);
  return files;
}

struct TestClient::Callbacks {
  static Call& Of(void* self, Id id) { return static_cast<TestClient*>(self)->calls_[id]; }

  static int OnField(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                     std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                     std::uint8_t, void* self) {
    Answer& answer = Of(self, frame->hd.stream_id).answer;
    const std::string key(name, name + name_size);
    const std::string text(value, value + value_size);
    if (key != ":status") {
      const bool is_head = frame->headers.cat == NGHTTP2_HCAT_RESPONSE || answer.was_asked_for_body;
      (is_head ? answer.headers : answer.trailers)[key] = text;
    } else if (text == "100") {
      answer.was_asked_for_body = true;
    } else {
      answer.status = std::stoi(text);
    }
    return 0;
  }
  static int OnData(nghttp2_session* session, std::uint8_t, Id id, const std::uint8_t* data,
                    std::size_t size, void* self) {
    Of(self, id).answer.body.append(reinterpret_cast<const char*>(data), size);
    return Of(self, id).neglected ? nghttp2_session_consume_connection(session, size)
                                  : nghttp2_session_consume(session, id, size);
  }
  static int OnFrame(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    if (frame->hd.type == NGHTTP2_GOAWAY) {
      static_cast<TestClient*>(self)->was_sent_away_ = true;
    } else if (frame->hd.stream_id != 0 && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) {
      Answer& answer = Of(self, frame->hd.stream_id).answer;
      answer.complete = answer.over = true;
    }
    return 0;
  }
  static int OnClose(nghttp2_session*, Id id, std::uint32_t, void* self) {
    Of(self, id).answer.over = true;
    return 0;
  }
  static ssize_t Fill(nghttp2_session*, Id id, std::uint8_t* room, std::size_t size,
                      std::uint32_t* flags, nghttp2_data_source*, void* self) {
    Call& call = Of(self, id);
    const std::size_t bytes = call.unsent.copy(reinterpret_cast<char*>(room), size);
    call.unsent.erase(0, bytes);
    if (call.unsent.empty() && call.is_last) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    } else if (bytes == 0) {
      return NGHTTP2_ERR_DEFERRED;
    }
    return static_cast<ssize_t>(bytes);
  }
};

TestClient::TestClient(std::uint16_t port, Way way)
    : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  (void)std::signal(SIGPIPE, SIG_IGN);
  const sockaddr_in address = net::testing::Loopback(port);
  EXPECT_EQ(::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  TuneConnection(fd_);
  const timeval patience{60, 0};  // ends a broken run only
  ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  if (way.tls) {
    SSL_CTX* const context = ::SSL_CTX_new(::TLS_client_method());
    tls_ = ::SSL_new(context);
    ::SSL_CTX_free(context);
    const std::string offer = way.http2 ? "\x02h2\x08http/1.1" : "\x08http/1.1";
    ::SSL_set_alpn_protos(tls_, reinterpret_cast<const unsigned char*>(offer.data()), offer.size());
    ::SSL_set_fd(tls_, fd_);
    ended_ = ::SSL_connect(tls_) != 1;
    const unsigned char* chosen = nullptr;
    unsigned int size = 0;
    ::SSL_get0_alpn_selected(tls_, &chosen, &size);
    EXPECT_TRUE(ended_ || std::string(chosen, chosen + size) == (way.http2 ? "h2" : "http/1.1"));
  }
  if (way.http2) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_option* option = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_option_new(&option);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, &Callbacks::OnField);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, &Callbacks::OnData);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, &Callbacks::OnFrame);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, &Callbacks::OnClose);
    nghttp2_option_set_no_auto_window_update(option, 1);
    nghttp2_session_client_new2(&session_, callbacks, this, option);
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
    FlushFrames();
  }
}

TestClient::~TestClient() {
  nghttp2_session_del(session_);
  ::SSL_free(tls_);
  ::close(fd_);
}

TestClient& TestClient::SendRaw(const std::string& bytes) {
  if (tls_ != nullptr) {
    (void)::SSL_write(tls_, bytes.data(), static_cast<int>(bytes.size()));
  } else {
    (void)::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }
  return *this;
}

void TestClient::EndSending() {
  if (tls_ != nullptr) {
    (void)::SSL_shutdown(tls_);
  }
  ::shutdown(fd_, SHUT_WR);
}

bool TestClient::Read() {
  std::array<char, 16 * 1024> buffer;
  errno = 0;
  const ssize_t count = tls_ != nullptr ? ::SSL_read(tls_, buffer.data(), buffer.size())
                                        : ::recv(fd_, buffer.data(), buffer.size(), 0);
  EXPECT_TRUE(count > 0 || errno != EAGAIN) << "the server is silent";
  in_.append(buffer.data(), std::max<ssize_t>(count, 0));
  ended_ = count <= 0;
  return !ended_;
}

std::string TestClient::ReadRaw(const std::string& until) {
  while (in_.find(until) == std::string::npos) {
    if (!Read()) {
      in_ += "<end>";
      break;
    }
  }
  return std::exchange(in_, {});
}

void TestClient::FlushFrames() {
  const std::uint8_t* frames = nullptr;
  for (ssize_t bytes = 0; (bytes = nghttp2_session_mem_send(session_, &frames)) > 0;) {
    SendRaw(std::string(reinterpret_cast<const char*>(frames), bytes));
  }
}

TestClient::Id TestClient::Begin(const std::string& method, const std::string& target,
                                 const Headers& headers, bool has_body) {
  if (session_ == nullptr) {
    const Id id = static_cast<Id>(calls_.size());
    std::string head = method + " " + target + " HTTP/1.1\r\nHost: a\r\n";
    for (const auto& [name, value] : headers) {
      head += name + ": " + value + "\r\n";
    }
    calls_[id] = {.chunked = has_body && head.find("content-length") == std::string::npos,
                  .is_head = method == "HEAD"};
    unanswered_.push_back(id);
    SendRaw(head + (calls_[id].chunked ? "Transfer-Encoding: chunked\r\n\r\n" : "\r\n"));
    return id;
  }
  Headers all{{":method", method}, {":scheme", "http"}, {":authority", "a"}, {":path", target}};
  all.insert(all.end(), headers.begin(), headers.end());
  std::vector<nghttp2_nv> fields;
  for (auto& [name, value] : all) {
    fields.push_back({reinterpret_cast<std::uint8_t*>(name.data()),
                      reinterpret_cast<std::uint8_t*>(value.data()), name.size(), value.size(), 0});
  }
  const nghttp2_data_provider body{{}, &Callbacks::Fill};
  const Id id = nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(),
                                       has_body ? &body : nullptr, nullptr);
  FlushFrames();
  return id;
}

void TestClient::SendBody(Id id, const std::string& bytes, bool last) {
  Call& call = calls_[id];
  if (session_ != nullptr) {
    call.unsent += bytes;
    call.is_last = last;
    nghttp2_session_resume_data(session_, id);
    FlushFrames();
  } else if (!call.chunked) {
    SendRaw(bytes);
  } else {
    std::ostringstream chunk;
    if (!bytes.empty()) {
      chunk << std::hex << bytes.size() << "\r\n" << bytes << "\r\n";
    }
    SendRaw(chunk.str() + (last ? "0\r\n\r\n" : ""));
  }
}

bool TestClient::ParseOld(Call* call) {
  Answer& answer = call->answer;
  std::size_t used = 0;
  if (answer.status == 0) {
    const std::size_t end = in_.find("\r\n\r\n");
    if (end == std::string::npos) {
      return false;
    }
    EXPECT_TRUE(in_.starts_with("HTTP/1.1 ")) << in_.substr(0, end);
    const int status = std::stoi(in_.substr(9, 3));
    answer.was_asked_for_body |= status == 100;
    answer.status = status == 100 ? 0 : status;
    answer.headers = FieldsOfLines(in_.substr(0, end + 2));
    answer.complete = status != 100 && call->is_head;
    used = end + 4;
  } else if (answer.headers.contains("content-length")) {
    used = std::stoul(answer.headers["content-length"]);
    if (in_.size() < used) {
      return false;
    }
    answer.body = in_.substr(0, used);
    answer.complete = true;
  } else {
    const std::size_t line = in_.find("\r\n");
    const std::size_t size =
        line == std::string::npos ? 0 : std::stoul(in_.substr(0, line), {}, 16);
    const std::size_t end = size == 0 ? in_.find("\r\n\r\n") : line + size;
    if (end == std::string::npos || in_.size() < end + 4) {
      return false;
    }
    answer.body.append(in_, line + 2, size);
    answer.complete = size == 0;
    answer.trailers = FieldsOfLines(size == 0 ? in_.substr(0, end + 2) : "");
    used = end + 4;
  }
  in_.erase(0, used);
  answer.over = answer.complete;
  return true;
}

void TestClient::Step() {
  if (session_ == nullptr && !unanswered_.empty() && ParseOld(&calls_[unanswered_.front()])) {
    if (calls_[unanswered_.front()].answer.over) {
      unanswered_.pop_front();
    }
  } else if (!Read()) {
    for (auto& [id, call] : calls_) {
      call.answer.over = true;
    }
  } else if (session_ != nullptr) {
    EXPECT_GE(
        nghttp2_session_mem_recv(session_, reinterpret_cast<std::uint8_t*>(in_.data()), in_.size()),
        0);
    in_.clear();
    FlushFrames();
  }
}

const TestClient::Answer& TestClient::Await(Id id,
                                            const std::function<bool(const Answer&)>& is_so) {
  const Answer& answer = calls_[id].answer;
  while (!answer.over && !(is_so && is_so(answer))) {
    Step();
  }
  return answer;
}

bool TestClient::AwaitEnd() {
  while (!ended_) {
    Step();
  }
  return was_sent_away_;
}

TestClient::Answer TestClient::Ask(const std::string& method, const std::string& target,
                                   const Headers& headers, const std::optional<std::string>& body) {
  const Id id = Begin(method, target, headers, body.has_value());
  if (body) {
    SendBody(id, *body, true);
  }
  return Await(id);
}

void TestClient::Cancel(Id id) {
  if (session_ == nullptr) {
    ::close(std::exchange(fd_, -1));
    return;
  }
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL);
  FlushFrames();
}

}  // namespace cairn::net::http::testing
