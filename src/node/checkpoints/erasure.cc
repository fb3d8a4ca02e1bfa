#include "node/checkpoints/erasure.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "api/erasure_notes.h"
#include "storage/checkpoints/checkpoint_folder.h"
#include "storage/files/files.h"

namespace cairn::node {
namespace {

/// The status shows the files that may still contain pruned values for this long.
constexpr Micros kLeftoversNoteDuration = 600 * kSecond;

bool IsRequestedBase(const storage::BaseFile& base) {
  const Result<BlockPtr> block = base.ReadBlock(base.slot());
  return block.ok() && block.value()->requests.size() == 1 &&
         ParseCheckpointRequest(block.value()->requests.front())
             .value_or(CheckpointRecord{})
             .forced;
}

void AppendLeftover(const std::string& files, const std::string& advice, std::string* list) {
  *list += (list->empty() ? "" : "; in ") + files + ": " + advice;
}

}  // namespace

Erasure::Erasure(const DurableState* durable, std::string archive)
    : durable_(durable),
      archive_(std::move(archive)),
      erased_base_(storage::StateEraser::LastErasedBase(*durable->state)) {
  CheckForRequest();
}

void Erasure::CheckForRequest() {
  const Slot base = durable_->base->slot();
  if (std::exchange(base_, base) != base) {
    if (IsRequestedBase(*durable_->base)) {
      due_slot_ = base;
    } else if (requested_slot_ <= base) {
      due_slot_ = std::max(due_slot_, requested_slot_);
    }
  }
  if (const kv::Retention& retention = durable_->machine->retention(); retention.forced) {
    requested_slot_ = retention.pending.slot;
  }
}

void Erasure::Poll(Micros now, bool is_ready) {
  if (eraser_ == nullptr && now >= leftovers_until_) {
    leftovers_.clear();
  }
  if (eraser_ == nullptr && due_slot_ > erased_base_ && is_ready) {
    leftovers_ = FindLeftovers();
    is_archive_only_ = leftovers_.empty();
    if (!archive_.empty()) {
      AppendLeftover(archive_, "the archive keeps all pruned blocks", &leftovers_);
    }
    eraser_ = std::make_unique<storage::StateEraser>(durable_->state.get(), base_);
  }
  if (eraser_ == nullptr || !eraser_->Poll()) {
    return;
  }
  erased_base_ = std::exchange(eraser_, nullptr)->base();
  leftovers_until_ = now + kLeftoversNoteDuration;
  spdlog::info(
      "has erased the values that were pruned below slot {}{}", erased_base_,
      leftovers_.empty() ? "" : ", but " + std::string(api::kLeftoverNotePrefix) + leftovers_);
}

std::string Erasure::FindLeftovers() const {
  std::string list;
  if (!durable_->ledger->AwaitReclaim().ok()) {
    AppendLeftover(durable_->directory.Sub("ledger"), "its log has the error", &list);
  }
  const std::string& directory = durable_->directory.path();
  if (const Result<std::vector<Slot>> slots = storage::ListCheckpoints(directory);
      slots.ok() && !slots->empty() && slots->front() < base_) {
    AppendLeftover(storage::CheckpointPath(directory, slots->front()), "delete that file", &list);
  }
  const std::string quarantine = durable_->directory.Sub("quarantine");
  if (const Result<std::vector<std::string>> names = storage::ListNames(quarantine);
      names.ok() && !names->empty()) {
    AppendLeftover(quarantine, "delete its contents when you no longer need them", &list);
  }
  return list;
}

bool Erasure::busy() const {
  return due_slot_ > erased_base_ && (eraser_ == nullptr || eraser_->obstacle().empty());
}

void Erasure::AddToReport(api::StatusReport* report) const {
  if (busy()) {
    report->AddNote(
        api::NoteCode::kErasing,
        eraser_ == nullptr ? durable_->directory.path() : eraser_->DescribeRemainingFiles(),
        api::kErasingNotePrefix);
  } else if (eraser_ != nullptr) {
    report->AddNote(api::NoteCode::kLeftovers,
                    eraser_->DescribeRemainingFiles() + ": " + eraser_->obstacle() +
                        (leftovers_.empty() ? "" : "; in " + leftovers_),
                    api::kLeftoverNotePrefix);
  } else if (!leftovers_.empty()) {
    report->AddNote(api::NoteCode::kLeftovers, leftovers_, api::kLeftoverNotePrefix);
    if (is_archive_only_) {
      report->coded_notes[api::NoteCode::kArchiveOnly] = leftovers_;
    }
  }
}

}  // namespace cairn::node
