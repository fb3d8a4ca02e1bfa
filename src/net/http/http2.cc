#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <exception>
#include <map>
#include <new>
#include <utility>
#include <vector>

#include "base/common/check.h"
#include "net/http/protocol.h"

namespace cairn::net::http {
namespace {

constexpr std::uint32_t kMaxConcurrentStreams = 1000;
// The connection's window reopens as soon as bytes arrive, so no stream blocks another. The
// streams' windows bound the memory.
constexpr std::int32_t kConnectionWindow = 4 << 20;
// Go clients send a ping with almost every request. To save a packet, the ack goes out with the
// next frames, or after this delay at the latest.
constexpr Micros kMaxPingAckDelay = 10'000;
constexpr std::size_t kMaxPendingPings = 1000;
constexpr std::size_t kFrameHeaderBytes = 9;
// grpc-java waits at least twice as long before it probes a silent connection. More pings could
// stall Go's client, which stops reading while 50 of its acks are queued behind a slow body.
constexpr Micros kHttp2PingInterval = 5 * kSecond;

nghttp2_nv MakeField(std::string_view name, std::string_view value) {
  // nghttp2 only reads the bytes, and converts its own copy of the name to lower case.
  const auto bytes = [](std::string_view text) {
    return const_cast<std::uint8_t*>(reinterpret_cast<const std::uint8_t*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::string_view BytesToView(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

class Http2 final : public Protocol {
 public:
  explicit Http2(ClientContext* client) : client_(client), head_started_at_(Loop::now()) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_option* option = nullptr;
    if (nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&option) == 0) {
      SetCallbacks(callbacks);
      nghttp2_option_set_no_closed_streams(option, 1);
      nghttp2_option_set_no_auto_ping_ack(option, 1);
      nghttp2_option_set_no_auto_window_update(option, 1);
      // RequestHead checks the fields. The library would refuse etcdctl, whose :authority is a URL.
      nghttp2_option_set_no_http_messaging(option, 1);
      // The library would end the connection, with all its watches, after 1,000 canceled calls.
      // Handlers bound the work that outlives a stream (node/ports/bridge.h).
      nghttp2_option_set_stream_reset_rate_limit(option, UINT64_MAX, 0);
      (void)nghttp2_session_server_new2(&session_, callbacks, this, option);
    }
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    if (session_ == nullptr) {
      throw std::bad_alloc();
    }
    const std::array<nghttp2_settings_entry, 2> settings = {
        {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, kMaxConcurrentStreams},
         {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kSmallBodyBytes}}};
    (void)nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
    (void)nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, kConnectionWindow);
  }

  ~Http2() override {
    while (!streams_.empty()) {
      RemoveStream(streams_.begin()->first);
    }
    nghttp2_session_del(session_);
  }

  void Receive(std::string_view bytes) override {
    if (nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                 bytes.size()) < 0) {
      broken_ = true;
    }
  }

  void ReceiveEnd() override { broken_ = true; }
  [[nodiscard]] bool wants_bytes() const override { return !broken_; }

  void Produce(std::size_t target_bytes, std::string* out) override {
    if (broken_) {
      return;
    }
    for (const Id id : changed_) {
      Submit(id);
    }
    changed_.clear();
    if (nghttp2_session_want_write(session_) != 0) {
      AnswerPings();
    }
    const std::uint8_t* frames = nullptr;
    ssize_t bytes = 0;
    out_ = out;
    target_bytes_ = target_bytes;
    while (out->size() < target_bytes &&
           (bytes = nghttp2_session_mem_send(session_, &frames)) > 0) {
      out->append(BytesToView(frames, static_cast<std::size_t>(bytes)));
    }
    broken_ = bytes < 0;
  }

  [[nodiscard]] bool finished() const override {
    return broken_ ||
           (nghttp2_session_want_read(session_) == 0 && nghttp2_session_want_write(session_) == 0);
  }

  void CheckTimeouts(Micros now) override {
    // An unfinished head blocks the whole connection.
    if (head_started_at_ != 0 && now > head_started_at_ + client_->server->options.head_timeout) {
      (void)nghttp2_session_terminate_session(session_, NGHTTP2_ENHANCE_YOUR_CALM);
      client_->wake();
    } else if (client_->is_over_limit) {
      Drain();
    }
    // A gRPC client closes a silent connection, and its ping may be queued behind a slow body. Go's
    // client accepts any frame as proof of liveness, but grpc-java ignores WINDOW_UPDATE.
    if (const std::int32_t bytes = nghttp2_session_get_effective_recv_data_length(session_);
        bytes > 0) {
      (void)nghttp2_submit_window_update(session_, NGHTTP2_FLAG_NONE, 0, bytes);
      if (now >= next_ping_) {
        next_ping_ = now + kHttp2PingInterval;
        (void)nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
      }
      client_->wake();
    }
    for (auto& [id, entry] : streams_) {
      entry.stream->CheckBodyTimeout(now);
      if (entry.linger_deadline != 0 && now > entry.linger_deadline &&
          !std::exchange(entry.reset, true)) {
        (void)nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
        client_->wake();
      }
    }
  }

  void DropUnreadReplies(Micros since, std::size_t keep_bytes) override {
    for (auto& [id, entry] : streams_) {
      // A stream with an open window is not stalled while the client is reading other streams.
      if (entry.stream->IsUnreadSince(since) && client_->server->replies.used() > keep_bytes &&
          (progress_.at <= since ||
           nghttp2_session_get_stream_remote_window_size(session_, id) <= 0)) {
        entry.stream->Cancel();
      }
    }
  }

  void Drain() override {
    if (!std::exchange(draining_, true)) {
      (void)nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE,
                                  nghttp2_session_get_last_proc_stream_id(session_),
                                  NGHTTP2_NO_ERROR, nullptr, 0);
      client_->wake();
    }
  }

 private:
  using Id = std::int32_t;
  struct Entry {
    std::shared_ptr<Stream> stream;
    bool changed = false;
    bool reset = false;
    Micros linger_deadline = 0;
  };

  /// Calls a member function from an nghttp2 callback, which must not throw.
  template <auto kMember, typename Result, typename... Arguments>
  static Result Invoke(void* self, Arguments... arguments) {
    try {
      return (static_cast<Http2*>(self)->*kMember)(arguments...);
    } catch (const std::exception&) {
      return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
  }
  template <auto kMember>
  static int FrameCallback(nghttp2_session* /*session*/, const nghttp2_frame* frame, void* self) {
    return Invoke<kMember, int>(self, frame);
  }

  static void SetCallbacks(nghttp2_session_callbacks* callbacks) {
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks,
                                                            &FrameCallback<&Http2::OnBegin>);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks,
                                                         &FrameCallback<&Http2::OnFrame>);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, &FrameCallback<&Http2::OnSent>);
    nghttp2_session_callbacks_set_on_header_callback(
        callbacks, [](nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                      std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                      std::uint8_t, void* self) {
          return Invoke<&Http2::OnField, int>(self, frame, BytesToView(name, name_size),
                                              BytesToView(value, value_size));
        });
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
        callbacks,
        [](nghttp2_session*, std::uint8_t, Id id, const std::uint8_t* data, std::size_t size,
           void* self) { return Invoke<&Http2::OnData, int>(self, id, BytesToView(data, size)); });
    nghttp2_session_callbacks_set_send_data_callback(
        callbacks, [](nghttp2_session*, nghttp2_frame* frame, const std::uint8_t* header,
                      std::size_t size, nghttp2_data_source*, void* self) {
          return Invoke<&Http2::WriteData, int>(self, frame->hd.stream_id,
                                                BytesToView(header, kFrameHeaderBytes), size);
        });
    nghttp2_session_callbacks_set_on_stream_close_callback(
        callbacks, [](nghttp2_session*, Id id, std::uint32_t, void* self) {
          return Invoke<&Http2::RemoveStream, int>(self, id);
        });
  }

  static bool IsRequest(const nghttp2_frame* frame) {
    return frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST;
  }
  static bool IsLast(const nghttp2_frame* frame) {
    return (frame->hd.type == NGHTTP2_HEADERS || frame->hd.type == NGHTTP2_DATA) &&
           (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  }

  Entry* Find(Id id) {
    return static_cast<Entry*>(nghttp2_session_get_stream_user_data(session_, id));
  }

  int OnBegin(const nghttp2_frame* frame) {
    ServerContext* const server = client_->server;
    const Id id = frame->hd.stream_id;
    head_started_at_ = Loop::now();
    if (!IsRequest(frame)) {
      return 0;
    }
    // Each connection may have one stream, so that other clients can't shut out a health check.
    if ((server->streams >= server->options.max_streams && !streams_.empty()) ||
        streams_.size() >= server->options.max_streams / 4) {
      head_started_at_ = 0;  // nghttp2 does not report the end of this head
      return nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_REFUSED_STREAM);
    }
    auto stream = std::make_shared<Stream>(client_, 20, [this, id] { MarkChanged(id); });
    Entry& entry = streams_.emplace_hint(streams_.end(), id, Entry{std::move(stream)})->second;
    ++server->streams;
    return nghttp2_session_set_stream_user_data(session_, id, &entry);
  }

  int OnField(const nghttp2_frame* frame, std::string_view name, std::string_view value) {
    if (Entry* const entry = Find(frame->hd.stream_id); entry != nullptr && IsRequest(frame)) {
      entry->stream->ReceiveField(name, value);
    }
    return 0;
  }

  int OnData(Id id, std::string_view bytes) {
    if (Entry* const entry = Find(id)) {
      entry->stream->ReceiveBody(bytes, false);
    }
    return nghttp2_session_consume_connection(session_, bytes.size());
  }

  int OnFrame(const nghttp2_frame* frame) {
    head_started_at_ = 0;
    const bool is_ack = (frame->hd.flags & NGHTTP2_FLAG_ACK) != 0;
    if (frame->hd.type == NGHTTP2_PING && !is_ack) {
      return OnPing(frame->ping);
    }
    if (frame->hd.type == NGHTTP2_SETTINGS && is_ack) {  // the windows of open streams have shrunk
      for (const auto& [id, entry] : streams_) {
        MarkChanged(id);
      }
    }
    Entry* const entry = Find(frame->hd.stream_id);
    if (entry == nullptr) {
      return 0;
    }
    if (IsRequest(frame)) {
      entry->stream->ReceiveHead(IsLast(frame));
    } else if (IsLast(frame)) {
      entry->stream->ReceiveBody({}, true);
    } else if (frame->hd.type == NGHTTP2_DATA) {
      MarkChanged(frame->hd.stream_id);
    }
    return 0;
  }

  int OnPing(const nghttp2_ping& ping) {
    if (pings_.empty()) {
      pong_timer_ = client_->server->loop->After(kMaxPingAckDelay, [this] {
        AnswerPings();
        client_->wake();
      });
    }
    std::ranges::copy(ping.opaque_data, pings_.emplace_back().begin());
    return pings_.size() > kMaxPendingPings ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
  }

  void AnswerPings() {
    for (const auto& ping : pings_) {
      (void)nghttp2_submit_ping(session_, NGHTTP2_FLAG_ACK, ping.data());
    }
    pings_.clear();
    pong_timer_.Cancel();
  }

  /// Resets the stream if the client is still sending after the reply has ended. curl 7.88 loses
  /// the reply if the reset follows at once, so an unstreamed body is first discarded for a while.
  int OnSent(const nghttp2_frame* frame) {
    const Id id = frame->hd.stream_id;
    if (!IsLast(frame) || nghttp2_session_get_stream_remote_close(session_, id) != 0) {
      return 0;
    }
    if (Entry* const entry = Find(id); entry != nullptr && !entry->stream->streamed()) {
      entry->linger_deadline = Loop::now() + kLingerTime;
      OpenWindow(id, kMaxDiscardedBytes);
      return 0;
    }
    return nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
  }

  int RemoveStream(Id id) {
    if (const auto node = streams_.extract(id)) {
      --client_->server->streams;
      node.mapped().stream->Detach();
    }
    return 0;
  }

  void MarkChanged(Id id) {
    if (Entry* const entry = Find(id); entry != nullptr && !std::exchange(entry->changed, true)) {
      changed_.push_back(id);
      client_->wake();
    }
  }

  /// Passes the stream's output to nghttp2.
  void Submit(Id id) {
    Entry* const entry = Find(id);
    if (entry == nullptr || entry->reset) {
      return;
    }
    entry->changed = false;
    Stream::Output& output = entry->stream->output();
    if (output.aborted) {
      // After INTERNAL_ERROR etcd's clients reopen a watch; after CANCEL they would abandon it.
      (void)nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id, NGHTTP2_INTERNAL_ERROR);
      entry->reset = true;
      return;
    }
    OpenWindow(id, entry->stream->receive_window());
    if (std::exchange(output.wants_continue, false) && !output.began) {
      const nghttp2_nv status = MakeField(":status", "100");
      (void)nghttp2_submit_headers(session_, NGHTTP2_FLAG_NONE, id, nullptr, &status, 1, nullptr);
    }
    if (!output.head) {
      (void)nghttp2_session_resume_data(session_, id);
      return;
    }
    const Reply reply = *std::exchange(output.head, std::nullopt);
    const std::string status = std::to_string(reply.status);
    fields_ = {MakeField(":status", status), MakeField("content-type", reply.type)};
    AddFields(reply.headers);
    const nghttp2_data_provider body{
        {},
        [](nghttp2_session*, Id stream_id, std::uint8_t*, std::size_t size, std::uint32_t* flags,
           nghttp2_data_source*, void* self) {
          return Invoke<&Http2::MeasureData, ssize_t>(self, stream_id, size, flags);
        }};
    const bool is_complete = output.has_length && entry->stream->unsent().empty();
    (void)nghttp2_submit_response(session_, id, fields_.data(), fields_.size(),
                                  is_complete ? nullptr : &body);
  }

  void OpenWindow(Id id, std::size_t target_window) {
    if (target_window == 0) {
      return;
    }
    constexpr auto kMinWindowIncrement = static_cast<std::int32_t>(kSmallBodyBytes / 2);
    const std::int32_t window =
        nghttp2_session_get_stream_effective_local_window_size(session_, id) -
        nghttp2_session_get_stream_effective_recv_data_length(session_, id);
    const std::int32_t increment = static_cast<std::int32_t>(target_window) - window;
    if (increment >= kMinWindowIncrement || (increment > 0 && window < kMinWindowIncrement)) {
      (void)nghttp2_submit_window_update(session_, NGHTTP2_FLAG_NONE, id, increment);
    }
  }

  void AddFields(const Headers& headers) {
    for (const auto& [name, value] : headers) {
      fields_.push_back(MakeField(name, value));
    }
  }

  /// Returns the length of the stream's next DATA frame, which WriteData then writes.
  ssize_t MeasureData(Id id, std::size_t max_bytes, std::uint32_t* flags) {
    Entry* const entry = Find(id);
    if (entry == nullptr || entry->stream->output().aborted) {
      return NGHTTP2_ERR_DEFERRED;  // until the reset
    }
    Stream& stream = *entry->stream;
    const std::size_t bytes = std::min(stream.unsent_bytes(), max_bytes);
    *flags |= NGHTTP2_DATA_FLAG_NO_COPY;
    if (!stream.output().ended || bytes < stream.unsent_bytes()) {
      return bytes == 0 ? ssize_t{NGHTTP2_ERR_DEFERRED} : static_cast<ssize_t>(bytes);
    }
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (!stream.output().trailers.empty()) {
      *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      fields_.clear();
      AddFields(stream.output().trailers);
      (void)nghttp2_submit_trailer(session_, id, fields_.data(), fields_.size());
    }
    return static_cast<ssize_t>(bytes);
  }

  int WriteData(Id id, std::string_view header, std::size_t bytes) {
    Stream& stream = *streams_.at(id).stream;
    out_->append(header);
    progress_.Add(bytes);
    while (bytes > 0) {
      const std::string_view chunk = stream.unsent().substr(0, bytes);
      CAIRN_CHECK(!chunk.empty(), "a frame is written right after it is measured");
      out_->append(chunk);
      bytes -= chunk.size();
      stream.MarkSent(chunk.size());
    }
    return out_->size() < target_bytes_ ? 0 : NGHTTP2_ERR_PAUSE;
  }

  ClientContext* const client_;
  nghttp2_session* session_ = nullptr;
  std::string* out_ = nullptr;  // These two are the arguments of the running Produce.
  std::size_t target_bytes_ = 0;
  std::map<Id, Entry> streams_;
  std::vector<Id> changed_;
  std::vector<nghttp2_nv> fields_;                  // reused to avoid allocations
  std::vector<std::array<std::uint8_t, 8>> pings_;  // not yet acknowledged
  Loop::Timer pong_timer_;
  Micros next_ping_ = Loop::now() + kHttp2PingInterval;
  Progress progress_;
  Micros head_started_at_;  // also set during the preface; 0 if neither is in progress
  bool draining_ = false;
  bool broken_ = false;
};

}  // namespace

std::unique_ptr<Protocol> NewHttp2(ClientContext* client) {
  return std::make_unique<Http2>(client);
}

}  // namespace cairn::net::http
