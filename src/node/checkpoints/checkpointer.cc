#include "node/checkpoints/checkpointer.h"

#include <fmt/core.h>
#include <spdlog/spdlog.h>

#include <utility>

#include "node/background.h"
#include "system/clock.h"
#include "text/text.h"

namespace cairn::node {
namespace {

constexpr Micros kTakingIsToldEvery = 10 * kSecond;

}  // namespace

void Checkpointer::Work(const replica::Effects& effects) {
  for (const Slot slot : effects.discard) {
    if (slot == slot_) {
      GiveUp();
    }
    files_->Discard(slot);
  }
  if (effects.take == 0) {
    return;
  }
  GiveUp();
  slot_ = effects.take;
  began_ = said_at_ = system::MonotonicNow();
  spdlog::info("takes the checkpoint of slot {}", slot_);
  taker_ = std::make_unique<storage::CheckpointTaker>(durable_->directory.path(), slot_,
                                                      durable_->state.get(), durable_->ledger.get(),
                                                      durable_->history->Levels());
}

void Checkpointer::GiveUp() {
  if (busy()) {
    spdlog::info("abandons the checkpoint of slot {}, which is no longer needed", slot_);
    // Its destructor waits for the disk.
    ending_.push_back(InBackground([taker = std::move(taker_)]() mutable {
      taker.reset();
      return true;
    }));
  }
}

void Checkpointer::Look(Micros now) {
  std::erase_if(ending_, [](std::future<bool>& one) { return TakeIfDone(&one).has_value(); });
  if (!busy()) {
    return;
  }
  if (const std::optional<storage::CheckpointTaker::Taken> taken = taker_->Poll()) {
    taker_.reset();
    End(*taken, now);
  } else if (now >= said_at_ + kTakingIsToldEvery) {
    said_at_ = now;
    spdlog::info("is still taking the checkpoint of slot {}: {} written and read back", slot_,
                 text::SizeText(taker_->bytes()));
  }
}

void Checkpointer::End(const storage::CheckpointTaker::Taken& taken, Micros now) {
  if (!taken.ok()) {
    failure_ = fmt::format("could not take the checkpoint of slot {}: {}", slot_,
                           taken.status().message());
    spdlog::error(*failure_);
    metrics_->Add(Figure::kCheckpointFailures);
    replica_->transfer().OnCheckpointTaken({.slot = slot_});
    return;
  }
  const checkpoint::Index& index = *taken.value()->index();
  const double seconds = static_cast<double>(system::MonotonicNow() - began_) / kSecond;
  spdlog::info("has written the checkpoint of slot {}: {} in {:.2f} s, digest {}", slot_,
               text::SizeText(index.file_bytes()), seconds, index.digest().Hex());
  failure_.reset();
  metrics_->Add(Figure::kCheckpoints);
  metrics_->Set(Figure::kCheckpointSeconds, seconds);
  files_->Add(taken.value(), now);
  replica_->transfer().OnCheckpointTaken({slot_, index.digest(), index.file_bytes()});
}

std::optional<std::string> Checkpointer::failure() const {
  return durable_->base->slot() < slot_ ? failure_ : std::nullopt;
}

}  // namespace cairn::node
