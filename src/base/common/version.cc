#include "base/common/version.h"

#include <string>

#include "base/common/coding.h"

namespace cairn {
namespace {

constexpr std::uint8_t kVersionRecordFormat = 1;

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

Status NeedsVersionError(std::string_view what, ClusterVersion version) {
  return Status(Code::kUsage,
                std::string(what) + " needs cluster version " + std::to_string(version) +
                    ". Run a release that supports it on every node, then: cairn upgrade",
                Reason::kNeedsVersion);
}

}  // namespace cairn
