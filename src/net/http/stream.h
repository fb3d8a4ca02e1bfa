#pragma once
// An exchange as the server keeps it. Everything that both versions of HTTP have in common is here:
// the bounds on bytes and time, the refusals and the headers of a reply. A protocol only turns bytes
// into calls of a stream, and the stream's output into bytes.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/http/exchange.h"
#include "net/http/pool.h"
#include "net/http/request_head.h"
#include "net/http/server_options.h"

namespace cairn::net::http {

/// A client may send so many bytes of a body before the server has reserved memory for it.
inline constexpr std::size_t kSmallBodyBytes = 32 * 1024;
inline constexpr char kNoRoom[] = "too many large requests: try again in a moment";

/// What all connections of a server share.
struct Site {
  Site(Loop* its_loop, ServerOptions its_options);

  Loop* const loop;
  const ServerOptions options;
  Pool small_requests;  ///< Heads, and bodies without a reservation.
  Pool large_requests;
  Pool replies;
  std::size_t streams = 0;
};

/// What all streams of a connection share.
struct Client {
  Client(Site* its_site, std::function<void()> its_wake);

  Site* const site;
  const std::function<void()> wake;  ///< Asks for a call of Protocol::Produce in this turn.
  Pool::Share small_requests;
  Pool::Share large_requests;
  Pool::Share replies;
  std::size_t working = 0;           ///< Streams that a handler has not finished.
  Micros idle_since;                 ///< When the last of those ended.
  bool is_surplus = false;           ///< There are too many connections: its requests are refused.
  std::shared_ptr<const Peer> peer;  ///< As in Request.
  std::string denial;                ///< As in Request.
};

/// When a client last read or sent a fair amount, so that a trickle counts as nothing.
struct Progress {
  void Add(std::size_t more);

  Micros at = 0;
  std::size_t bytes = 0;
};

class Stream final : public Exchange, public std::enable_shared_from_this<Stream> {
 public:
  /// What the protocol has to send.
  struct Output {
    bool wants_continue = false;  ///< 100 Continue is due.
    std::optional<Reply> head;    ///< Without its body; the protocol takes it.
    bool began = false;
    bool has_length = false;  ///< The head says how long the body is.
    bool ended = false;
    bool aborted = false;
    bool refused = false;
    Headers trailers;
  };

  /// `changed` says that there is new output, or more room for the body.
  Stream(Client* client, int version, std::function<void()> changed);

  // For the protocol.
  RequestHead& head() { return head_; }
  Output& output() { return output_; }
  /// Adds a field to a head that may stay unfinished for long, and counts its memory.
  void TakeField(std::string_view name, std::string_view value);
  /// The head is complete. `last`: no body follows.
  void TakeHead(bool last);
  /// So many more bytes of the body will follow.
  void Announce(std::uint64_t bytes);
  void TakeBody(std::string_view piece, bool last);
  /// Bytes of the body that the client may send now.
  [[nodiscard]] std::size_t room() const;
  [[nodiscard]] bool streamed() const { return input_.streamed; }
  [[nodiscard]] bool has_body() const { return input_.complete; }
  [[nodiscard]] std::string_view unsent() const { return std::string_view(bytes_).substr(sent_); }
  void Sent(std::size_t bytes);
  /// Whether bytes are unsent, and the client has read nothing of them since that time.
  [[nodiscard]] bool IsUnreadSince(Micros time) const;
  /// Refuses the request if its body has stalled, or is late and holds memory that others wait for.
  void CheckBody(Micros now);
  /// Answers in the handler's place, or breaks the reply off if it has begun.
  void Refuse(int status, const std::string& why);
  /// Breaks the reply off, also after its end, and tells the handler.
  void Break();
  /// The protocol is done with the stream. After this the client may be destroyed.
  void Detach();

  [[nodiscard]] const Request& request() const override { return head_.request; }
  [[nodiscard]] bool open() const override { return !output_.ended && !output_.aborted; }
  void OnGone(std::function<void()> gone) override;
  void OnBody(std::function<void(std::string_view, bool)> take) override;
  void Release(std::size_t bytes) override;
  void AllowIdleStart() override { input_.may_start_idle = true; }
  void Send(Reply reply) override;
  void Begin(Reply reply) override;
  void Write(std::string piece) override;
  void End(Headers trailers) override;
  void Abort() override;
  [[nodiscard]] bool HasRoom() const override;
  void WhenRoom(std::size_t bytes, std::function<void()> then) override;

 private:
  struct Input {
    bool streamed = false;
    bool complete = false;
    bool may_start_idle = false;
    std::size_t received = 0;
    std::size_t held = 0;
    Micros awaited_since = 0;
    Progress progress;
  };
  struct Callbacks {
    std::function<void()> gone;
    std::function<void(std::string_view, bool)> take;
    std::function<void()> room;
  };
  enum class Room { kNotAsked, kWaitsForClient, kWaitsForPool, kGranted };

  void Serve();
  /// Runs code of the handler. If it throws, the client gets a 500.
  template <typename Code>
  void Guard(const Code& code);
  /// Counts the request's memory, and asks for more. False: the request was refused.
  bool Account();
  void SetHead(Reply reply, bool whole);
  void Append(std::string piece);
  void OfferRoom();
  void GrantRoom();
  /// The handler's part is over.
  void Close(bool tell);

  Client* const client_;
  const std::function<void()> changed_;
  RequestHead head_;
  Input input_;
  Output output_;
  Callbacks callbacks_;
  bool working_ = false;
  std::string bytes_;  // of the reply's body
  std::size_t sent_ = 0;
  Progress progress_;
  Room room_ = Room::kNotAsked;
  std::size_t room_bytes_ = 0;
  Pool::Claim small_;
  Pool::Claim large_;
  Pool::Claim unread_;
  Pool::Claim reserved_;
};

}  // namespace cairn::net::http
