#pragma once
// Nodes up to release 0.5 send some facts only as text. The decoders use these functions to turn those texts
// into codes, so that no other code has to match a message. Clients and followers of those releases match the
// same phrases, so nodes must keep sending them.

#include <string>
#include <string_view>
#include <vector>

#include "api/status_report.h"
#include "base/common/status.h"

namespace cairn::net {

/// Returns the reason of an answer that has no `reason` field.
[[nodiscard]] Reason LegacyReasonOf(Code code, std::string_view message);
/// Returns the coded notes of a status report that has no `coded_notes` field.
[[nodiscard]] api::CodedNotes LegacyCodesOf(const std::vector<std::string>& notes);

}  // namespace cairn::net
