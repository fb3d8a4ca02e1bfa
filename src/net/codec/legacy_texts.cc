#include "net/codec/legacy_texts.h"

namespace cairn::net {

Reason LegacyReasonOf(Code code, std::string_view message) {
  const auto has = [message](std::string_view phrase) {
    return message.find(phrase) != std::string_view::npos;
  };
  // A refused change of members has the same ending as a refused upgrade.
  if (code == Code::kUnavailable && has(" --without ") &&
      message.ends_with("; nothing was changed")) {
    return Reason::kUpgradeRefused;
  }
  if (code == Code::kUsage && has(" needs cluster version ") &&
      message.ends_with(": cairn upgrade")) {
    return Reason::kNeedsVersion;
  }
  if (code == Code::kCompacted && message.starts_with("the request at slot ") &&
      has(" --archive ")) {
    return Reason::kNeedsArchive;
  }
  return Reason::kNone;
}

}  // namespace cairn::net
