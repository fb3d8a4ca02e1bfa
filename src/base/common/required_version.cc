// Implements RequiredVersion of version.h, which must know all kinds of records.

#include <algorithm>

#include "base/common/limits.h"
#include "base/common/members.h"
#include "base/common/retention.h"
#include "base/common/signers.h"
#include "base/common/version.h"

namespace cairn {
namespace {

bool NamesMembers(const Request& request) {
  const std::optional<MembersRecord> record = ParseMembersRequest(request);
  return record && std::ranges::any_of(record->entries, [](const Member& member) {
           return !member.address.name.empty();
         });
}

}  // namespace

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

}  // namespace cairn
