#pragma once
// A door whose clients are served by a loop with a thread of its own (net/http/loop.h). Calls cross to the
// node's thread in batches, and so do replies, with one wake-up for each batch. Neither thread waits for the
// other's work. Task (task.h) is the way to make calls.
//
// The bridge bounds the bytes of open calls, and those of the replies that nobody has consumed yet. A call
// beyond a bound waits for room before any work is done for it; it never fails for lack of room.
// The node serves the reads of different client connections in turn.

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
#include "node/door/door.h"

namespace cairn::door {

/// Who asks. Null: everybody if the cluster has no keys, and otherwise nobody, who has access to no key.
using CallerPtr = std::shared_ptr<const api::Caller>;

/// The caller of what this program asks for itself. It may read everything.
[[nodiscard]] const CallerPtr& ThisProgram();

class Bridge : public Door {
 public:
  struct Options {
    bool has_keys = false;                                 ///< Only known clients may ask.
    bool awaits_apply = false;                             ///< For all writes, as in InboundCall.
    bool needs_authors = true;                             ///< Likewise.
    bool takes_large_parts = false;                        ///< Likewise.
    std::size_t most_write_bytes = std::size_t{32} << 20;  ///< Of the writes that the node has.
    std::size_t most_reply_bytes = std::size_t{64}
                                   << 20;  ///< Of the replies that are not released.
    std::function<void(const std::string&)> warn = nullptr;  ///< Writes a line to the log.
  };
  /// Takes the reply to a call.
  class Receiver {
   public:
    virtual ~Receiver() = default;
    /// The receiver must pass `bytes` to Release when it has consumed the reply.
    virtual void Receive(api::ReplyBody&& reply, std::size_t bytes) = 0;
    /// The open call, which was hurried, has no change up to this revision. It stays open.
    virtual void ReceiveProgress(Revision /*revision*/) {}
  };
  /// Names an open call.
  using Ticket = std::size_t;

  explicit Bridge(const Options& options);
  ~Bridge() override;
  Bridge(const Bridge&) = delete;
  Bridge& operator=(const Bridge&) = delete;

  // For any thread.
  [[nodiscard]] net::http::Loop& loop() { return loop_; }
  [[nodiscard]] bool has_keys() const { return options_.has_keys; }
  /// The client that has this token; null: there is none.
  [[nodiscard]] CallerPtr WhoHas(const std::string& token) const;
  /// Like WhoHas, but also accepts the token that etcd's Authenticate returns (base/keys/login_token.h).
  [[nodiscard]] CallerPtr WhoHasLogin(const std::string& token) const;
  /// Checks a call against the rights that the caller has now. The node checks them again when it serves the call.
  [[nodiscard]] bool Allows(const CallerPtr& caller, const api::CallBody& call) const;
  /// No reply rests on a later state than this. All zero before the node's first turn.
  [[nodiscard]] NodeFacts facts() const;
  /// How long ago the node's loop last came by.
  [[nodiscard]] Micros SinceLastTurn() const;
  /// When the revision of the node's store last changed, on the clock of net::http::Loop::now.
  [[nodiscard]] Micros changed_at() const { return changed_at_; }

  // For the thread of loop().
  /// The client that the request's certificate names. Otherwise Denied, with a sentence that the log gets,
  /// too. Requires: the request has a peer.
  [[nodiscard]] Result<CallerPtr> WhoShows(const net::http::Request& request) const;
  /// The node serves the call with the rights that the caller has then. `has_room`: the receiver has made
  /// room for the reply, so the call does not wait for other receivers, which may be waiting for that room.
  [[nodiscard]] Ticket Send(const CallerPtr& caller, const void* connection,
                            const api::CallBody& call, bool has_room, Receiver* receiver);
  /// The receiver gets no reply. The node skips the call unless it has begun to serve it.
  void Withdraw(Ticket ticket);
  /// A watch waits no longer for changes, unless the node can report that it has none up to `revision`.
  void Hurry(Ticket ticket, Revision revision);
  void Release(std::size_t bytes);
  /// The replies that are not released have reached their bound, so that reads wait.
  [[nodiscard]] bool crowded() const { return reply_bytes_ >= options_.most_reply_bytes; }
  /// Calls may be waiting for that reason.
  [[nodiscard]] bool delays() const { return crowded() || parks_; }

  // For the node's thread.
  [[nodiscard]] int descriptor() const override { return event_; }
  [[nodiscard]] bool MayReceive() override { return !node_.calls.empty() || has_mail_; }
  void Look() override;
  void Tend() override;
  void StayAlive() override {}
  void Flush() override;
  std::optional<InboundCall> Next() override;
  void Reply(const ReturnAddress& to, const api::ReplyBody& body) override;
  void ReplyWithRange(const ReturnAddress& to, api::RangePart&& part) override;
  void SetCallers(Callers callers, bool plain_links) override;
  void SetFormed(const Hash& /*block_1*/) override {}
  void SetFacts(const NodeFacts& facts) override;
  void ListInterrupted(std::vector<ReturnAddress>* calls) override;
  void ReportIdleWatches(Revision revision,
                         const std::function<bool(const ReturnAddress&)>& is_waiting) override;
  [[nodiscard]] bool CanReply(const ReturnAddress& /*to*/) const override;
  void ReserveReply(ReturnAddress* /*to*/, std::size_t /*bytes*/) override {}
  void Defer(InboundCall call) override { node_.owed.Push(std::move(call)); }
  void ServeDeferred(const std::function<std::size_t(InboundCall&)>& serve,
                     const std::function<bool()>& time_is_up) override;
  [[nodiscard]] bool CanServeDeferred() const override;
  [[nodiscard]] net::Traffic traffic() const override { return {}; }
  [[nodiscard]] std::uint64_t dropped() const override { return 0; }
  [[nodiscard]] std::uint64_t unsent() const override { return unsent_; }

 private:
  // In a ReturnAddress, `connection` is the ticket, `call_id` tells the uses of one ticket apart, `bytes`
  // is the size of a write, and `awaited` is not 0 if the receiver has room.
  struct Notice {
    ReturnAddress call;
    std::optional<Revision> hurries_to;  // Nothing: it withdraws the call.
  };
  struct Returned {
    Ticket ticket = 0;
    api::ReplyBody reply;
    std::size_t bytes = 0;
    Revision progress = 0;  // If it is not 0, there is no reply, and the call stays open.
  };
  /// Returns the oldest call of each client connection in turn.
  class FairQueue {
   public:
    void Push(InboundCall call) { calls_.emplace(call.connection, std::move(call)); }
    [[nodiscard]] InboundCall Pop();
    [[nodiscard]] bool empty() const { return calls_.empty(); }

   private:
    std::multimap<const void*, InboundCall> calls_;
    const void* last_ = nullptr;
  };
  struct Mail {
    std::vector<InboundCall> calls;
    std::vector<Notice> notices;
  };
  struct LoopSide {
    struct Open {
      Receiver* receiver = nullptr;  // null: withdrawn
      ReturnAddress address;
    };
    std::vector<Open> open;  // by ticket
    std::vector<Ticket> free;
    std::uint64_t next_id = 0;
    std::map<std::uint64_t, InboundCall> waiting;  // for room, by id
    std::size_t write_bytes = 0;
    std::size_t withdrawn = 0;  // calls that the node still has
    Mail mail;
    bool dispatches = false;  // at the end of this turn
    std::vector<Returned> replies;
  };
  struct NodeSide {
    struct Open {
      std::uint64_t id = 0;  // 0: answered
      bool withdrawn = false;
      bool hurried = false;
      Revision hurries_to = 0;
    };
    std::vector<Open> open;  // by ticket
    Mail mail;
    std::deque<InboundCall> calls;
    FairQueue owed;
    FairQueue parked;             // until there is room for their replies
    bool prefers_parked = false;  // The two queues take turns.
    std::vector<ReturnAddress> hurried;
    std::vector<Returned> replies;
  };

  [[nodiscard]] bool MustWait(const InboundCall& call) const;
  void Pass(InboundCall&& call);
  void DispatchSoon();
  void Dispatch();
  void Deliver();
  void WakeNode() const;

  void Collect();
  [[nodiscard]] bool IsAhead() const;
  /// What the token or the certificate of a caller stands for now.
  [[nodiscard]] const CallerPtr& PresentSelfOf(const CallerPtr& caller) const;
  /// Gives the call the present rights of its caller. False: nobody waits for it, and it is answered.
  [[nodiscard]] bool Admit(InboundCall* call);
  void Return(const ReturnAddress& to, api::ReplyBody&& reply);

  const Options options_;
  const int event_;
  LoopSide loop_side_;
  NodeSide node_;
  std::atomic<std::size_t> reply_bytes_ = 0;
  std::atomic<std::size_t> crossing_bytes_ = 0;  // the part of them that no receiver has yet
  std::atomic<bool> parks_ = false;
  std::atomic<std::uint64_t> unsent_ = 0;
  std::atomic<Micros> last_turn_;
  std::atomic<Micros> changed_at_ = 0;
  std::atomic<bool> has_mail_ = false;
  mutable std::mutex mutex_;  // for the next six
  Mail mail_;
  std::vector<Returned> replies_;
  NodeFacts facts_;
  std::map<Hash, CallerPtr> callers_;  // by the hashes of their tokens; the node's thread writes it
  std::map<std::string, CallerPtr> certified_;  // the same by their names, and without their tokens
  std::map<std::string, Hash, std::less<>> token_hashes_;  // by the names of their clients
  mutable net::WarnLimiter refusals_{options_.warn};       // for the thread of the loop
  net::http::Loop loop_;
};

}  // namespace cairn::door
