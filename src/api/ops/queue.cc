#include "api/ops/queue.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace cairn::ops {
namespace {

// A leftover key blocks the queue while its lease lives, so the delete must outlast an election.
constexpr Micros kPatienceToLeave = 60 * kSecond;

}  // namespace

std::string KeyInQueue(const std::string& name, api::LeaseId lease) {
  std::array<char, 17> digits{};
  char* const end = std::to_chars(digits.data(), digits.data() + digits.size(),
                                  static_cast<std::int64_t>(lease), 16)
                        .ptr;
  return name + "/" + std::string(digits.data(), end);
}

Query FirstInQueue(const std::string& name) {
  return {.from = name + "/",
          .to = api::EndOfPrefix(name + "/"),
          .shape = {.limit = 1, .sort = SortBy::kCreated}};
}

Queue::Queue(Session* session, Candidacy candidacy, const Terms& terms)
    : Compound(terms),
      session_(session),
      candidacy_(std::move(candidacy)),
      key_(KeyInQueue(candidacy_.name, candidacy_.lease)) {}

void Queue::Leave() {
  if (ended() || !why_.ok()) {
    return;
  }
  why_ = Status::Unavailable("the candidate has left the queue");
  // A write in flight continues: only its answer shows whether there is a key to delete.
  if (phase_ != Phase::kGranting && phase_ != Phase::kEntering) {
    Await(nullptr);
    phase_ = Phase::kLeaving;
  }
}

bool Queue::Survives(const Status& /*failure*/) const {
  return phase_ != Phase::kGranting && phase_ != Phase::kEntering;
}

void Queue::Advance() {
  switch (phase_) {
    case Phase::kNew:
      if (candidacy_.grant_seconds == 0) {
        return Enter();
      }
      phase_ = Phase::kGranting;
      return Await(&grant_.emplace(
          session_,
          Request{.op = cairn::Op::kLease,
                  .value = api::EncodeGrant({candidacy_.lease, candidacy_.grant_seconds})},
          terms()));
    case Phase::kGranting:
      return why_.ok() ? Enter() : End(why_);
    case Phase::kEntering:
      return TakeEntry();
    case Phase::kLooking:
      return TakeRead();
    case Phase::kWaiting:
      return TakeChanges();
    case Phase::kLeaving:
      return Delete();
    case Phase::kDeleting:
      if (write_->ended()) {
        End(why_);
      }
  }
}

void Queue::Enter() {
  // Rewrite the key even if it exists, so that an earlier op that leaves late does not delete it.
  api::Transaction transaction;
  transaction.then.emplace_back(
      api::TxnPut{.key = key_, .value = std::move(candidacy_.value), .lease = candidacy_.lease});
  transaction.then.emplace_back(api::TxnGet{.keys = {key_}, .keys_only = true});
  phase_ = Phase::kEntering;
  Await(&write_.emplace(session_, std::move(transaction), std::vector<Shape>(), terms()));
}

void Queue::TakeEntry() {
  if (!write_->entries().empty()) {
    created_ = write_->entries().front().created;
    written_ = write_->entries().front().revision;
    may_delete_ = created_ == written_;
  } else if (write_->ended()) {
    write_.reset();
    why_.ok() ? Look() : Delete();
  }
}

void Queue::Look() {
  Query query = FirstInQueue(candidacy_.name);
  query.shape = {.keys_only = true, .filter = {.most_created = created_}};
  phase_ = Phase::kLooking;
  has_key_ = false;
  found_.reset();
  Await(&scan_.emplace(std::move(query), terms()));
}

void Queue::TakeRead() {
  for (const api::Entry& entry : scan_->entries()) {
    if (entry.created == created_) {
      has_key_ = has_key_ || entry.key == key_;
    } else if ((!found_ || entry.created > found_->created) &&
               (candidacy_.is_candidate == nullptr ||
                candidacy_.is_candidate(entry, candidacy_.name + "/"))) {
      found_ = entry;
    }
  }
  if (!scan_->entries().empty()) {
    return;
  }
  if (!scan_->status().ok()) {
    return TakeFailure(scan_->status());
  }
  revision_ = scan_->summary().revision;
  if (!found_) {
    return End(has_key_
                   ? Status()
                   : Status(Code::kNotFound, "its key was deleted while it waited in the queue"));
  }
  may_delete_ = true;
  phase_ = Phase::kWaiting;
  Await(&watch_.emplace(WatchQuery{.from = found_->key,
                                   .to = api::KeyAfter(found_->key),
                                   .after = Position{.revision = revision_},
                                   .keys_only = true,
                                   .stale = candidacy_.watch.stale,
                                   .goes_on = true,
                                   .wait_ms = candidacy_.watch.wait_ms},
                        terms()));
}

void Queue::TakeChanges() {
  if (watch_->ended()) {
    TakeFailure(watch_->status());
  } else if (std::ranges::any_of(watch_->entries(), &api::Entry::deleted)) {
    Look();
  } else {
    Emit({});
  }
}

void Queue::TakeFailure(const Status& failure) {
  if (failure.code() == Code::kUnavailable || failure.code() == Code::kCompacted) {
    Look();
    Emit({});
  } else {
    why_ = failure;
    Delete();
  }
}

void Queue::Delete() {
  if (!may_delete_) {
    return End(why_);
  }
  api::Transaction transaction{.compares = {api::RevisionIs(key_, written_)}};
  transaction.then.emplace_back(api::TxnDelete{.keys = {key_}});
  phase_ = Phase::kDeleting;
  Await(&write_.emplace(session_, std::move(transaction), std::vector<Shape>(),
                        Terms{.patience = kPatienceToLeave}));
}

}  // namespace cairn::ops
