#include "net/http/stream.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <exception>
#include <utility>

namespace cairn::net::http {
namespace {

// A stream is writable while fewer bytes than this are unsent.
constexpr std::size_t kRoomBytes = 64 * 1024;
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

Site::Site(Loop* its_loop, ServerOptions its_options)
    : loop(its_loop),
      options(std::move(its_options)),
      small_requests(loop, options.most_request_bytes / 2),
      large_requests(loop, options.most_request_bytes / 2),
      replies(loop, options.most_reply_bytes / 2) {}

Client::Client(Site* its_site, std::function<void()> its_wake)
    : site(its_site),
      wake(std::move(its_wake)),
      small_requests{&site->small_requests},
      large_requests{&site->large_requests},
      replies{&site->replies},
      idle_since(Loop::now()) {}

void Progress::Add(std::size_t more) {
  constexpr std::size_t kFairBytes = 16 * 1024;
  bytes += more;
  if (bytes >= kFairBytes) {
    *this = {.at = Loop::now()};
  }
}

Stream::Stream(Client* client, int version, std::function<void()> changed)
    : client_(client),
      changed_(std::move(changed)),
      small_(&client->small_requests),
      large_(&client->large_requests),
      unread_(&client->replies),
      reserved_(&client->replies) {
  head_.request.version = version;
  head_.request.connection = client;
}

template <typename Code>
void Stream::Guard(const Code& code) {
  try {
    code();
  } catch (const std::exception& error) {
    if (open() && output_.began) {
      Break();
    } else if (open()) {
      Close(true);
      Send({.status = 500, .type = "text/plain", .body = error.what()});
    }
  }
}

void Stream::TakeField(std::string_view name, std::string_view value) {
  constexpr std::size_t kUsualHeadBytes = 1024;
  if (head_.bytes + value.size() > kUsualHeadBytes && client_->small_requests.full()) {
    return head_.Refuse(503, kNoRoom);
  }
  head_.Add(name, value);
  small_.Set(head_.bytes);
}

void Stream::TakeHead(bool last) {
  const ServerOptions& options = client_->site->options;
  if (client_->is_surplus) {
    head_.Refuse(503, "too many connections: try again in a moment");
  }
  head_.Finish();
  head_.request.peer = client_->peer;
  head_.request.denial = client_->denial;
  input_.streamed = request().version == 20 && options.streams && options.streams(request());
  input_.awaited_since = Loop::now();
  if (!input_.streamed && head_.length > options.most_body_bytes) {
    head_.Refuse(413, kBodyTooLarge);
  }
  if (head_.refusal != 0) {
    return Refuse(head_.refusal, head_.why);
  }
  if (!Account()) {
    return;
  }
  if (head_.wants_continue && !last) {
    output_.wants_continue = true;
    changed_();
  }
  if (input_.streamed) {
    Serve();
  }
  if (last) {
    TakeBody({}, true);
  }
}

void Stream::Announce(std::uint64_t bytes) {
  if (open() && bytes > client_->site->options.most_body_bytes - input_.received) {
    Refuse(413, kBodyTooLarge);
  }
}

void Stream::TakeBody(std::string_view piece, bool last) {
  if (!open() || input_.complete) {
    return;
  }
  if (input_.streamed && input_.held == 0) {
    input_.awaited_since = Loop::now();
  }
  input_.received += piece.size();
  input_.held += piece.size();
  input_.progress.Add(piece.size());
  input_.complete = last;
  if (!input_.streamed && input_.received > client_->site->options.most_body_bytes) {
    return Refuse(413, kBodyTooLarge);
  }
  if (head_.length && (last ? input_.received != head_.length : input_.received > head_.length)) {
    return Refuse(400, "the body does not have the length that Content-Length states");
  }
  if (!Account()) {
    return;
  }
  if (!input_.streamed) {
    head_.request.body += piece;
    if (last) {
      Serve();
    }
  } else if (auto take = std::exchange(callbacks_.take, nullptr)) {
    Guard([&] { take(piece, last); });  // may close the exchange and drop the callbacks
    if (open() && !last && !callbacks_.take) {
      callbacks_.take = std::move(take);
    }
  }
}

bool Stream::Account() {
  const std::size_t most = client_->site->options.most_body_bytes;
  const std::size_t expected = input_.streamed ? input_.held : head_.length.value_or(input_.held);
  if (input_.complete || expected < kSmallBodyBytes) {
    large_.StopWaiting();
    large_.Set(input_.complete ? std::min(large_.bytes(), input_.held) : 0);
  } else if (large_.bytes() == 0 && !large_.waits()) {
    // The extra byte lets the server detect that a body of unknown length is too large.
    large_.Await(input_.streamed ? most : head_.length.value_or(most) + 1, [this] {
      input_.awaited_since = Loop::now();
      changed_();
    });
  }
  const std::size_t before = small_.bytes();
  small_.Set(sizeof(Stream) + head_.bytes + input_.held - std::min(input_.held, large_.bytes()));
  if (small_.bytes() > before && client_->small_requests.full()) {
    Refuse(503, kNoRoom);
  }
  return open();
}

std::size_t Stream::room() const {
  const std::size_t most = std::max(kSmallBodyBytes, large_.bytes());
  return open() && !input_.complete ? most - std::min(most, input_.held) : 0;
}

void Stream::Release(std::size_t bytes) {
  if (!open() || !input_.streamed || bytes == 0) {
    return;
  }
  input_.held -= std::min(input_.held, bytes);
  (void)Account();
  if (!input_.complete) {
    input_.awaited_since = Loop::now();
    changed_();
  }
}

void Stream::CheckBody(Micros now) {
  const bool rests =
      input_.streamed && (input_.received > 0 || input_.may_start_idle) && input_.held == 0;
  const Micros timeout = client_->site->options.patience;
  if (!open() || input_.complete || rests || input_.awaited_since == 0 ||
      now < input_.awaited_since + timeout ||
      (now < input_.progress.at + timeout && !client_->large_requests.is_in_the_way())) {
    return;
  }
  if (large_.waits()) {
    Refuse(503, kNoRoom);
  } else {
    Refuse(408, "the body did not come to its end in time; nothing was changed");
  }
}

void Stream::Serve() {
  working_ = true;
  ++client_->working;
  Guard([this] { client_->site->options.serve(shared_from_this()); });
}

void Stream::Refuse(int status, const std::string& why) {
  if (output_.began) {
    return Break();
  }
  const auto& refusal = client_->site->options.refusal;
  output_.refused = true;
  Close(true);
  // The request's memory is no longer charged, so keep only the fields that the reply needs.
  const Request refused = std::exchange(
      head_.request,
      {.method = request().method == "HEAD" ? "HEAD" : "", .version = request().version});
  input_.held = 0;
  small_.Drop();
  large_.Drop();
  Send(refusal ? refusal(refused, status, why)
               : Reply{.status = status, .type = "text/plain", .body = why + "\n"});
}

void Stream::OnGone(std::function<void()> gone) {
  if (open()) {
    callbacks_.gone = std::move(gone);
  }
}

void Stream::OnBody(std::function<void(std::string_view, bool)> take) {
  if (open()) {
    callbacks_.take = std::move(take);
  }
}

void Stream::SetHead(Reply reply, bool whole) {
  const bool may_have_body = reply.status != 204 && reply.status != 304;
  if (!input_.streamed) {
    reply.headers.emplace_back("X-Content-Type-Options", "nosniff");
    reply.headers.emplace_back("Date", DateNow());
    if (whole && may_have_body) {
      reply.headers.emplace_back("Content-Length", std::to_string(reply.body.size()));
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
  changed_();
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

void Stream::Append(std::string piece) {
  if (piece.empty()) {
    return;
  }
  if (bytes_.empty()) {
    bytes_ = std::move(piece);
    progress_ = {.at = Loop::now()};
  } else {
    if (sent_ >= bytes_.size() / 2) {
      bytes_ = std::string(unsent());
      sent_ = 0;
    }
    bytes_ += piece;
  }
  unread_.Set(bytes_.size());
  if (room_ == Room::kNotAsked) {
    reserved_.Drop();
  }
}

void Stream::Write(std::string piece) {
  if (open() && output_.began) {
    Append(std::move(piece));
    changed_();
  }
}

void Stream::End(Headers trailers) {
  if (open() && output_.began) {
    output_.trailers = std::move(trailers);
    output_.ended = true;
    Close(false);
    changed_();
  }
}

void Stream::Abort() {
  if (open()) {
    Close(false);
    Break();
  }
}

void Stream::Break() {
  if (!output_.aborted) {
    Detach();
    changed_();
  }
}

void Stream::Detach() {
  if (std::exchange(output_.aborted, true)) {
    return;
  }
  Close(true);
  std::string().swap(bytes_);
  sent_ = 0;
  small_.Drop();
  large_.Drop();
  unread_.Drop();
}

void Stream::Close(bool tell) {
  if (std::exchange(working_, false) && --client_->working == 0) {
    client_->idle_since = Loop::now();
  }
  room_ = Room::kNotAsked;
  large_.StopWaiting();
  reserved_.Drop();
  if (callbacks_.gone || callbacks_.take || callbacks_.room) {
    // The callbacks may own the caller, so their destruction is deferred too.
    client_->site->loop->Defer([dropped = std::exchange(callbacks_, {}), tell] {
      if (tell && dropped.gone) {
        dropped.gone();
      }
    });
  }
}

void Stream::Sent(std::size_t bytes) {
  sent_ += bytes;
  progress_.Add(bytes);
  if (sent_ == bytes_.size()) {
    std::string().swap(bytes_);
    sent_ = 0;
    unread_.Set(0);
  }
  OfferRoom();
}

bool Stream::IsUnreadSince(Micros time) const { return !bytes_.empty() && progress_.at <= time; }

bool Stream::HasRoom() const { return open() && unsent().size() < kRoomBytes; }

void Stream::WhenRoom(std::size_t bytes, std::function<void()> then) {
  if (!open()) {
    return;
  }
  reserved_.Drop();
  callbacks_.room.swap(then);
  room_bytes_ = bytes;
  room_ = Room::kWaitsForClient;
  OfferRoom();
}

void Stream::OfferRoom() {
  if (room_ != Room::kWaitsForClient || !HasRoom()) {
    return;
  }
  if (sent_ >= kRoomBytes) {  // Frees the sent prefix, which could block the reservation.
    bytes_ = std::string(unsent());
    sent_ = 0;
    unread_.Set(bytes_.size());
  }
  if (room_bytes_ <= kRoomBytes) {
    return GrantRoom();
  }
  room_ = Room::kWaitsForPool;
  reserved_.Await(room_bytes_, [this] { GrantRoom(); });
}

void Stream::GrantRoom() {
  room_ = Room::kGranted;
  client_->site->loop->Defer([self = shared_from_this()] {
    if (self->room_ == Room::kGranted) {
      self->room_ = Room::kNotAsked;
      self->Guard(std::exchange(self->callbacks_.room, nullptr));
    }
  });
}

}  // namespace cairn::net::http
