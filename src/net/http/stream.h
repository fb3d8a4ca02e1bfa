#pragma once
// The server's implementation of Exchange. It holds the logic that both HTTP versions share: memory
// limits, timeouts, refusals and reply headers. A Protocol only parses input into calls on a
// stream, and serializes the stream's output.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "net/http/exchange.h"
#include "net/http/memory_budget.h"
#include "net/http/request_head.h"
#include "net/http/server_options.h"

namespace cairn::net::http {

/// The bytes of a body that a client may send before the server has reserved memory for it.
inline constexpr std::size_t kSmallBodyBytes = 32 * 1024;
inline constexpr char kOverloadedMessage[] = "too many large requests: try again in a moment";

/// The state that all connections of a server share.
struct ServerContext {
  ServerContext(Loop* event_loop, ServerOptions server_options);

  Loop* const loop;
  const ServerOptions options;
  MemoryBudget small_requests;  ///< Heads, and bodies without a reservation.
  MemoryBudget large_requests;
  MemoryBudget replies;
  std::size_t streams = 0;
};

/// The state that all streams of a connection share.
struct ClientContext {
  ClientContext(ServerContext* server_context, std::function<void()> wake_callback);

  ServerContext* const server;
  const std::function<void()> wake;  ///< Schedules Protocol::Produce for this turn.
  MemoryBudget::Share small_requests;
  MemoryBudget::Share large_requests;
  MemoryBudget::Share replies;
  std::size_t active_streams = 0;    ///< Streams whose handler has not finished.
  Micros idle_since;                 ///< When the last active stream ended.
  bool is_over_limit = false;        ///< Over the connection limit: requests are refused.
  std::shared_ptr<const Peer> peer;  ///< As in Request.
  std::string denial;                ///< As in Request.
};

/// Records when a client last completed 16 KiB of a transfer, so that a trickle does not count.
struct Progress {
  void Add(std::size_t more);

  Micros at = 0;
  std::size_t bytes = 0;
};

class Stream final : public Exchange, public std::enable_shared_from_this<Stream> {
 public:
  /// The output that the protocol has to send.
  struct Output {
    bool wants_continue = false;  ///< 100 Continue is due.
    std::optional<Reply> head;    ///< Without the body. The protocol moves it out.
    bool began = false;
    bool has_length = false;  ///< The length of the body is known.
    bool ended = false;
    bool aborted = false;
    bool refused = false;
    Headers trailers;
  };

  /// `on_change` is called when there is new output or the receive window has grown.
  Stream(ClientContext* client, int version, std::function<void()> on_change);

  // The protocol calls these.
  RequestHead& head() { return head_; }
  Output& output() { return output_; }
  /// Adds a field and charges its memory at once, because the head may stay unfinished for long.
  void ReceiveField(std::string_view name, std::string_view value);
  /// Reports that the head is complete. `last` means that no body follows.
  void ReceiveHead(bool last);
  /// Refuses the request with a 413 if `bytes` more would make the body too large.
  void ExpectBodyBytes(std::uint64_t bytes);
  void ReceiveBody(std::string_view chunk, bool last);
  /// Returns the number of body bytes that the client may send now.
  [[nodiscard]] std::size_t receive_window() const;
  [[nodiscard]] bool streamed() const { return input_.streamed; }
  [[nodiscard]] bool body_complete() const { return input_.complete; }
  [[nodiscard]] std::size_t unsent_bytes() const { return queued_bytes_ - sent_offset_; }
  /// Returns the start of the unsent output. It is empty only if all output is sent.
  [[nodiscard]] std::string_view unsent() const {
    return chunks_.empty() ? std::string_view()
                           : std::string_view(chunks_.front()).substr(sent_offset_);
  }
  /// Requires: `bytes` is at most the size of unsent().
  void MarkSent(std::size_t bytes);
  /// Returns whether output is unsent and the client has made no progress since `time`.
  [[nodiscard]] bool IsUnreadSince(Micros time) const;
  /// Refuses the request if its body has stalled, or is overdue and blocks other connections.
  void CheckBodyTimeout(Micros now);
  /// Replies with an error in place of the handler, or cancels the stream if the reply has begun.
  void Refuse(int status, const std::string& reason);
  /// Aborts the reply, even after End, and runs the handler's OnCancel callback if it is still set.
  void Cancel();
  /// Reports that the protocol is done with the stream. Afterwards `client` may be destroyed.
  void Detach();

  [[nodiscard]] const Request& request() const override { return head_.request; }
  [[nodiscard]] bool open() const override { return !output_.ended && !output_.aborted; }
  void OnCancel(std::function<void()> callback) override;
  void OnBody(std::function<void(std::string_view, bool)> callback) override;
  void Release(std::size_t bytes) override;
  void AllowIdleStart() override { input_.may_start_idle = true; }
  void Send(Reply reply) override;
  void Begin(Reply reply) override;
  void Write(std::string chunk) override;
  void End(Headers trailers) override;
  void Abort() override;
  [[nodiscard]] bool IsWritable() const override;
  [[nodiscard]] bool HasSpareCapacity(std::size_t bytes) const override;
  void WhenWritable(std::size_t bytes, std::function<void()> callback) override;

 private:
  struct Input {
    bool streamed = false;
    bool complete = false;
    bool may_start_idle = false;
    std::size_t received = 0;
    std::size_t unreleased = 0;
    Micros waiting_since = 0;
    Progress progress;
  };
  struct Callbacks {
    std::function<void()> on_cancel;
    std::function<void(std::string_view, bool)> on_body;
    std::function<void()> on_writable;
  };
  enum class WriteWait { kNone, kAwaitsClient, kAwaitsMemory, kGranted };

  void Serve();
  /// Runs the handler's code. If it throws, sends a 500, or cancels a reply that has begun.
  template <typename Code>
  void RunHandler(const Code& code);
  /// Updates the request's memory claims. Returns false if the request was refused.
  bool ChargeMemory();
  void SetHead(Reply reply, bool whole);
  void Append(std::string chunk);
  void CheckWritable();
  void NotifyWritable();
  /// Ends the handler's part. If `notify` is set, runs its OnCancel callback later in this turn.
  void Close(bool notify);

  ClientContext* const client_;
  const std::function<void()> on_change_;
  RequestHead head_;
  Input input_;
  Output output_;
  Callbacks callbacks_;
  bool is_active_ = false;
  std::list<std::string> chunks_;  // The output. No chunk is empty or completely sent.
  std::size_t queued_bytes_ = 0;   // The size of all chunks.
  std::size_t sent_offset_ = 0;    // Into the first chunk.
  Progress progress_;
  WriteWait write_wait_ = WriteWait::kNone;
  std::size_t requested_bytes_ = 0;
  MemoryBudget::Claim small_claim_;
  MemoryBudget::Claim large_claim_;
  MemoryBudget::Claim unsent_claim_;
  MemoryBudget::Claim reserved_claim_;
};

}  // namespace cairn::net::http
