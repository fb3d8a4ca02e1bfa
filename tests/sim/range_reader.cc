#include "sim/range_reader.h"

#include <algorithm>
#include <utility>

namespace cairn::sim {

namespace {

/// No run makes so many revisions: only a skip does.
constexpr Revision kFarRevisions = 1'000'000;

}  // namespace

Revision AnyRevision(const AnswerCheck::Watched& watch, Random& random) {
  if (watch.revision < kFarRevisions) {
    return 1 + random.Below(watch.revision);
  }
  return random.Chance(0.5) ? 1 + random.Below(100) : watch.revision - random.Below(30);
}

void RangeReader::Read(client::Client& client) {
  const std::uint64_t dice = random_->Below(8);
  if (dice < 3) {
    ReadRange(client);
  } else if (dice < 4) {
    ReadVersions(client);
  } else {
    Watch(client);
  }
}

void RangeReader::ReadRange(client::Client& client) {
  api::RangeCall call{.from = random_->Chance(0.5) ? "" : "k1",
                      .to = random_->Chance(0.5) ? "" : "y",
                      .limit = random_->Chance(0.5) ? 0 : random_->Below(6)};
  if (random_->Chance(0.3)) {
    call.view = api::View::kAt;
    call.revision = AnyRevision(watched_, *random_);
  }
  const std::uint64_t kind = random_->Below(5);
  const bool descending = kind == 0;
  call.count_only = kind == 1;
  call.keys_only = !call.count_only && random_->Chance(0.3);
  const Micros called = world_->now();
  std::vector<api::Entry> entries;
  client::RangeRead read;
  const auto take = [&entries](const api::Entry& entry) { entries.push_back(entry); };
  const Status status = descending ? client.RangeDescending(call, 0, take, &read)
                                   : client.Range(call, 0, take, &read);
  if (!status.ok()) {
    return;
  }
  if (call.view == api::View::kPresent) {
    // No key is empty: this checks where the range stands in the chain, and in time.
    answers_->AddRead("",
                      {.code = Code::kNotFound,
                       .message = {},
                       .slot = read.slot,
                       .value = {},
                       .revision = read.revision},
                      called, world_->now());
    call.revision = read.revision;
  }
  world_->Note(Situation::kRangeRead);
  answers_->AddRange(call, descending, read.count, std::move(entries));
}

void RangeReader::ReadVersions(client::Client& client) {
  const std::string key(1, static_cast<char>('u' + random_->Below(6)));
  std::vector<api::Entry> versions;
  const client::OperationResult result =
      client.History(key, 0, [&versions](const api::Entry& one) { versions.push_back(one); });
  if (result.ok()) {
    world_->Note(Situation::kVersionsRead);
    answers_->AddVersions(std::move(versions), result.range.compacted);
  }
}

void RangeReader::Watch(client::Client& client) {
  client::OperationResult result = client.NextChanges(&watch_);
  if (result.code == Code::kCompacted) {
    const Revision pruned = world_->PrunedUpTo(result.revision - 1);
    world_->Note(watched_.revision < pruned ? Situation::kWatchEndedByABase
                                            : Situation::kWatchCutOff);
    answers_->AddCutOff(&watched_, watch_.revision + (watch_.change_offset != 0 ? 1 : 0),
                        result.revision, pruned);
    watch_.revision = watched_.revision;
    watch_.change_offset = 0;
  }
  if (!result.ok()) {
    return;
  }
  if (std::exchange(watched_at_, result.node) != result.node && watched_.events > 0) {
    world_->Note(Situation::kWatchMoved);
  }
  if (watch_.revision > watched_.revision + kFarRevisions) {
    world_->Note(Situation::kWatchPassedASkip);
  }
  answers_->AddEvents(&watched_, watch_.revision, std::move(result.range.entries));
}

}  // namespace cairn::sim
