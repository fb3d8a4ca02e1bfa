#include "common/version.h"

#include "common/coding.h"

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

Request SkipRequest(Revision to) {
  Writer w;
  w.U8(kLifecycleFormat).U64(to);
  return {.op = Op::kSkip, .value = w.bytes()};
}

std::optional<Revision> SkipOf(const Request& request) {
  if (request.op != Op::kSkip || request.client != 0) {
    return std::nullopt;
  }
  Reader r(request.value);
  const bool known = r.U8() == kLifecycleFormat;
  const Revision to = r.U64();
  return known && r.AtEnd() ? std::optional(to) : std::nullopt;
}

}  // namespace cairn
