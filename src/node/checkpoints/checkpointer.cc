#include "node/checkpoints/checkpointer.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "base/common/limits.h"
#include "base/system/clock.h"
#include "base/text/text.h"
#include "core/replica/transfer/file_fetch.h"

namespace cairn::node {
namespace {

constexpr Micros kCheckpointLogInterval = 10 * kSecond;
constexpr std::size_t kMaxServedBytesPerTurn = std::size_t{256} << 10;
/// Further requests for parts are dropped, and their senders retry.
constexpr std::size_t kMaxPartRequests = 2 * kMaxNodes * replica::FileFetch::kMaxPartsPerPeer;
constexpr Micros kDamagePollInterval = kSecond / 4;

}  // namespace

Checkpointer::Checkpointer(replica::StateTransfer* transfer, DurableState* durable,
                           Metrics* metrics, BaseMover::Options options)
    : transfer_(transfer),
      durable_(durable),
      metrics_(metrics),
      store_(std::move(durable->checkpoints)),
      warnings_([](const std::string& line) { spdlog::warn(line); }),
      mover_(transfer, durable, store_.get(), std::move(options)),
      meter_(durable) {
  CAIRN_CHECK(store_ != nullptr, "the start has listed the checkpoint files");
}

std::vector<replica::Outbound> Checkpointer::HandleEffects(replica::Effects* effects) {
  for (const Slot slot : effects->discard) {
    if (slot == slot_) {
      AbandonCheckpoint();
    }
    if (const Status deleted = store_->Discard(slot); !deleted.ok()) {
      spdlog::warn(deleted.message());
    }
  }
  if (effects->take != 0) {
    StartCheckpoint(effects->take);
  }
  mover_.SweepEffects();
  for (replica::FileStep& step : std::exchange(effects->file, {})) {
    store_->Post(std::move(step));
  }
  transfer_->SetFileBacklog(store_->backlog_bytes());
  return ServeParts(std::exchange(effects->serve_parts, {}));
}

void Checkpointer::Poll(Micros now, bool is_index_shrinking, Slot highest_base) {
  mover_.FreeSpace(now, is_index_shrinking);
  PollFetched();
  if (now >= next_damage_poll_ && !store_->is_repairing()) {
    PollDamage(now);
  }
  if (taker_ != nullptr) {
    PollTaker(now);
  }
  mover_.Poll(now, highest_base);
  meter_.Poll(now);
  transfer_->SetLiveBytes(meter_.usage().live);
  metrics_->Set(Metric::kPruningWaitSeconds, static_cast<double>(mover_.TrackWait(now)) / kSecond);
}

void Checkpointer::StartCheckpoint(Slot slot) {
  AbandonCheckpoint();
  slot_ = slot;
  start_time_ = logged_at_ = system::MonotonicNow();
  spdlog::info("takes the checkpoint of slot {}", slot_);
  taker_ = std::make_shared<storage::CheckpointTaker>(durable_->directory.path(), slot_,
                                                      durable_->state.get(), durable_->ledger.get(),
                                                      durable_->history->LevelReader());
}

void Checkpointer::AbandonCheckpoint() {
  if (taker_ != nullptr) {
    spdlog::info("abandons the checkpoint of slot {}, which is no longer needed", slot_);
    taker_->Cancel();
    disposer_.Post([taker = std::move(taker_)] {});
  }
}

void Checkpointer::PollTaker(Micros now) {
  if (const std::optional<storage::CheckpointTaker::FileResult> taken = taker_->Poll()) {
    taker_.reset();
    OnTaken(*taken, now);
  } else if (now >= logged_at_ + kCheckpointLogInterval) {
    logged_at_ = now;
    spdlog::info("is still taking the checkpoint of slot {}: {} written and read back", slot_,
                 text::SizeText(taker_->bytes()));
  }
}

void Checkpointer::OnTaken(const storage::CheckpointTaker::FileResult& taken, Micros now) {
  if (!taken.ok()) {
    failure_ = fmt::format("could not take the checkpoint of slot {}: {}", slot_,
                           taken.status().message());
    spdlog::error(*failure_);
    metrics_->Add(Metric::kCheckpointFailures);
    transfer_->OnCheckpointTaken({.slot = slot_});
    return;
  }
  const checkpoint::Index& index = *taken.value()->index();
  const double seconds = static_cast<double>(system::MonotonicNow() - start_time_) / kSecond;
  spdlog::info("has written the checkpoint of slot {}: {} in {:.2f} s, digest {}", slot_,
               text::SizeText(index.file_bytes()), seconds, index.digest().Hex());
  failure_.reset();
  metrics_->Add(Metric::kCheckpoints);
  metrics_->Set(Metric::kCheckpointSeconds, seconds);
  store_->Add(taken.value(), now);
  transfer_->OnCheckpointTaken({slot_, index.digest(), index.file_bytes()});
}

std::vector<replica::Outbound> Checkpointer::ServeParts(
    const std::vector<replica::ServePart>& requests) {
  for (const replica::ServePart& serve : requests) {
    if (part_requests_.size() < kMaxPartRequests) {
      part_requests_.push_back(serve);
    }
  }
  std::vector<replica::Outbound> answers;
  for (std::size_t bytes = 0; !part_requests_.empty() && bytes < kMaxServedBytesPerTurn;
       part_requests_.pop_front()) {
    replica::Part part = storage::AnswerFetchPart(
        part_requests_.front().ask, store_->Find(part_requests_.front().ask.slot).get());
    // A damaged part is sent empty, but reading it took time.
    bytes += part.bytes.empty() ? kMaxServedBytesPerTurn / 4 : part.bytes.size();
    answers.push_back({part_requests_.front().to, std::move(part)});
  }
  return answers;
}

void Checkpointer::PollFetched() {
  for (const storage::CheckpointStore::Outcome& outcome : store_->TakeOutcomes()) {
    if (!outcome.status.ok()) {
      warnings_.Warn(
          fmt::format("what peers sent of the checkpoint of slot {} is not stored, and "
                      "will be fetched again: {}",
                      outcome.slot, outcome.status.message()));
    }
    if (!outcome.is_repair) {
      transfer_->OnFileStored(outcome.slot, outcome.block);
    }
  }
}

void Checkpointer::PollDamage(Micros now) {
  next_damage_poll_ = now + kDamagePollInterval;
  const std::shared_ptr<storage::CheckpointFile> file = durable_->base->get();
  if (file == nullptr) {
    return;
  }
  const std::vector<std::size_t> parts = file->damaged_parts();
  const bool was_damaged = std::exchange(is_damaged_, !parts.empty());
  if (is_damaged_) {
    transfer_->OnDamagedBase(file->index(), parts);
  }
  if (is_damaged_ && !was_damaged) {
    spdlog::warn("part {} of {} is damaged{}", parts.front(), file->path(),
                 durable_->machine->incarnations().size() > 1
                     ? ": it is fetched from the other nodes"
                     : ", and there is no other node that could have it: put back a copy of the "
                       "file, or save the keys now with `cairn export`");
  } else if (was_damaged && !is_damaged_) {
    spdlog::info("the damaged parts of {} are back, verified by their hashes", file->path());
  }
}

std::uint64_t Checkpointer::ExtraReserve() const {
  const kv::StateMachine& machine = *durable_->machine;
  const api::DiskUse use = meter_.usage();
  // If the blocks are mostly live data, a checkpoint would take about the space that it frees.
  const bool prune_would_help = use.ledger > 2 * use.live;
  if (machine.retention().policy.kind == RetentionPolicy::Kind::kAll && !prune_would_help) {
    return 0;
  }
  return use.live - std::min(use.live, store_->bytes() + (taker_ != nullptr ? taker_->bytes() : 0));
}

void Checkpointer::AddToReport(api::StatusReport* report) const {
  report->disk = meter_.usage();
  report->differed = meter_.mismatch_slot();
  mover_.AddToReport(report);
  if (failure_ && durable_->base->slot() < slot_) {
    report->notes.push_back(fmt::format("{} A checkpoint takes about {}.", *failure_,
                                        text::SizeText(report->disk.live)));
    if (taker_ == nullptr && slot_ == report->replica.pending) {
      report->coded_notes[api::NoteCode::kCheckpointFailed] = report->notes.back();
    }
  }
  if (const std::uint64_t extra_reserve = ExtraReserve();
      report->replica.full && extra_reserve > 0) {
    report->notes.push_back(fmt::format("keeps {} free beside its reserve, for its next checkpoint",
                                        text::SizeText(extra_reserve)));
  }
}

}  // namespace cairn::node
