#pragma once
// Bridge is the base of a client port whose clients are served by an event loop on its own thread
// (net/http/loop.h). Calls cross to the node's thread in batches, and so do replies, with one
// wake-up per batch. Neither thread waits for the other's work. Make calls through Task (task.h).
//
// The bridge limits the bytes of open calls and of unconsumed replies. A call over a limit waits
// before any work is done for it, and never fails for lack of capacity. The node serves the reads
// of different client connections round-robin.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "net/http/loop.h"
#include "net/http/message.h"
#include "net/wire/warn_limiter.h"
#include "node/ports/authenticate.h"
#include "node/ports/client_port.h"

namespace cairn::ports {

/// A liveness probe fails once Bridge::TimeSinceLastTurn reaches this. A slow disk takes less.
inline constexpr Micros kLivenessTimeout = 15 * kSecond;

class Bridge : public ClientPort {
 public:
  struct Options {
    bool has_keys = false;  ///< Only known clients may make calls.
    // These three flags are copied into every InboundCall.
    bool awaits_apply = false;
    bool needs_authors = true;
    bool takes_large_parts = false;
    /// For the writes in flight at the node.
    std::size_t max_write_bytes = std::size_t{32} << 20;
    std::size_t max_reply_bytes = std::size_t{64} << 20;     ///< For the replies not yet released.
    std::function<void(const std::string&)> warn = nullptr;  ///< Writes a line to the log.
  };
  class Receiver {
   public:
    virtual ~Receiver() = default;
    /// Handles the reply. The receiver must pass `bytes` to Release once it has consumed it.
    virtual void Receive(api::ReplyBody&& reply, std::size_t bytes) = 0;
  };
  /// Identifies an open call.
  using Ticket = std::size_t;

  explicit Bridge(const Options& options);
  ~Bridge() override;
  Bridge(const Bridge&) = delete;
  Bridge& operator=(const Bridge&) = delete;

  // Thread-safe.
  [[nodiscard]] net::http::Loop& loop() { return loop_; }
  [[nodiscard]] bool has_keys() const { return options_.has_keys; }
  /// Returns a table at least as new as the state of any reply. Never null.
  [[nodiscard]] access::CallerTablePtr callers() const;
  /// Checks the caller's current permissions. The node checks them again when it serves the call.
  [[nodiscard]] bool IsAllowed(const CallerPtr& caller, const api::CallBody& call) const;
  /// Returns a state at least as new as that of any reply; all zero before the node's first turn.
  [[nodiscard]] NodeFacts facts() const;
  /// Returns the time since the node's event loop last ticked this port.
  [[nodiscard]] Micros TimeSinceLastTurn() const;
  /// Returns when the store's revision last changed, on the clock of net::http::Loop::now.
  [[nodiscard]] Micros revision_changed_at() const { return revision_changed_at_; }

  // Only for the thread of loop().
  /// Returns the owner of `token`, or of the request's certificate if the token is empty. The
  /// errors are those of authenticate.h, and a refused certificate is logged.
  [[nodiscard]] Result<CallerPtr> Authenticate(const net::http::Request& request,
                                               const std::string& token) const;
  /// Submits a call. The node applies the permissions that the caller has when the call is served.
  /// `has_reservation` means that the receiver has reserved capacity for the reply. The call then
  /// does not wait for other receivers, which may themselves be waiting for that capacity.
  [[nodiscard]] Ticket Send(const CallerPtr& caller, const void* connection,
                            const api::CallBody& call, bool has_reservation, Receiver* receiver);
  /// Abandons a call: the receiver gets no reply, and the node skips it unless it has begun.
  void Withdraw(Ticket ticket);
  /// Makes a watch call return now, as if its wait had expired.
  void Interrupt(Ticket ticket);
  void Release(std::size_t bytes);
  /// Returns whether the unreleased replies have reached their limit, so that reads must wait.
  [[nodiscard]] bool is_full() const { return reply_bytes_ >= options_.max_reply_bytes; }
  /// Returns whether calls may be waiting for reply capacity.
  [[nodiscard]] bool is_throttling() const { return is_full() || has_parked_calls_; }

  // Only for the node's thread.
  [[nodiscard]] int descriptor() const override { return event_fd_; }
  [[nodiscard]] bool MayReceive() override { return !node_side_.calls.empty() || has_batch_; }
  void Poll() override;
  void Tick() override;
  void StayAlive() override {}
  void Flush() override;
  std::optional<InboundCall> Next() override;
  void Reply(const ReturnAddress& to, const api::ReplyBody& body) override;
  void ReplyWithRange(const ReturnAddress& to, api::RangePart&& part) override;
  void SetCallers(const access::CallerTablePtr& callers) override;
  void SetFormed(const Hash& /*block_1*/) override {}
  void SetFacts(const NodeFacts& facts) override;
  void ListInterrupted(std::vector<ReturnAddress>* calls) override;
  [[nodiscard]] bool CanReply(const ReturnAddress& /*to*/) const override;
  void ReserveReply(ReturnAddress* /*to*/, std::size_t /*bytes*/) override {}
  void Defer(InboundCall call) override { node_side_.deferred.Push(std::move(call)); }
  void ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                     const std::function<bool()>& time_is_up) override;
  [[nodiscard]] bool CanServeDeferred() const override;
  [[nodiscard]] net::Traffic traffic() const override { return {}; }
  [[nodiscard]] std::uint64_t dropped() const override { return 0; }
  [[nodiscard]] std::uint64_t unsent() const override { return unsent_; }

 private:
  // In a ReturnAddress, `connection` is the ticket, `call_id` distinguishes the uses of a ticket,
  // `bytes` is the size of a write, and `reserved_bytes` is nonzero if there is a reservation.
  struct Interruption {
    ReturnAddress call;
    bool is_withdrawn = false;
  };
  struct OutboundReply {
    Ticket ticket = 0;
    api::ReplyBody reply;
    std::size_t bytes = 0;
  };
  /// Returns the oldest call of each client connection, round-robin.
  class FairQueue {
   public:
    void Push(InboundCall call) { calls_.emplace(call.connection, std::move(call)); }
    [[nodiscard]] InboundCall Pop();
    [[nodiscard]] bool empty() const { return calls_.empty(); }

   private:
    std::multimap<const void*, InboundCall> calls_;
    const void* last_connection_ = nullptr;
  };
  struct CallBatch {
    std::vector<InboundCall> calls;
    std::vector<Interruption> interruptions;
  };
  struct LoopSide {
    struct OpenCall {
      Receiver* receiver = nullptr;  // Null if the call is withdrawn.
      ReturnAddress address;
    };
    std::vector<OpenCall> open;  // Indexed by ticket.
    std::vector<Ticket> free_tickets;
    std::uint64_t next_id = 0;
    std::map<std::uint64_t, InboundCall> throttled;  // Waiting for capacity, by call id.
    std::size_t write_bytes = 0;
    std::size_t withdrawn = 0;  // Withdrawn calls that the node has not answered yet.
    CallBatch batch;
    bool is_dispatch_scheduled = false;
    std::vector<OutboundReply> replies;
  };
  struct NodeSide {
    struct OpenCall {
      std::uint64_t id = 0;  // 0 once the call is answered.
      bool withdrawn = false;
      bool interrupted = false;
    };
    std::vector<OpenCall> open;  // Indexed by ticket.
    CallBatch batch;
    std::deque<InboundCall> calls;
    FairQueue deferred;
    FairQueue parked;             // Waiting for reply capacity.
    bool prefers_parked = false;  // Alternates between the two queues.
    std::vector<ReturnAddress> interrupted;
    std::vector<OutboundReply> replies;
  };

  /// Returns the value of InboundCall::remote, or "" for the default.
  [[nodiscard]] virtual std::string DescribeRemote(const void* /*connection*/) const { return ""; }
  [[nodiscard]] bool MustWait(const InboundCall& call) const;
  void Enqueue(InboundCall&& call);
  void DispatchSoon();
  void Dispatch();
  void Deliver();
  void WakeNode() const;

  void DrainInbox();
  [[nodiscard]] bool IsAheadOfLoop() const;
  /// Answers a withdrawn call and returns false.
  [[nodiscard]] bool Admit(const InboundCall& call);
  void QueueReply(const ReturnAddress& to, api::ReplyBody&& reply);

  const Options options_;
  const int event_fd_;
  LoopSide loop_side_;
  NodeSide node_side_;
  std::atomic<std::size_t> reply_bytes_ = 0;
  std::atomic<std::size_t> undelivered_bytes_ = 0;  // The part that no receiver has yet.
  std::atomic<bool> has_parked_calls_ = false;
  std::atomic<std::uint64_t> unsent_ = 0;
  std::atomic<Micros> last_turn_;
  std::atomic<Micros> revision_changed_at_ = 0;
  std::atomic<bool> has_batch_ = false;
  mutable std::mutex mutex_;  // Guards the next four members.
  CallBatch inbox_;
  std::vector<OutboundReply> replies_;
  NodeFacts facts_;
  access::CallerTablePtr callers_;
  mutable net::WarnLimiter denial_log_{options_.warn};  // Only for the loop's thread.
  net::http::Loop loop_;
};

}  // namespace cairn::ports
