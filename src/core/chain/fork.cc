#include "core/chain/fork.h"

#include <optional>
#include <utility>

#include "base/common/check.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"

namespace cairn::chain {
namespace {

constexpr std::string_view kForkLine = "cairn-fork@v1\n";
constexpr std::string_view kOlderPrefix = "older ";
constexpr std::string_view kNewerPrefix = "newer ";

/// Parses the proof in the first line of `file`, which must start with `name`.
Result<Proof> ConsumeProofLine(std::string_view name, std::string_view* file) {
  const std::size_t end = file->find('\n');
  const std::optional<std::string> bytes =
      end != std::string_view::npos && file->starts_with(name)
          ? text::FromBase64(file->substr(name.size(), end - name.size()))
          : std::nullopt;
  if (!bytes) {
    return Status::Integrity(
        "this is not evidence of a fork: it has another format, or is cut off");
  }
  file->remove_prefix(end + 1);
  return ParseProof(*bytes);
}

}  // namespace

HeadRelation CompareHeads(const VerifiedProof& older, const VerifiedProof& newer) {
  const Head& before = older.head.head;
  const Head& after = newer.head.head;
  CAIRN_CHECK(before.size <= after.size, "the older head is not the larger one");
  if (before.size == after.size) {
    return before.root == after.root ? HeadRelation::kSame : HeadRelation::kForked;
  }
  const std::optional<Hash> root = newer.RootAt(before.size);
  if (!root) {
    return HeadRelation::kUnknown;
  }
  return root == before.root ? HeadRelation::kExtends : HeadRelation::kForked;
}

std::vector<NodeId> CommonSigners(const VerifiedProof& first, const VerifiedProof& second) {
  std::vector<NodeId> nodes;
  for (const auto& [node, seconds] : first.head.signed_at) {
    if (second.head.signed_at.contains(node) &&
        first.signers.at(node).key == second.signers.at(node).key) {
      nodes.push_back(node);
    }
  }
  return nodes;
}

std::string FormatFork(const ForkEvidence& fork) {
  std::string file(kForkLine);
  file.append(kOlderPrefix).append(text::Base64(FormatProof(fork.older))).append("\n");
  return file.append(kNewerPrefix).append(text::Base64(FormatProof(fork.newer))).append("\n");
}

Result<ForkEvidence> ParseFork(std::string_view file) {
  std::string_view rest = file.starts_with(kForkLine) ? file.substr(kForkLine.size()) : "";
  Result<Proof> older = ConsumeProofLine(kOlderPrefix, &rest);
  CAIRN_RETURN_IF_ERROR(older.status());
  Result<Proof> newer = ConsumeProofLine(kNewerPrefix, &rest);
  CAIRN_RETURN_IF_ERROR(newer.status());
  return rest.empty() ? Result<ForkEvidence>({std::move(older).value(), std::move(newer).value()})
                      : Status::Integrity("the evidence has bytes after its end");
}

}  // namespace cairn::chain
