#pragma once
// Sessions: exactly-once application of requests (R10).
//
// A session is a client id with the outcomes of its last requests. It begins with the first request
// of an unknown client, whatever its sequence, if that is surely no retry of a request whose
// session was evicted. To show this, the request names a decided slot that the client knew before
// its session began (session_base). `horizon` is the greatest slot at which any evicted session had
// been last used. A session that began after session_base was last used after it, so with
// session_base >= horizon this one was never evicted. Otherwise the outcome is kUnknownOutcome.
//
// Within a session each sequence is applied once, in any order (several requests may be in flight).
// Outcomes below first_open are forgotten, because the client says that it has them; a request
// below the session's first_open is answered with kUnknownOutcome. A session remembers at most
// kMaxOpenRequests outcomes, because a request must lie that close to its own first_open.
//
// kUsage depends only on the request's own bytes (no client, no sequence, a sequence below its
// first_open or too far above), so a copy of it that is decided later can't be applied either.
// kUnknownOutcome, too, is the answer to every later copy, because the horizon never goes back.
//
// Room is bounded, in sessions (max_sessions) and in outcomes: every session may keep
// kFairOutcomes, and what all sessions keep beyond that must fit into kFairOutcomes x max_sessions
// (but at least into what one session may have open). To make room, the sessions that were unused
// for longest are evicted, but only those at rest: not used for `rest` of block time. The client of
// a session that was used later may still ask for the outcome of a request, and would be told
// "unknown". So if no session is at rest, the new request is refused (kFull): it is not applied,
// and nothing is remembered of it. A later copy of it may be applied, so kFull tells a client of
// one transmission only (core/replica/client_requests.cc).
//
// A retry that gets a remembered outcome does not count as a use of the session. All of this
// depends only on the requests and the times of blocks, in order (R11).
//
// A session belongs to the author that began it. Requests of others for it are refused (kDenied). An
// author has a kAuthorPart-th of the sessions at most. To begin another one, it gives up its own one that
// was unused for longest.
//
// A session in the table: u8 version=4 | 16 bytes, author | u64 last use (a count of all uses of sessions, so that the
// order of use survives) | u64 slot of the last use | u64 time of that block | u64 first_open | u32
// count | per remembered outcome, ascending: u64 sequence, u8 code, u64 slot, u64 revision.

#include <algorithm>
#include <list>
#include <map>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/common/block.h"
#include "base/common/coding.h"
#include "base/common/limits.h"
#include "core/kv/outcome.h"
#include "core/kv/table.h"

namespace cairn::kv {

class Sessions {
 public:
  /// Loads the sessions and the horizon from the table, which is not owned and must outlive this
  /// object. Requires: max_sessions above 0.
  Sessions(Table* table, std::uint64_t max_sessions, Micros rest = kSessionRest);

  /// Returns the outcome if the request must not be applied (it was, or that is unknown, or there
  /// is no room); nothing if the caller must apply it now and Record the outcome. `slot` and `time`
  /// are the block's.
  std::optional<Outcome> Begin(const Request& request, Slot slot, Micros time);
  /// Requires: Begin has just returned nothing for this request.
  void Record(const Request& request, const Outcome& outcome);
  /// Writes into the table what the block changed, each session once.
  void EndBlock();

  /// kDenied if the session is another author's.
  [[nodiscard]] std::optional<Outcome> Recall(ClientId client, Sequence sequence,
                                              const Author& author = {}) const;
  /// False if Begin would now refuse the request (kFull) in a block of that time.
  [[nodiscard]] bool HasRoomFor(const Request& request, Micros time) const;
  [[nodiscard]] std::size_t size() const { return sessions_.size(); }
  /// Number of outcomes that all sessions remember.
  [[nodiscard]] std::size_t outcomes() const { return outcomes_; }
  [[nodiscard]] Slot horizon() const { return horizon_; }

 private:
  struct OnDurable {
    Sequence sequence = 0;
    Outcome outcome;
  };
  /// Longest unused first.
  using ByUse = std::list<ClientId>;
  struct Session {
    Author author;
    std::uint64_t last_use = 0;
    Slot last_slot = 0;
    Micros last_time = 0;
    Sequence first_open = 0;
    std::vector<OnDurable> outcomes;  // ascending by sequence, from first_open on
    ByUse::iterator place;            // in by_use_
    ByUse::iterator own_place;        // in of_author_, if there is an author
    bool changed = false;             // is in changed_
  };

  static std::optional<Outcome> Find(const Session& session, Sequence sequence);
  static Session Parse(std::string_view bytes);
  void Load();
  /// Adds the session to the orders of use, as the last one.
  void Enlist(ClientId client, Session& session);
  void Use(ClientId client, Session& session, Slot slot, Micros time);
  void Forget(Session& session, Sequence below);
  void Evict(ClientId client);
  /// The session that must go before the author can begin another one.
  [[nodiscard]] std::optional<ClientId> InTheWayOf(const Author& author) const;
  /// Whether the session may be evicted.
  [[nodiscard]] bool Rests(ClientId client, Micros time) const {
    return time >= sessions_.at(client).last_time + rest_;
  }
  /// Whether the longest unused session rests and is another client's. Requires: one exists.
  [[nodiscard]] bool AnotherRests(ClientId client, Micros time) const {
    return by_use_.front() != client && Rests(by_use_.front(), time);
  }
  [[nodiscard]] bool OutcomesAreFull() const {
    return outcomes_ >= std::max(kFairOutcomes * max_sessions_, kMaxOpenRequests);
  }
  void Save(ClientId client, Session& session);

  Table* table_;
  std::uint64_t max_sessions_;
  Micros rest_;
  std::size_t outcomes_ = 0;
  std::uint64_t uses_ = 0;
  Slot horizon_ = 0;
  std::unordered_map<ClientId, Session> sessions_;
  ByUse by_use_;
  std::map<Author, ByUse> of_author_;
  Session* begun_ = nullptr;  // Of the request that is now applied.
  // Of the present block.
  std::vector<ClientId> changed_;
  std::vector<ClientId> evicted_;
  std::string record_;  // Kept only to reuse its memory.
};

}  // namespace cairn::kv
