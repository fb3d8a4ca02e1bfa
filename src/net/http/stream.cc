#include "net/http/stream.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <exception>
#include <utility>

namespace cairn::net::http {
namespace {

// A stream is writable while fewer bytes than this are unsent.
constexpr std::size_t kWritableThresholdBytes = 64 * 1024;
constexpr std::size_t kMaxSpareBacklogBytes = 1024 * 1024;
// Chunks are joined up to this size. Larger ones are queued without a copy.
constexpr std::size_t kMaxJoinedBytes = 16 * 1024;
constexpr char kBodyTooLarge[] = "a value has 1,552 KiB at most; nothing was read or changed";

/// RFC 9110, section 5.6.7. The names are English, because cairn never sets LC_TIME.
std::string DateNow() {
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  ::gmtime_r(&now, &utc);
  std::array<char, 80> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &utc)};
}

}  // namespace

ServerContext::ServerContext(Loop* event_loop, ServerOptions server_options)
    : loop(event_loop),
      options(std::move(server_options)),
      small_requests(loop, options.max_request_bytes / 2),
      large_requests(loop, options.max_request_bytes / 2),
      replies(loop, options.max_reply_bytes / 2) {}

ClientContext::ClientContext(ServerContext* server_context, std::function<void()> wake_callback)
    : server(server_context),
      wake(std::move(wake_callback)),
      small_requests{&server->small_requests},
      large_requests{&server->large_requests},
      replies{&server->replies},
      idle_since(Loop::now()) {}

void Progress::Add(std::size_t more) {
  constexpr std::size_t kMinProgressBytes = 16 * 1024;
  bytes += more;
  if (bytes >= kMinProgressBytes) {
    *this = {.at = Loop::now()};
  }
}

Stream::Stream(ClientContext* client, int version, std::function<void()> on_change)
    : client_(client),
      on_change_(std::move(on_change)),
      small_claim_(&client->small_requests),
      large_claim_(&client->large_requests),
      unsent_claim_(&client->replies),
      reserved_claim_(&client->replies) {
  head_.request.version = version;
  head_.request.connection = client;
}

template <typename Code>
void Stream::RunHandler(const Code& code) {
  try {
    code();
  } catch (const std::exception& error) {
    if (open() && output_.began) {
      Cancel();
    } else if (open()) {
      Close(true);
      Send({.status = 500, .type = "text/plain", .body = error.what()});
    }
  }
}

void Stream::ReceiveField(std::string_view name, std::string_view value) {
  constexpr std::size_t kTypicalHeadBytes = 1024;
  if (head_.bytes + value.size() > kTypicalHeadBytes && client_->small_requests.full()) {
    return head_.Refuse(503, kOverloadedMessage);
  }
  head_.Add(name, value);
  small_claim_.Set(head_.bytes);
}

void Stream::ReceiveHead(bool last) {
  const ServerOptions& options = client_->server->options;
  if (client_->is_over_limit) {
    head_.Refuse(503, "too many connections: try again in a moment");
  }
  head_.Finish();
  head_.request.peer = client_->peer;
  head_.request.denial = client_->denial;
  input_.streamed =
      request().version == 20 && options.is_streamed && options.is_streamed(request());
  input_.waiting_since = Loop::now();
  if (!input_.streamed && head_.content_length > options.max_body_bytes) {
    head_.Refuse(413, kBodyTooLarge);
  }
  if (head_.refusal_status != 0) {
    return Refuse(head_.refusal_status, head_.refusal_reason);
  }
  if (!ChargeMemory()) {
    return;
  }
  if (head_.wants_continue && !last) {
    output_.wants_continue = true;
    on_change_();
  }
  if (input_.streamed) {
    Serve();
  }
  if (last) {
    ReceiveBody({}, true);
  }
}

void Stream::ExpectBodyBytes(std::uint64_t bytes) {
  if (open() && bytes > client_->server->options.max_body_bytes - input_.received) {
    Refuse(413, kBodyTooLarge);
  }
}

void Stream::ReceiveBody(std::string_view chunk, bool last) {
  if (!open() || input_.complete) {
    return;
  }
  if (input_.streamed && input_.unreleased == 0) {
    input_.waiting_since = Loop::now();
  }
  input_.received += chunk.size();
  input_.unreleased += chunk.size();
  input_.progress.Add(chunk.size());
  input_.complete = last;
  if (!input_.streamed && input_.received > client_->server->options.max_body_bytes) {
    return Refuse(413, kBodyTooLarge);
  }
  if (head_.content_length &&
      (last ? input_.received != head_.content_length : input_.received > head_.content_length)) {
    return Refuse(400, "the body does not have the length that Content-Length states");
  }
  if (!ChargeMemory()) {
    return;
  }
  if (!input_.streamed) {
    head_.request.body += chunk;
    if (last) {
      Serve();
    }
  } else if (auto callback = std::exchange(callbacks_.on_body, nullptr)) {
    RunHandler([&] { callback(chunk, last); });  // may close the exchange and drop the callbacks
    if (open() && !last && !callbacks_.on_body) {
      callbacks_.on_body = std::move(callback);
    }
  }
}

bool Stream::ChargeMemory() {
  const std::size_t limit = client_->server->options.max_body_bytes;
  const std::size_t expected =
      input_.streamed ? input_.unreleased : head_.content_length.value_or(input_.unreleased);
  if (input_.complete || expected < kSmallBodyBytes) {
    large_claim_.StopWaiting();
    large_claim_.Set(input_.complete ? std::min(large_claim_.bytes(), input_.unreleased) : 0);
  } else if (large_claim_.bytes() == 0 && !large_claim_.is_waiting()) {
    // The extra byte lets the server detect that a body of unknown length is too large.
    large_claim_.Await(input_.streamed ? limit : head_.content_length.value_or(limit) + 1, [this] {
      input_.waiting_since = Loop::now();
      on_change_();
    });
  }
  const std::size_t before = small_claim_.bytes();
  small_claim_.Set(sizeof(Stream) + head_.bytes + input_.unreleased -
                   std::min(input_.unreleased, large_claim_.bytes()));
  if (small_claim_.bytes() > before && client_->small_requests.full()) {
    Refuse(503, kOverloadedMessage);
  }
  return open();
}

std::size_t Stream::receive_window() const {
  const std::size_t limit = std::max(kSmallBodyBytes, large_claim_.bytes());
  return open() && !input_.complete ? limit - std::min(limit, input_.unreleased) : 0;
}

void Stream::Release(std::size_t bytes) {
  if (!open() || !input_.streamed || bytes == 0) {
    return;
  }
  input_.unreleased -= std::min(input_.unreleased, bytes);
  (void)ChargeMemory();
  if (!input_.complete) {
    input_.waiting_since = Loop::now();
    on_change_();
  }
}

void Stream::CheckBodyTimeout(Micros now) {
  const bool is_idle =
      input_.streamed && (input_.received > 0 || input_.may_start_idle) && input_.unreleased == 0;
  const Micros timeout = client_->server->options.idle_timeout;
  if (!open() || input_.complete || is_idle || input_.waiting_since == 0 ||
      now < input_.waiting_since + timeout ||
      (now < input_.progress.at + timeout && !client_->large_requests.blocks_others())) {
    return;
  }
  if (large_claim_.is_waiting()) {
    Refuse(503, kOverloadedMessage);
  } else {
    Refuse(408, "the body did not come to its end in time; nothing was changed");
  }
}

void Stream::Serve() {
  is_active_ = true;
  ++client_->active_streams;
  RunHandler([this] { client_->server->options.handler(shared_from_this()); });
}

void Stream::Refuse(int status, const std::string& reason) {
  if (output_.began) {
    return Cancel();
  }
  const auto& refusal = client_->server->options.refusal_reply;
  output_.refused = true;
  Close(true);
  // The request's memory is no longer charged, so keep only the fields that the reply needs.
  const Request refused = std::exchange(
      head_.request,
      {.method = request().method == "HEAD" ? "HEAD" : "", .version = request().version});
  input_.unreleased = 0;
  small_claim_.Drop();
  large_claim_.Drop();
  Send(refusal ? refusal(refused, status, reason)
               : Reply{.status = status, .type = "text/plain", .body = reason + "\n"});
}

void Stream::OnCancel(std::function<void()> callback) {
  if (open()) {
    callbacks_.on_cancel = std::move(callback);
  }
}

void Stream::OnBody(std::function<void(std::string_view, bool)> callback) {
  if (open()) {
    callbacks_.on_body = std::move(callback);
  }
}

void Stream::SetHead(Reply reply, bool whole) {
  const bool may_have_body = reply.status != 204 && reply.status != 304;
  if (!input_.streamed) {
    reply.headers.emplace_back("X-Content-Type-Options", "nosniff");
    reply.headers.emplace_back("Date", DateNow());
    if (whole && may_have_body) {
      reply.headers.emplace_back("Content-Length", std::to_string(reply.body.size()));
    } else if (!whole) {  // Without this header, nginx holds the chunks back.
      reply.headers.emplace_back("X-Accel-Buffering", "no");
    }
  }
  std::string body = std::exchange(reply.body, {});
  const bool has_body = may_have_body && request().method != "HEAD";
  output_.head = std::move(reply);
  output_.began = true;
  output_.has_length = whole || !has_body;
  if (has_body) {
    Append(std::move(body));
  }
  if (output_.has_length) {
    output_.ended = true;
    Close(!whole);
  }
  on_change_();
}

void Stream::Send(Reply reply) {
  if (open() && !output_.began) {
    SetHead(std::move(reply), true);
  }
}

void Stream::Begin(Reply reply) {
  if (open() && !output_.began) {
    SetHead(std::move(reply), false);
  }
}

void Stream::Append(std::string chunk) {
  if (chunk.empty()) {
    return;
  }
  if (chunks_.empty()) {
    progress_ = {.at = Loop::now()};
  }
  queued_bytes_ += chunk.size();
  if (!chunks_.empty() && chunks_.back().size() + chunk.size() <= kMaxJoinedBytes) {
    chunks_.back() += chunk;
  } else {
    chunks_.push_back(std::move(chunk));
  }
  unsent_claim_.Set(queued_bytes_);
  if (write_wait_ == WriteWait::kNone) {
    reserved_claim_.Drop();
  }
}

void Stream::Write(std::string chunk) {
  if (open() && output_.began) {
    Append(std::move(chunk));
    on_change_();
  }
}

void Stream::End(Headers trailers) {
  if (open() && output_.began) {
    output_.trailers = std::move(trailers);
    output_.ended = true;
    Close(false);
    on_change_();
  }
}

void Stream::Abort() {
  if (open()) {
    Close(false);
    Cancel();
  }
}

void Stream::Cancel() {
  if (!output_.aborted) {
    Detach();
    on_change_();
  }
}

void Stream::Detach() {
  if (std::exchange(output_.aborted, true)) {
    return;
  }
  Close(true);
  chunks_.clear();
  queued_bytes_ = sent_offset_ = 0;
  small_claim_.Drop();
  large_claim_.Drop();
  unsent_claim_.Drop();
}

void Stream::Close(bool notify) {
  if (std::exchange(is_active_, false) && --client_->active_streams == 0) {
    client_->idle_since = Loop::now();
  }
  write_wait_ = WriteWait::kNone;
  large_claim_.StopWaiting();
  reserved_claim_.Drop();
  if (callbacks_.on_cancel || callbacks_.on_body || callbacks_.on_writable) {
    // The callbacks may own the caller, so their destruction is deferred too.
    client_->server->loop->Defer([dropped = std::exchange(callbacks_, {}), notify] {
      if (notify && dropped.on_cancel) {
        dropped.on_cancel();
      }
    });
  }
}

void Stream::MarkSent(std::size_t bytes) {
  sent_offset_ += bytes;
  progress_.Add(bytes);
  if (!chunks_.empty() && sent_offset_ == chunks_.front().size()) {
    chunks_.pop_front();
    queued_bytes_ -= std::exchange(sent_offset_, 0);
    unsent_claim_.Set(queued_bytes_);
  }
  CheckWritable();
}

bool Stream::IsUnreadSince(Micros time) const { return !chunks_.empty() && progress_.at <= time; }

bool Stream::IsWritable() const { return open() && unsent_bytes() < kWritableThresholdBytes; }

bool Stream::HasSpareCapacity(std::size_t bytes) const {
  return open() && unsent_bytes() < kMaxSpareBacklogBytes && client_->replies.HasSpare(bytes);
}

void Stream::WhenWritable(std::size_t bytes, std::function<void()> callback) {
  if (!open()) {
    return;
  }
  reserved_claim_.Drop();
  callbacks_.on_writable.swap(callback);
  requested_bytes_ = bytes;
  write_wait_ = WriteWait::kAwaitsClient;
  CheckWritable();
}

void Stream::CheckWritable() {
  if (write_wait_ != WriteWait::kAwaitsClient || !IsWritable()) {
    return;
  }
  if (sent_offset_ >= kWritableThresholdBytes) {  // The sent part could block the reservation.
    std::string(unsent()).swap(chunks_.front());
    queued_bytes_ -= std::exchange(sent_offset_, 0);
    unsent_claim_.Set(queued_bytes_);
  }
  if (requested_bytes_ <= kWritableThresholdBytes) {
    return NotifyWritable();
  }
  write_wait_ = WriteWait::kAwaitsMemory;
  reserved_claim_.Await(requested_bytes_, [this] { NotifyWritable(); });
}

void Stream::NotifyWritable() {
  write_wait_ = WriteWait::kGranted;
  client_->server->loop->Defer([self = shared_from_this()] {
    if (self->write_wait_ == WriteWait::kGranted) {
      self->write_wait_ = WriteWait::kNone;
      self->RunHandler(std::exchange(self->callbacks_.on_writable, nullptr));
    }
  });
}

}  // namespace cairn::net::http
