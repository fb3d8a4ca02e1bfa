#include "node/checkpoints/base_keeper.h"

#include <fmt/core.h>
#include <spdlog/spdlog.h>

#include <memory>
#include <string>
#include <utility>

#include "common/limits.h"
#include "replica/transfer/file_fetch.h"

namespace cairn::node {
namespace {

/// A turn stops reading and hashing parts for peers when it has reached so many bytes.
constexpr std::size_t kServedBytesATurn = std::size_t{256} << 10;
/// Further questions for parts are dropped, and their senders ask again.
constexpr std::size_t kMostAskedParts = 2 * kMaxNodes * replica::FileFetch::kPartsAPeer;
constexpr Micros kLookForDamageEvery = kSecond / 4;

}  // namespace

replica::Part PartFor(const replica::FetchPart& ask, const storage::CheckpointFile* file) {
  const bool has_it =
      file != nullptr && file->index()->slot() == ask.slot && file->index()->digest() == ask.digest;
  if (ask.of_index) {
    return replica::PieceOfIndex(ask, has_it ? file->index()->bytes() : std::string_view());
  }
  replica::Part part{.slot = ask.slot, .at = ask.at};
  if (has_it) {
    if (Result<std::string> bytes = file->reader().ReadPart(ask.at); bytes.ok()) {
      part.bytes = std::move(bytes).value();
    }
  }
  return part;
}

BaseKeeper::BaseKeeper(replica::Replica* replica, const DurableState* durable, HeldFiles* files)
    : replica_(replica),
      durable_(durable),
      files_(files),
      warnings_([](const std::string& line) { spdlog::warn(line); }),
      writer_(durable->directory.path()) {}

std::vector<replica::Outbound> BaseKeeper::Work(replica::Effects* effects) {
  for (replica::FileStep& step : std::exchange(effects->file, {})) {
    writer_.Add(std::move(step), durable_->base->get());
  }
  replica_->transfer().SetFileBacklog(writer_.backlog());
  for (const replica::ServePart& serve : std::exchange(effects->serve_parts, {})) {
    if (asked_.size() < kMostAskedParts) {
      asked_.push_back(serve);
    }
  }
  std::vector<replica::Outbound> answers;
  for (std::size_t bytes = 0; !asked_.empty() && bytes < kServedBytesATurn; asked_.pop_front()) {
    replica::Part part = PartFor(asked_.front().ask, files_->Find(asked_.front().ask.slot).get());
    // A damaged part was read, too.
    bytes += part.bytes.empty() ? kServedBytesATurn / 4 : part.bytes.size();
    answers.push_back({asked_.front().to, std::move(part)});
  }
  return answers;
}

void BaseKeeper::Look(Micros now) {
  for (const PartWriter::Outcome& outcome : writer_.TakeOutcomes()) {
    if (!outcome.status.ok()) {
      warnings_.Warn(
          fmt::format("what peers sent of the checkpoint of slot {} is not stored, and "
                      "will be fetched again: {}",
                      outcome.slot, outcome.status.message()));
    }
    if (outcome.file != nullptr) {
      files_->Add(outcome.file);
    }
    if (!outcome.of_mend) {
      replica_->transfer().OnFileStored(outcome.slot, outcome.block);
    }
  }
  if (now >= next_look_ && !writer_.mends()) {
    LookForDamage(now);
  }
}

void BaseKeeper::LookForDamage(Micros now) {
  next_look_ = now + kLookForDamageEvery;
  const std::shared_ptr<storage::CheckpointFile> file = durable_->base->get();
  if (file == nullptr) {
    return;
  }
  const std::vector<std::size_t> parts = file->damaged();
  const bool was_damaged = std::exchange(is_damaged_, !parts.empty());
  if (is_damaged_) {
    replica_->transfer().NoteDamagedBase(file->index(), parts);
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

}  // namespace cairn::node
