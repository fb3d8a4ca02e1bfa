#include "net/codec/legacy_texts.h"

namespace cairn::net {
namespace {

struct LegacyNote {
  api::NoteCode code;
  std::string_view prefix;
  std::string_view suffix = {};
};

constexpr LegacyNote kLegacyNotes[] = {
    {api::NoteCode::kDelay, "", "(delay 0 ends it)"},
    {api::NoteCode::kHoldAccepted, "holds back each Accepted"},
    {api::NoteCode::kHoldPromise, "holds back each Promise"},
    {api::NoteCode::kHoldDecided, "holds back what"},
    {api::NoteCode::kPause, "", "(resume ends it)"},
    {api::NoteCode::kCrashBefore, "dies before"},
    {api::NoteCode::kCrashAfter, "dies after"},
    {api::NoteCode::kSlowDisk, "", "(slowDisk 0 ends it)"},
    {api::NoteCode::kFullDisk, "", "(fullDisk off ends it)"},
    {api::NoteCode::kLostProofs, "NO PROOFS: "},
    {api::NoteCode::kErasing, "is erasing pruned values from "},
    {api::NoteCode::kLeftovers, "may still have pruned values in "}};

}  // namespace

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

api::CodedNotes LegacyCodesOf(const std::vector<std::string>& notes) {
  api::CodedNotes coded;
  for (const std::string& note : notes) {
    for (const auto& [code, prefix, suffix] : kLegacyNotes) {
      if (note.starts_with(prefix) && note.ends_with(suffix)) {
        const bool lists_files =
            code == api::NoteCode::kErasing || code == api::NoteCode::kLeftovers;
        coded[code] = note.substr(lists_files ? prefix.size() : 0);
      }
    }
  }
  return coded;
}

}  // namespace cairn::net
