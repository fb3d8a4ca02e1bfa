#include "node/checkpoints/part_writer.h"

namespace cairn::node {

PartWriter::~PartWriter() {
  {
    const std::lock_guard lock(mutex_);
    leave_ = true;
    ++file_;
  }
  changed_.notify_one();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void PartWriter::Add(replica::FileStep step, std::shared_ptr<storage::CheckpointFile> base) {
  using Kind = replica::FileStep::Kind;
  CAIRN_CHECK(step.kind != Kind::kMend || base != nullptr, "a part is mended in a file");
  {
    const std::lock_guard lock(mutex_);
    if (step.kind == Kind::kBegin || step.kind == Kind::kDrop) {
      ++file_;
      std::erase_if(outcomes_, [](const Outcome& outcome) { return !outcome.of_mend; });
    }
    backlog_ += step.bytes.size();
    mends_ += step.kind == Kind::kMend ? 1 : 0;
    jobs_.push_back({std::move(step), std::move(base), file_});
  }
  changed_.notify_one();
  if (!thread_.joinable()) {
    thread_ = std::thread([this] { Run(); });
  }
}

std::vector<PartWriter::Outcome> PartWriter::TakeOutcomes() {
  const std::lock_guard lock(mutex_);
  return std::exchange(outcomes_, {});
}

void PartWriter::Run() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return leave_ || !jobs_.empty(); });
    if (leave_) {
      return;
    }
    const Job job = std::move(jobs_.front());
    jobs_.pop_front();
    lock.unlock();
    Outcome outcome = Do(job);
    lock.lock();
    backlog_ -= job.step.bytes.size();
    mends_ -= outcome.of_mend ? 1 : 0;
    if (outcome.of_mend || (job.file == file_ && (outcome.block || !outcome.status.ok()))) {
      outcomes_.push_back(std::move(outcome));
    }
  }
}

PartWriter::Outcome PartWriter::Do(const Job& job) {
  const replica::FileStep& step = job.step;
  const Slot slot = step.index ? step.index->slot() : 0;
  if (step.kind == replica::FileStep::Kind::kMend) {
    return {true, slot, job.base->ReplacePart(step.part, step.bytes)};
  }
  if (job.file != file_) {
    return {};
  }
  const Result<BlockPtr> done = store_.Do(step, [&](std::size_t) { return job.file == file_; });
  return {false, slot, done.status(), done.ok() ? done.value() : nullptr, store_.TakeFinished()};
}

}  // namespace cairn::node
