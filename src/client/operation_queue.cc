#include "client/operation_queue.h"

#include <utility>

#include "base/common/limits.h"

namespace cairn::client {
namespace {

constexpr std::size_t kMaxInFlight = 512;
constexpr std::size_t kMaxBytesInFlight = std::size_t{4} << 20;
constexpr Micros kCloseTimeout = kSecond;

std::size_t SizeOf(const Operation& operation) {
  return operation.key.size() + operation.value.size();
}

OperationResult ClosedResult() {
  return ErrorResult(Code::kUnavailable, "the client was closed before this was sent");
}

}  // namespace

void OperationQueue::Submit(Operation operation, const Options& options, bool is_bounded,
                            Callback<OperationResult> done) {
  if (std::optional<OperationResult> invalid = NotSentError(ValidateOperation(operation))) {
    return done(*std::move(invalid));
  }
  const std::size_t bytes = SizeOf(operation);
  std::unique_lock lock(mutex_);
  const bool is_closed = is_closed_;
  if (is_closed || (is_bounded && (queued_count_ >= kMaxQueuedRequests ||
                                   queued_bytes_ + bytes > kMaxQueuedBytes))) {
    lock.unlock();
    return done(
        is_closed ? ClosedResult()
                  : ErrorResult(Code::kUnavailable,
                                "too many operations of this client are queued; nothing was sent"));
  }
  queued_count_ += is_bounded ? 1 : 0;
  queued_bytes_ += is_bounded ? bytes : 0;
  Job& job = arrivals_.emplace_back();
  job.is_bounded = is_bounded;
  job.operation = std::move(operation);
  job.options = options;
  job.done = std::move(done);
  if (arrivals_.size() == 1) {
    loop_->Post([this] { TakeArrivals(); });
  }
}

void OperationQueue::TakeArrivals() {
  const Micros now = loop_->now();
  {
    const std::lock_guard lock(mutex_);
    for (Job& job : arrivals_) {
      job.position = {&progress_, ++last_number_, now};
    }
    waiting_.splice(waiting_.end(), arrivals_);
  }
  StartJobs();
}

void OperationQueue::StartJobs() {
  if (std::exchange(is_starting_, true)) {
    return;  // A job has ended at its start.
  }
  while (!waiting_.empty() && fencing_ == nullptr && in_flight_.size() < kMaxInFlight) {
    const auto job = waiting_.begin();
    const std::size_t bytes = SizeOf(job->operation);
    if (!in_flight_.empty() && progress_.bytes + bytes > kMaxBytesInFlight) {
      break;
    }
    if (job->is_bounded) {
      const std::lock_guard lock(mutex_);
      --queued_count_;
      queued_bytes_ -= bytes;
    }
    progress_.bytes += bytes;
    in_flight_.splice(in_flight_.end(), waiting_, job);
    Start(job);
  }
  is_starting_ = false;
}

void OperationQueue::Start(Jobs::iterator job) {
  const Operation& operation = job->operation;
  if (std::optional<api::RangeCall> read_only = AsReadOnlyCall(operation);
      read_only || !operation.write) {
    job->read = read_only ? api::CallBody(*std::move(read_only)) : api::Read{operation.key};
    return StartExchange(
        loop_, job->options, NameOf(operation), &job->read,
        [this, job](OperationResult result) { Finish(job, std::move(result)); }, job->position);
  }
  if (loop_->session.NeedsFence(loop_->now())) {
    fencing_ = &*job;
  }
  ops::Write& write =
      job->write.emplace(loop_->FreshSession(), ToRequest(operation), kDriverTimeouts);
  OpDriver& driver = job->driver.emplace(loop_, job->options, &write, job->position);
  driver.Run([this, job](const ops::Step& /*end*/) {
    OperationResult result = job->driver->TakeResult();
    result.value = std::move(job->write->answer().value);
    Finish(job, std::move(result));
  });
}

void OperationQueue::Finish(Jobs::iterator job, OperationResult result) {
  SetResultMessage(job->operation, &result);
  progress_.bytes -= SizeOf(job->operation);
  fencing_ = fencing_ == &*job ? nullptr : fencing_;
  const Callback<OperationResult> done = std::move(job->done);
  in_flight_.erase(job);
  done(std::move(result));
  StartJobs();
  if (on_closed_ && in_flight_.empty()) {
    std::exchange(on_closed_, nullptr)();
  }
}

void OperationQueue::Close(std::function<void()> done) {
  {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    waiting_.splice(waiting_.end(), arrivals_);
  }
  loop_->closes_at = loop_->now() + kCloseTimeout;
  for (const Job& job : std::exchange(waiting_, {})) {
    job.done(ClosedResult());
  }
  if (in_flight_.empty()) {
    return done();
  }
  on_closed_ = std::move(done);
}

}  // namespace cairn::client
