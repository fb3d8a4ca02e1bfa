#include "base/common/version.h"

#include <algorithm>
#include <string>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/common/members.h"
#include "base/common/retention.h"
#include "base/common/signers.h"

namespace cairn {
namespace {

constexpr std::uint8_t kVersionRecordFormat = 1;

bool NamesMembers(const Request& request) {
  const std::optional<MembersRecord> record = ParseMembersRequest(request);
  return record && std::ranges::any_of(record->entries, [](const Member& member) {
           return !member.address.name.empty();
         });
}

}  // namespace

Request MakeVersionRequest(ClusterVersion version, const Author& author) {
  Writer w;
  w.U8(kVersionRecordFormat).U32(version);
  return {.op = Op::kVersion, .value = w.bytes(), .author = author};
}

std::optional<ClusterVersion> ParseVersionRequest(const Request& request) {
  if (request.op != Op::kVersion || request.client != 0) {
    return std::nullopt;
  }
  Reader r(request.value);
  const bool known = r.U8() == kVersionRecordFormat;
  const ClusterVersion version = r.U32();
  return known && r.AtEnd() ? std::optional(version) : std::nullopt;
}

Request MakeSkipRequest(Revision to, Slot blocks_in_doubt) {
  Writer w;
  w.U8(kVersionRecordFormat).U64(to).U64(blocks_in_doubt);
  return {.op = Op::kSkip, .value = w.bytes()};
}

std::optional<Revision> ParseSkipRequest(const Request& request, Slot* blocks_in_doubt) {
  if (request.op != Op::kSkip || request.client != 0) {
    return std::nullopt;
  }
  Reader r(request.value);
  const bool known = r.U8() == kVersionRecordFormat;
  const Revision to = r.U64();
  const Slot blocks = r.U64();
  if (blocks_in_doubt != nullptr) {
    *blocks_in_doubt = blocks;
  }
  return known && r.AtEnd() ? std::optional(to) : std::nullopt;
}

ClusterVersion RequiredVersion(const Request& request) {
  if (request.op == Op::kVersion) {
    return std::max(kSecondVersion, ParseVersionRequest(request).value_or(kSecondVersion));
  }
  if (request.op == Op::kAuth || (request.op == Op::kMembers && NamesMembers(request))) {
    return kSixthVersion;
  }
  if (request.op == Op::kMembers || IsRegroupRequest(request)) {
    return kFourthVersion;
  }
  if (IsRetentionOp(request.op)) {
    return kThirdVersion;
  }
  return request.op > Op::kVersion || request.value.size() > kMaxValueBytesAtFirst ? kSecondVersion
                                                                                   : kFirstVersion;
}

ClusterVersion RequiredVersion(const Block& block) {
  ClusterVersion needed = kFirstVersion;
  for (const Request& request : block.requests) {
    needed = std::max(needed, RequiredVersion(request));
  }
  return needed;
}

Status NeedsVersionError(std::string_view what, ClusterVersion version) {
  return Status(Code::kUsage,
                std::string(what) + " needs cluster version " + std::to_string(version) +
                    ". Run a release that supports it on every node, then: cairn upgrade",
                Reason::kNeedsVersion);
}

}  // namespace cairn
