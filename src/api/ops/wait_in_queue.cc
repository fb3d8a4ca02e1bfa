#include "api/ops/wait_in_queue.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

namespace cairn::ops {
namespace {

// A leftover key blocks the queue while its lease lives, so the delete must outlast an election.
constexpr Micros kLeaveTimeout = 60 * kSecond;

}  // namespace

std::string KeyInQueue(const std::string& name, api::LeaseId lease) {
  std::array<char, 17> digits{};
  char* const end = std::to_chars(digits.data(), digits.data() + digits.size(),
                                  static_cast<std::int64_t>(lease), 16)
                        .ptr;
  return name + "/" + std::string(digits.data(), end);
}

ScanQuery FirstInQueueQuery(const std::string& name) {
  return {.from = name + "/",
          .to = api::EndOfPrefix(name + "/"),
          .shape = {.limit = 1, .sort = SortBy::kCreated}};
}

WaitInQueue::WaitInQueue(Session* session, QueueOptions options, const Timeouts& timeouts)
    : CompositeOp(timeouts),
      session_(session),
      options_(std::move(options)),
      key_(KeyInQueue(options_.name, options_.lease)) {}

void WaitInQueue::Leave() {
  if (ended() || !leave_reason_.ok()) {
    return;
  }
  leave_reason_ = Status::Unavailable("the candidate has left the queue");
  // A write in flight continues: only its answer shows whether there is a key to delete.
  if (phase_ != Phase::kGranting && phase_ != Phase::kEntering) {
    Await(nullptr);
    phase_ = Phase::kLeaving;
  }
}

bool WaitInQueue::HandlesFailure(const Status& /*failure*/) const {
  return phase_ != Phase::kGranting && phase_ != Phase::kEntering;
}

void WaitInQueue::Advance() {
  switch (phase_) {
    case Phase::kNew:
      if (options_.grant_seconds == 0) {
        return Enter();
      }
      phase_ = Phase::kGranting;
      return Await(&grant_.emplace(
          session_,
          Request{.op = cairn::Op::kLease,
                  .value = api::EncodeGrant({options_.lease, options_.grant_seconds})},
          timeouts()));
    case Phase::kGranting:
      return leave_reason_.ok() ? Enter() : End(leave_reason_);
    case Phase::kEntering:
      return OnEntered();
    case Phase::kScanning:
      return OnScanOutput();
    case Phase::kWaiting:
      return OnChanges();
    case Phase::kLeaving:
      return Delete();
    case Phase::kDeleting:
      if (write_->ended()) {
        End(leave_reason_);
      }
  }
}

void WaitInQueue::Enter() {
  // Rewrite the key even if it exists, so that an earlier op that leaves late does not delete it.
  api::Transaction transaction;
  transaction.then.emplace_back(
      api::TxnPut{.key = key_, .value = std::move(options_.value), .lease = options_.lease});
  transaction.then.emplace_back(api::TxnGet{.keys = {key_}, .keys_only = true});
  phase_ = Phase::kEntering;
  Await(&write_.emplace(session_, std::move(transaction), std::vector<ScanShape>(), timeouts()));
}

void WaitInQueue::OnEntered() {
  if (!write_->entries().empty()) {
    created_ = write_->entries().front().created;
    written_revision_ = write_->entries().front().revision;
    may_delete_ = created_ == written_revision_;
  } else if (write_->ended()) {
    write_.reset();
    leave_reason_.ok() ? StartScan() : Delete();
  }
}

void WaitInQueue::StartScan() {
  ScanQuery query = FirstInQueueQuery(options_.name);
  query.shape = {.keys_only = true, .filter = {.max_created = created_}};
  phase_ = Phase::kScanning;
  has_key_ = false;
  predecessor_.reset();
  Await(&scan_.emplace(std::move(query), timeouts()));
}

void WaitInQueue::OnScanOutput() {
  for (const api::Entry& entry : scan_->entries()) {
    if (entry.created == created_) {
      has_key_ = has_key_ || entry.key == key_;
    } else if ((!predecessor_ || entry.created > predecessor_->created) &&
               (options_.is_candidate == nullptr ||
                options_.is_candidate(entry, options_.name + "/"))) {
      predecessor_ = entry;
    }
  }
  if (!scan_->entries().empty()) {
    return;
  }
  if (!scan_->status().ok()) {
    return OnFailure(scan_->status());
  }
  revision_ = scan_->summary().revision;
  if (!predecessor_) {
    return End(has_key_
                   ? Status()
                   : Status(Code::kNotFound, "its key was deleted while it waited in the queue"));
  }
  may_delete_ = true;
  phase_ = Phase::kWaiting;
  Await(&watch_.emplace(WatchQuery{.from = predecessor_->key,
                                   .to = api::KeyAfter(predecessor_->key),
                                   .after = WatchPosition{.revision = revision_},
                                   .keys_only = true,
                                   .stale = options_.watch.stale,
                                   .is_continuation = true,
                                   .wait_ms = options_.watch.wait_ms},
                        timeouts()));
}

void WaitInQueue::OnChanges() {
  if (watch_->ended()) {
    OnFailure(watch_->status());
  } else if (std::ranges::any_of(watch_->entries(), &api::Entry::deleted)) {
    StartScan();
  } else {
    Emit({});
  }
}

void WaitInQueue::OnFailure(const Status& failure) {
  if (failure.code() == Code::kUnavailable || failure.code() == Code::kCompacted) {
    StartScan();
    Emit({});
  } else {
    leave_reason_ = failure;
    Delete();
  }
}

void WaitInQueue::Delete() {
  if (!may_delete_) {
    return End(leave_reason_);
  }
  api::Transaction transaction{.compares = {api::RevisionIs(key_, written_revision_)}};
  transaction.then.emplace_back(api::TxnDelete{.keys = {key_}});
  phase_ = Phase::kDeleting;
  Await(&write_.emplace(session_, std::move(transaction), std::vector<ScanShape>(),
                        Timeouts{.timeout = kLeaveTimeout}));
}

}  // namespace cairn::ops
