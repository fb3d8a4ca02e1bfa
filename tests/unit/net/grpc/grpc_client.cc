#include "tests/unit/net/grpc/grpc_client.h"

#include <gtest/gtest.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>

#include "net/grpc/framing.h"
#include "tests/unit/net/ports.h"

namespace cairn::net::grpc::testing {

struct GrpcClient::Callbacks {
  static GrpcClient* Self(void* user) { return static_cast<GrpcClient*>(user); }

  static ssize_t OnRead(nghttp2_session* /*session*/, std::int32_t id, std::uint8_t* room,
                        std::size_t size, std::uint32_t* flags, nghttp2_data_source* /*source*/,
                        void* user) {
    Outgoing& outgoing = Self(user)->outgoing_[id];
    const std::size_t bytes = std::min(size, outgoing.bytes.size());
    if (bytes == 0 && !outgoing.is_last) {
      return NGHTTP2_ERR_DEFERRED;
    }
    std::memcpy(room, outgoing.bytes.data(), bytes);
    outgoing.bytes.erase(0, bytes);
    if (outgoing.is_last && outgoing.bytes.empty()) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    }
    return static_cast<ssize_t>(bytes);
  }
  static int OnHeader(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                      const std::uint8_t* name, std::size_t name_size, const std::uint8_t* value,
                      std::size_t value_size, std::uint8_t /*flags*/, void* user) {
    Reply& reply = Self(user)->replies_[frame->hd.stream_id];
    const std::string_view key(reinterpret_cast<const char*>(name), name_size);
    const std::string text(reinterpret_cast<const char*>(value), value_size);
    if (key == ":status") {
      reply.http_status = text;
    } else if (key == "grpc-status") {
      reply.code = text;
    } else if (key == "grpc-message") {
      reply.text = text;
    }
    return 0;
  }
  static int OnData(nghttp2_session* session, std::uint8_t /*flags*/, std::int32_t id,
                    const std::uint8_t* data, std::size_t size, void* user) {
    nghttp2_session_consume_connection(session, size);
    if (const auto paused = Self(user)->paused_.find(id); paused != Self(user)->paused_.end()) {
      paused->second += size;
    } else {
      nghttp2_session_consume_stream(session, id, size);
    }
    Reader& reader = Self(user)->readers_.try_emplace(id, std::size_t{256} << 20U).first->second;
    reader.Add({reinterpret_cast<const char*>(data), size});
    std::string message;
    while (reader.Next(&message) == Reader::ReadResult::kMessage) {
      Self(user)->replies_[id].messages.push_back(message);
    }
    return 0;
  }
  static int OnFrame(nghttp2_session* /*session*/, const nghttp2_frame* frame, void* user) {
    Self(user)->pinged_ |= frame->hd.type == NGHTTP2_PING;
    Self(user)->went_away_ |= frame->hd.type == NGHTTP2_GOAWAY;
    return 0;
  }
  static int OnClose(nghttp2_session* /*session*/, std::int32_t id, std::uint32_t why, void* user) {
    Self(user)->replies_[id].is_reset = why != NGHTTP2_NO_ERROR;
    return 0;
  }
};

GrpcClient::GrpcClient(std::uint16_t port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  const sockaddr_in address = net::testing::Loopback(port);
  EXPECT_EQ(::connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  const int on = 1;  // A window update must not wait for an acknowledgement.
  ::setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const timeval patience{30, 0};  // ends a broken run only
  ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  nghttp2_session_callbacks_set_on_header_callback(callbacks, &Callbacks::OnHeader);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, &Callbacks::OnData);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, &Callbacks::OnFrame);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, &Callbacks::OnClose);
  nghttp2_option* option = nullptr;
  nghttp2_option_new(&option);
  nghttp2_option_set_no_auto_window_update(option, 1);
  nghttp2_session_client_new2(&session_, callbacks, this, option);
  nghttp2_option_del(option);
  nghttp2_session_callbacks_del(callbacks);
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
  Flush();
}

GrpcClient::~GrpcClient() {
  nghttp2_session_del(session_);
  ::close(fd_);
}

void GrpcClient::Flush() {
  const std::uint8_t* bytes = nullptr;
  for (ssize_t size = 0; (size = nghttp2_session_mem_send(session_, &bytes)) > 0;) {
    (void)::send(fd_, bytes, static_cast<std::size_t>(size), MSG_NOSIGNAL);
  }
}

std::int32_t GrpcClient::Begin(const std::string& path, const Headers& headers,
                               const std::string& server) {
  Headers all = {{":method", "POST"},
                 {":scheme", "http"},
                 {":path", path},
                 {":authority", server},
                 {"content-type", "application/grpc"},
                 {"te", "trailers"}};
  all.insert(all.end(), headers.begin(), headers.end());
  std::vector<nghttp2_nv> fields;
  for (auto& [name, value] : all) {
    fields.push_back({reinterpret_cast<std::uint8_t*>(name.data()),
                      reinterpret_cast<std::uint8_t*>(value.data()), name.size(), value.size(),
                      NGHTTP2_NV_FLAG_NONE});
  }
  const nghttp2_data_provider provider{{}, &Callbacks::OnRead};
  const std::int32_t id =
      nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(), &provider, nullptr);
  EXPECT_GT(id, 0);
  Flush();
  return id;
}

void GrpcClient::Send(std::int32_t call, const std::string& bytes) {
  outgoing_[call].bytes += bytes;
  nghttp2_session_resume_data(session_, call);
  Flush();
}

void GrpcClient::EndRequest(std::int32_t call) {
  outgoing_[call].is_last = true;
  nghttp2_session_resume_data(session_, call);
  Flush();
}

void GrpcClient::Reset(std::int32_t call) {
  nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, call, NGHTTP2_CANCEL);
  Flush();
}

void GrpcClient::Pause(std::int32_t call) { paused_.try_emplace(call); }

void GrpcClient::Resume(std::int32_t call) {
  nghttp2_session_consume_stream(session_, call, paused_.extract(call).mapped());
  Flush();
}

bool GrpcClient::Read() {
  std::array<std::uint8_t, 16384> buffer;
  const ssize_t count = ::recv(fd_, buffer.data(), buffer.size(), 0);
  const bool goes_on = count > 0 && nghttp2_session_mem_recv(session_, buffer.data(),
                                                             static_cast<std::size_t>(count)) >= 0;
  EXPECT_TRUE(goes_on) << "the connection has ended";
  Flush();
  return goes_on;
}

const GrpcClient::Reply& GrpcClient::Await(std::int32_t call,
                                           const std::function<bool(const Reply&)>& is_so) {
  while (!is_so(replies_[call]) && Read()) {
  }
  return replies_[call];
}

void GrpcClient::Ping() {
  pinged_ = false;
  nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
  Flush();
  while (!pinged_ && Read()) {
  }
}

bool GrpcClient::EndsWithGoAway() {
  std::array<std::uint8_t, 16384> buffer;
  ssize_t count = 0;
  while ((count = ::recv(fd_, buffer.data(), buffer.size(), 0)) > 0) {
    (void)nghttp2_session_mem_recv(session_, buffer.data(), static_cast<std::size_t>(count));
  }
  return went_away_ && (count == 0 || errno == ECONNRESET);
}

GrpcClient::Reply GrpcClient::Call(const std::string& path, const std::string& message,
                                   const Headers& headers, const std::string& server) {
  const std::int32_t call = Begin(path, headers, server);
  Send(call, Frame(message));
  EndRequest(call);
  return Await(call, [](const Reply& reply) { return !reply.code.empty() || reply.is_reset; });
}

}  // namespace cairn::net::grpc::testing
