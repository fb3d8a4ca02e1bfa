#include "base/common/retention.h"

#include <array>
#include <utility>

namespace cairn {
namespace {

constexpr std::uint8_t kRetentionFormat = 1;
constexpr unsigned kUntilCompactedFlag = 1;
constexpr unsigned kDropHashesFlag = 2;

/// Returns a reader after the format byte, or nullopt if the op, client or format is wrong.
std::optional<Reader> OpenRetentionRecord(const Request& request, Op op) {
  Reader r(request.value);
  return request.op == op && request.client == 0 && r.U8() == kRetentionFormat ? std::optional(r)
                                                                               : std::nullopt;
}

}  // namespace

Status CheckPolicy(const RetentionPolicy& policy) {
  if (policy.kind == RetentionPolicy::Kind::kPeriod) {
    return policy.seconds >= 1 && policy.seconds <= kMaxRetainSeconds
               ? Status::Ok()
               : Status::Usage("a period lasts from 1s to 36500d; to keep all blocks, use: all");
  }
  return policy.kind < RetentionPolicy::Kind::kPeriod && policy.seconds == 0
             ? Status::Ok()
             : Status::Usage("a policy is all, compacted, or a period such as 30d");
}

std::string FormatRetentionPolicy(const RetentionPolicy& policy) {
  if (policy.kind != RetentionPolicy::Kind::kPeriod) {
    return policy.kind == RetentionPolicy::Kind::kAll ? "all" : "compacted";
  }
  constexpr std::array<std::pair<std::uint64_t, char>, 3> kPeriodUnits = {
      {{24 * 3600, 'd'}, {3600, 'h'}, {60, 'm'}}};
  for (const auto& [seconds, unit] : kPeriodUnits) {
    if (policy.seconds % seconds == 0) {
      return std::to_string(policy.seconds / seconds) + unit;
    }
  }
  return std::to_string(policy.seconds) + 's';
}

void WritePolicy(const RetentionPolicy& policy, Writer* writer) {
  const unsigned flags =
      (policy.kind == RetentionPolicy::Kind::kCompacted ? kUntilCompactedFlag : 0U) |
      (policy.drop_hashes ? kDropHashesFlag : 0U);
  writer->U64(policy.seconds).U8(static_cast<std::uint8_t>(flags));
}

std::optional<RetentionPolicy> ReadPolicy(Reader* reader) {
  using Kind = RetentionPolicy::Kind;
  const std::uint64_t seconds = reader->U64();
  const unsigned flags = reader->U8();
  const RetentionPolicy policy{.kind = (flags & kUntilCompactedFlag) != 0 ? Kind::kCompacted
                                       : seconds != 0                     ? Kind::kPeriod
                                                                          : Kind::kAll,
                               .seconds = seconds,
                               .drop_hashes = (flags & kDropHashesFlag) != 0};
  const bool known = flags <= (kUntilCompactedFlag | kDropHashesFlag);
  return reader->ok() && known && CheckPolicy(policy).ok() ? std::optional(policy) : std::nullopt;
}

Request MakeRetainRequest(const RetentionPolicy& policy, const Author& author) {
  Writer w;
  WritePolicy(policy, &w.U8(kRetentionFormat));
  return {.op = Op::kRetain, .value = w.Take(), .author = author};
}

std::optional<RetentionPolicy> ParseRetainRequest(const Request& request) {
  std::optional<Reader> r = OpenRetentionRecord(request, Op::kRetain);
  if (!r) {
    return std::nullopt;
  }
  const std::optional<RetentionPolicy> policy = ReadPolicy(&*r);
  return r->AtEnd() ? policy : std::nullopt;
}

Request MakeCheckpointRequest(const CheckpointRecord& record, const Author& author) {
  Writer w;
  w.U8(kRetentionFormat).U8(record.forced ? 1 : 0);
  return {.op = Op::kCheckpoint, .value = w.Take(), .author = author};
}

std::optional<CheckpointRecord> ParseCheckpointRequest(const Request& request) {
  std::optional<Reader> r = OpenRetentionRecord(request, Op::kCheckpoint);
  if (!r) {
    return std::nullopt;
  }
  const std::uint8_t forced = r->U8();
  return r->AtEnd() && forced <= 1 ? std::optional(CheckpointRecord{forced == 1}) : std::nullopt;
}

Request MakePruneRequest(const PruneRecord& record, const Author& author) {
  Writer w;
  w.U8(kRetentionFormat).U64(record.slot).Digest(record.digest).U64(record.revision);
  w.U8(record.imported ? 1 : 0);
  return {.op = Op::kPrune, .value = w.Take(), .author = author};
}

std::optional<PruneRecord> ParsePruneRequest(const Request& request) {
  std::optional<Reader> r = OpenRetentionRecord(request, Op::kPrune);
  if (!r) {
    return std::nullopt;
  }
  PruneRecord record{r->U64(), r->Digest(), r->U64()};
  const std::uint8_t imported = r->U8();
  record.imported = imported == 1;
  return r->AtEnd() && imported <= 1 && record.slot != 0 ? std::optional(record) : std::nullopt;
}

}  // namespace cairn
