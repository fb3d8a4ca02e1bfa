#include "cli/proofs/verdict_text.h"

#include <algorithm>

#include "base/text/text.h"

namespace cairn::cli {
namespace {

std::string SignersText(const chain::ListSummary& list) {
  return text::NodesText(list.nodes) + " at slot " + std::to_string(list.slot);
}

text::Json SignersJson(const chain::ListSummary& list) {
  return {{"slot", list.slot}, {"nodes", list.nodes}};
}

/// Returns what the known head shows about the last proof, and what the auditor has accepted.
std::string CaveatsText(const chain::Demands& demands, const chain::ProofGroup& group) {
  const auto last = group.LastProof();
  const auto any = [&last](bool chain::VerifiedProof::* flag) {
    return std::ranges::any_of(last, flag);
  };
  const auto retired = std::ranges::find_if(
      last, [](const chain::VerifiedProof* part) { return RetiredAt(*part) != 0; });
  std::string text = retired == last.end() ? ""
                                           : "; its keys were retired at slot " +
                                                 std::to_string(RetiredAt(**retired));
  text += any(&chain::VerifiedProof::is_older) ? "; it is older than the known head" : "";
  text += any(&chain::VerifiedProof::may_diverge) ? "; it is not tied to the known head" : "";
  text += any(&chain::VerifiedProof::is_unconfirmed)
              ? "; no majority of the known head's keys confirms its keys"
              : "";
  if (const auto& continued = last.back()->continuation) {
    for (const std::uint64_t size : continued->unlinked_sizes) {
      text += "; it is not tied to the head of " + std::to_string(size) + " blocks";
    }
  }
  for (const auto& [first, end] : group.Gaps()) {
    text +=
        "; no proof shows the revisions " + std::to_string(first) + " to " + std::to_string(end);
  }
  const std::size_t accepted = demands.append_only ? group.Rewrites().size() : 0;
  return text +
         (accepted == 0 ? "" : "; accepted overwrites and deletes: " + std::to_string(accepted));
}

}  // namespace

std::string VerdictText(const chain::Demands& demands, const chain::ProofGroup& group) {
  const chain::VerifiedProof& first = *group.parts.front();
  std::string text = "holds";
  if (const Slot slot =
          std::ranges::max(group.parts, {}, &chain::VerifiedProof::abandoned_at)->abandoned_at) {
    text += " only in a history that was abandoned at slot " + std::to_string(slot);
  } else if (group.IsPartial()) {
    text += " for a part of its range";
  }
  if (first.statement && first.request && first.statement->changes.empty()) {
    text += ": the request changed no key";
  } else if (group.IsHistorical()) {
    text += ", as of the past revision " +
            std::to_string(group.parts.back()->statement->question.revision);
  }
  if (first.statement && first.statement->question.begin.revision > 1) {
    text +=
        ", only from revision " + std::to_string(first.statement->question.begin.revision) + " on";
  }
  const std::size_t parts = group.parts.size() + group.repeats.size();
  text += parts == 1 ? "" : ", in " + std::to_string(parts) + " parts";
  if (const Revision restored = group.SkippedAfter()) {
    text += ", but a restore may have lost changes after revision " + std::to_string(restored);
  }
  return text + CaveatsText(demands, group);
}

Slot RetiredAt(const chain::VerifiedProof& verified) {
  return verified.retired_at != 0 ? verified.retired_at : verified.superseded_at;
}

std::string ContinuationText(const chain::VerifiedProof& verified) {
  if (!verified.continuation) {
    return "";
  }
  const chain::Continuation& after = *verified.continuation;
  return "  after    the head of " + std::to_string(after.kept_size) +
         " blocks, trusting a majority of " + SignersText(after.kept_list) +
         (after.smallest_list
              ? " and of each later list; the smallest has " + SignersText(*after.smallest_list)
              : "") +
         (after.recovery
              ? "; these keys rest on the recovery " + chain::FormatRecovery(*after.recovery) +
                    ", which your operator must have confirmed"
              : "") +
         "\n";
}

text::Json ContinuationJson(const chain::VerifiedProof& verified) {
  if (!verified.continuation) {
    return nullptr;
  }
  const chain::Continuation& after = *verified.continuation;
  return {{"size", after.kept_size},
          {"list", SignersJson(after.kept_list)},
          {"smallest", after.smallest_list ? SignersJson(*after.smallest_list) : text::Json()},
          {"recovery",
           after.recovery ? text::Json(chain::FormatRecovery(*after.recovery)) : text::Json()},
          {"unlinked", after.unlinked_sizes}};
}

}  // namespace cairn::cli
