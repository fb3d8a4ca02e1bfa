#include "cli/load/load_generator.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "client/library/types.h"

namespace cairn::load {
namespace {

constexpr Micros kLoadTickInterval = 10'000;
constexpr Micros kProgressInterval = 200'000;
constexpr Micros kNever = ~Micros{0};

}  // namespace

LoadGenerator::LoadGenerator(LoadOptions options, LoadTarget target, std::uint64_t seed)
    : options_(std::move(options)),
      target_(std::move(target)),
      start_(target_.now()),
      workload_(options_.op, options_.keys, options_.value_size, seed, options_.prefixes),
      recorder_(start_ + options_.warmup, options_.op == LoadOp::kFill
                                              ? kNever
                                              : start_ + options_.warmup + options_.duration),
      clients_(options_.clients),
      idle_(options_.clients) {
  std::iota(idle_.rbegin(), idle_.rend(), 0U);
}

LoadResult LoadGenerator::Run(const ProgressCallback& on_progress) {
  std::optional<std::uint64_t> retries_before;
  for (bool is_done = false; !is_done;) {
    if (!retries_before && target_.now() >= start_ + options_.warmup) {
      retries_before = target_.retries();
    }
    std::unique_lock lock(mutex_);
    const bool is_stopped = options_.should_stop && options_.should_stop();
    if (is_stopped) {
      recorder_.SetEnd(std::min(target_.now(), recorder_.end()));
    }
    StartDueOperations(lock);
    const Micros now = target_.now();
    ReportProgress(now, on_progress);
    is_done = is_stopped || (IsOver(now) && idle_.size() == clients_.size());
    Micros pause = kLoadTickInterval;
    if (options_.rate > 0 && !IsOver(now)) {
      // While all clients are busy, their replies start the operations that are overdue.
      const auto next =
          static_cast<std::uint64_t>(static_cast<double>(now - start_) * options_.rate / 1e6) + 1;
      pause = std::min(pause, std::max(DueTime(idle_.empty() ? next : started_), now + 1) - now);
    }
    lock.unlock();
    target_.sleep(is_done ? 0 : pause);
  }
  const std::uint64_t retries = target_.retries();
  target_.close();
  for (std::uint64_t i = started_; options_.rate > 0 && DueTime(i) < recorder_.end(); ++i) {
    recorder_.RecordNotStarted(DueTime(i));
  }
  LoadResult result = recorder_.Finish();
  result.retries = retries - retries_before.value_or(retries);
  return result;
}

bool LoadGenerator::IsOver(Micros now) const {
  return now >= recorder_.end() || (options_.op == LoadOp::kFill && started_ == options_.keys);
}

Micros LoadGenerator::DueTime(std::uint64_t number) const {
  return start_ + static_cast<Micros>(static_cast<double>(number) * 1e6 / options_.rate);
}

void LoadGenerator::StartDueOperations(std::unique_lock<std::mutex>& lock) {
  // A full queue refuses at once, so a loop until no client is idle might never end.
  for (std::size_t left = idle_.size(); left > 0 && !idle_.empty(); --left) {
    const Micros now = target_.now();
    const Micros due = options_.rate > 0 ? DueTime(started_) : now;
    if (IsOver(now) || due > now) {
      return;
    }
    const LoadOperation next = workload_.Next();
    ++started_;
    const std::uint32_t client = idle_.back();
    idle_.pop_back();
    Client::Operation operation;
    operation.kind = next.is_write ? Client::Operation::Kind::kPut : Client::Operation::Kind::kGet;
    workload_.SetKey(next, &operation.key);
    if (next.is_write) {
      workload_.SetValue(operation.key, &operation.value);
    }
    clients_[client] = {due,
                        {operation.kind, operation.key, options_.on_write ? operation.value : ""}};
    lock.unlock();
    target_.run(client % options_.connections, std::move(operation),
                [this, client](const Client::Reply& reply) { Finish(client, reply); });
    lock.lock();
  }
}

void LoadGenerator::Finish(std::uint32_t client, const Client::Reply& reply) {
  std::unique_lock lock(mutex_);
  const Micros now = target_.now();
  const auto& [due, operation] = clients_[client];
  const bool is_put = operation.kind == Client::Operation::Kind::kPut;
  Code code = ToInternalCode(reply.outcome);
  if (reply.ok() && !is_put && !Workload::ValueMatchesKey(operation.key, reply.value)) {
    code = Code::kIntegrity;
  }
  if (code == Code::kOk || code == Code::kNotFound) {
    recorder_.RecordSuccess(due, now);
    if (code == Code::kNotFound) {
      recorder_.RecordNotFound(now);
    }
  } else {
    recorder_.RecordFailure(code, due, now);
  }
  if (is_put && options_.on_write) {
    options_.on_write(operation, code, reply.slot);
  }
  idle_.push_back(client);
  if (options_.op == LoadOp::kFill && IsOver(now) && idle_.size() == clients_.size()) {
    recorder_.SetEnd(now + 1);
  }
  // A refusal may come at once, on the caller's stack, so its client waits for the next tick.
  if (code == Code::kOk || code == Code::kNotFound) {
    StartDueOperations(lock);
  }
}

void LoadGenerator::ReportProgress(Micros now, const ProgressCallback& on_progress) {
  const Micros elapsed = now - start_;
  if (on_progress && elapsed >= last_progress_.elapsed + kProgressInterval) {
    const double seconds = static_cast<double>(elapsed - last_progress_.elapsed) / 1e6;
    const auto rate =
        static_cast<double>(recorder_.successes() - last_progress_.operations) / seconds;
    last_progress_ = {elapsed,
                      options_.op == LoadOp::kFill ? 0 : options_.warmup + options_.duration,
                      recorder_.successes(), recorder_.failures(), rate};
    on_progress(last_progress_);
  }
}

}  // namespace cairn::load
