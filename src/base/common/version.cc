#include "base/common/version.h"

#include <algorithm>
#include <string>

#include "base/common/coding.h"
#include "base/common/limits.h"
#include "base/common/retention.h"
#include "base/common/signers.h"

namespace cairn {
namespace {

constexpr std::uint8_t kLifecycleFormat = 1;

}  // namespace

Request VersionRequest(ClusterVersion version, const Author& author) {
  Writer w;
  w.U8(kLifecycleFormat).U32(version);
  return {.op = Op::kVersion, .value = w.bytes(), .author = author};
}

std::optional<ClusterVersion> VersionOf(const Request& request) {
  if (request.op != Op::kVersion || request.client != 0) {
    return std::nullopt;
  }
  Reader r(request.value);
  const bool known = r.U8() == kLifecycleFormat;
  const ClusterVersion version = r.U32();
  return known && r.AtEnd() ? std::optional(version) : std::nullopt;
}

Request SkipRequest(Revision to, Slot doubted) {
  Writer w;
  w.U8(kLifecycleFormat).U64(to).U64(doubted);
  return {.op = Op::kSkip, .value = w.bytes()};
}

std::optional<Revision> SkipOf(const Request& request, Slot* doubted) {
  if (request.op != Op::kSkip || request.client != 0) {
    return std::nullopt;
  }
  Reader r(request.value);
  const bool known = r.U8() == kLifecycleFormat;
  const Revision to = r.U64();
  const Slot blocks = r.U64();
  if (doubted != nullptr) {
    *doubted = blocks;
  }
  return known && r.AtEnd() ? std::optional(to) : std::nullopt;
}

ClusterVersion VersionNeeded(const Request& request) {
  if (request.op == Op::kVersion) {
    return std::max(kSecondVersion, VersionOf(request).value_or(kSecondVersion));
  }
  if (request.op == Op::kMembers || RegroupsSigners(request)) {
    return kFourthVersion;
  }
  if (IsOfRetention(request.op)) {
    return kThirdVersion;
  }
  return request.op > Op::kVersion || request.value.size() > kMaxValueBytesAtFirst ? kSecondVersion
                                                                                   : kFirstVersion;
}

ClusterVersion VersionNeeded(const Block& block) {
  ClusterVersion needed = kFirstVersion;
  for (const Request& request : block.requests) {
    needed = std::max(needed, VersionNeeded(request));
  }
  return needed;
}

Status NeedsVersion(std::string_view what, ClusterVersion version) {
  return Status(Code::kUsage,
                std::string(what) + " needs cluster version " + std::to_string(version) +
                    ". Run a release that supports it on every node, then: cairn upgrade",
                Reason::kNeedsVersion);
}

}  // namespace cairn
