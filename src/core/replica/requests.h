#pragma once
// Requests in progress. There are two books, for two roles that a node can have at once:
//
//   Waiting     requests of clients connected to this node, wherever the leader is
//   Proposals   at the leader: requests to be sealed into blocks, and who is told afterwards
//
// When the leader changes, every node forwards the waiting requests of its own clients to the new
// leader; sessions make that safe (R10). So a deposed leader may simply forget its Proposals.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/operation.h"
#include "api/status_report.h"
#include "base/common/block.h"
#include "base/common/limits.h"
#include "core/replica/peer_message.h"
#include "core/replica/queue_load.h"

namespace cairn::replica {

/// The most that one turn forwards, applies and reads, plus one item. kBesideValue is the size of a
/// request or an answer beside its key and value.
inline constexpr std::size_t kRequestsATurn = 512;
inline constexpr std::size_t kBytesATurn = kMaxBlockBytes;
inline constexpr std::size_t kBesideValue = 256;

/// One request of a client that is connected to this node.
struct WaitingRequest {
  bool is_write = false;
  Request request;  ///< For reads only the key and the author are used.
  Micros since = 0;
  Micros parked_at = 0;
  NodeId handed_to = 0;       ///< The node that it was forwarded to (may be this one); 0: parked.
  std::uint32_t in_play = 0;  ///< Forwards that may still lead to its application.
  std::optional<api::LeaseCall> lease = {};    ///< For questions about leases, which are reads.
  std::optional<api::ManageCall> manage = {};  ///< For calls of admins, which travel like reads.
  api::UsersRevision checked_at = 0;           ///< See Sender.
};

class Waiting {
 public:
  /// Requires: the token is new.
  void Add(Token token, WaitingRequest request);
  /// Null if it was answered already.
  [[nodiscard]] const WaitingRequest* Find(Token token) const;
  /// The request is answered. Requires: it waits.
  void Remove(Token token, Micros now);
  /// The request was forwarded to `node`. Requires: it waits.
  void HandTo(Token token, NodeId node);
  /// Call it after HandTo for a write that goes to another node. Returns true if an equal write is on its way
  /// there already. This one then need not be sent: it shares that answer, or is parked again if none comes.
  [[nodiscard]] bool JoinEqualWrite(Token token);
  /// Returns the token under which exactly this write is on its way to the leader, if it is.
  [[nodiscard]] std::optional<Token> FindForwarded(const Request& request) const;
  /// The writes that share the answer of this one. They must be answered first. Requires: it waits.
  [[nodiscard]] std::set<Token> RepeatsOf(Token token) const;
  /// The node that it was forwarded to did nothing with it. Requires: it waits.
  void TakeBack(Token token, Micros now);
  /// Requests that no leader has now, at most `most`, those parked for longest first.
  [[nodiscard]] std::vector<Token> Parked(std::size_t most) const;
  /// The leader that had the requests is gone: all are parked again.
  void ParkAll(Micros now);
  /// At most `most` requests that arrived `expire` ago, or were parked `park` ago, or earlier.
  [[nodiscard]] std::vector<Token> Overdue(Micros now, Micros park, Micros expire,
                                           std::size_t most);

  [[nodiscard]] std::size_t size() const { return requests_.size(); }
  [[nodiscard]] std::size_t parked() const { return parked_.size(); }
  [[nodiscard]] const QueueLoad& load() const { return load_; }
  [[nodiscard]] const std::map<Token, WaitingRequest>& all() const { return requests_; }

 private:
  /// A write that was sent to the leader, and the equal writes that came after it.
  struct Forwarded {
    Token sent = 0;
    std::set<Token> repeats = {};
  };

  WaitingRequest& At(Token token);
  void Park(Token token, Micros now);
  /// Takes the request out of `forwarded_`, and parks the writes that waited for its answer.
  void ForgetForward(Token token, const Request& request, Micros now);

  std::map<Token, WaitingRequest> requests_;
  // Indexes, so that not every tick must look at all waiting requests.
  std::set<std::pair<Micros, Token>> parked_;  // by the time of parking
  std::deque<Token> arrivals_;                 // oldest first; some may be answered
  std::map<std::pair<ClientId, Sequence>, Forwarded> forwarded_;
  QueueLoad load_;
};

/// Where the answer to a request goes: a token at a node.
struct Origin {
  NodeId node = 0;
  Token token = 0;

  friend bool operator==(const Origin&, const Origin&) = default;
};

class Proposals {
 public:
  /// Queues the request, or only adds the origin if the same request is already open.
  void Add(const Origin& origin, const Request& request, api::UsersRevision checked_at = 0);
  /// Returns Sender::checked_at of the request's first copy. Requires: the request is open.
  [[nodiscard]] api::UsersRevision CheckedAt(const Request& request) const {
    return open_.at({request.client, request.sequence}).checked_at;
  }
  /// What a request costs those who apply it beyond its own size, as bytes of a block.
  using Load = std::function<std::size_t(const Request&)>;
  /// Takes requests for the block at `slot`, at least one if any waits, up to the limits. A kAuth
  /// request ends the batch. Requires: slot > 0.
  std::vector<Request> TakeBatch(
      Slot slot, std::size_t max_requests, std::size_t max_bytes,
      const Load& load = [](const Request& request) { return api::ApplyCost(request); });
  /// The request is decided. Returns who must be told.
  std::vector<Origin> Finish(ClientId client, Sequence sequence);
  /// The block at `slot` refused the request. Returns who must be told: nobody if the request is in
  /// a later block, too.
  std::vector<Origin> Refuse(ClientId client, Sequence sequence, Slot slot);
  /// This node no longer leads. Returns the origins of requests in no block: surely not applied.
  std::vector<Origin> Clear();
  /// Forgets the requests that are in no block yet, but those that `stays` accepts, and returns their origins.
  std::vector<Origin> ClearQueue(const std::function<bool(const Request&)>& stays = {});

  /// Number of open requests, including those in blocks.
  [[nodiscard]] std::size_t size() const { return open_.size(); }
  [[nodiscard]] bool IsOpen(ClientId client, Sequence sequence) const {
    return open_.contains({client, sequence});
  }
  [[nodiscard]] bool queued() const { return !queue_.empty(); }
  [[nodiscard]] std::size_t queue_size() const { return queue_.size(); }
  /// Of the requests that are in no block yet.
  [[nodiscard]] const QueueLoad& load() const { return load_; }
  /// For printQueue.
  [[nodiscard]] std::vector<api::QueueEntry> Describe() const;

 private:
  using Key = std::pair<ClientId, Sequence>;
  struct Open {
    std::string what;
    Slot slot = 0;  // 0: queued
    std::vector<Origin> origins;
    api::UsersRevision checked_at = 0;
  };

  std::deque<Request> queue_;
  QueueLoad load_;
  std::map<Key, Open> open_;
};

/// At the leader: reads. One quorum round confirms all that wait (R9).
class Reads {
 public:
  struct Pending {
    Origin origin;
    std::string key;
    Micros since = 0;
    std::optional<api::LeaseCall> lease = {};
    Author author = {};
    std::optional<api::ManageCall> manage = {};
    api::UsersRevision checked_at = 0;  ///< See Sender.
    Slot slot = 0;  ///< Once it is confirmed: the state must have reached this slot.
  };
  /// Whether answers may be sent to the node now.
  using Open = std::function<bool(NodeId)>;

  void Add(Pending read);
  /// Adds a read that needs no round. It reads at `slot` or later.
  void AddConfirmed(Pending read, Slot slot);
  /// Whether calls about leases may join a round. They wait until a leader knows the leases' ages.
  void AdmitLeases(bool admitted) { admits_leases_ = admitted; }
  /// Whether a round would have reads.
  [[nodiscard]] bool waiting() const {
    return !waiting_.empty() || (admits_leases_ && !of_leases_.empty());
  }
  [[nodiscard]] std::size_t size() const;
  /// Of all reads that are here.
  [[nodiscard]] const QueueLoad& load() const { return load_; }
  /// Begins a round for all reads that wait now; they read at slot `decided` or later. It takes
  /// kMaxRenewalsPerProbe calls about leases at most. Requires: no read is in a round.
  void BeginRound(Slot decided);
  [[nodiscard]] std::vector<Pending>& in_round() { return in_round_; }
  /// The round is confirmed. Its reads also wait for `slot`.
  void EndRound(Slot slot = 0);
  /// Makes the confirmed reads from before `oldest` wait for a round, if their slot is not decided.
  void Unconfirm(Slot decided, Micros oldest);
  /// Takes a confirmed read whose slot `applied` has reached. The open nodes take turns.
  std::optional<Pending> TakeReady(Slot applied, const Open& open);
  /// Whether TakeReady has one.
  [[nodiscard]] bool HasReady(Slot applied, const Open& open) const {
    return NextReady(applied, open) != 0;
  }
  /// Forgets the confirmed reads and the waiting calls about leases from before `oldest`: the nodes
  /// that sent them have given them up, and a node that takes no answers must not fill the memory.
  void Forget(Micros oldest);
  /// This node no longer leads. Returns who waited.
  std::vector<Origin> Clear();

 private:
  [[nodiscard]] NodeId NextReady(Slot applied, const Open& open) const;
  Pending TakeFirst(NodeId node);

  std::vector<Pending> waiting_;
  std::deque<Pending> of_leases_;
  bool admits_leases_ = false;
  std::vector<Pending> in_round_;
  std::map<NodeId, std::deque<Pending>> confirmed_;  // by origin; none is empty
  NodeId served_ = 0;                                // the node that was served last
  QueueLoad load_;
  Slot round_slot_ = 0;
};

}  // namespace cairn::replica
