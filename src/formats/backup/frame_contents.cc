#include "formats/backup/frame_contents.h"

#include <algorithm>
#include <utility>

#include "base/common/coding.h"
#include "base/common/retention.h"
#include "base/common/return_if_error.h"
#include "base/common/version.h"
#include "core/chain/block_format.h"
#include "core/chain/record.h"
#include "core/checkpoint/index_parser.h"

namespace cairn::backup {
namespace {

ClusterVersion VersionSetBy(const Request& request) {
  return request.op == Op::kVersion ? ParseVersionRequest(request).value_or(kFirstVersion)
                                    : kFirstVersion;
}

/// The block that raises the version may also hold requests that this release can't decode.
ClusterVersion VersionSetByUndecodable(std::string_view encoded) {
  ClusterVersion version = kFirstVersion;
  Reader records(encoded);
  (void)records.Raw(chain::kHeaderBytes);
  while (records.ok() && records.left() > 0) {
    if (const Result<Request> request = chain::DecodeRecord(records.String()); request.ok()) {
      version = std::max(version, VersionSetBy(request.value()));
    }
  }
  return version;
}

Status UnsupportedVersionError(ClusterVersion version) {
  return NeedsNewerRelease("the chain has cluster version " + std::to_string(version) +
                           ", and this program runs version " + std::to_string(kNewestVersion) +
                           " at most");
}

}  // namespace

Result<BlockPtr> ReadBlock(std::string_view encoded, std::shared_ptr<Block> spare) {
  Result<BlockPtr> block = chain::DecodeBlock(encoded, std::move(spare));
  ClusterVersion version = block.ok() ? kFirstVersion : VersionSetByUndecodable(encoded);
  if (block.ok()) {
    for (const Request& request : block.value()->requests) {
      version = std::max(version, VersionSetBy(request));
    }
  }
  return version <= kNewestVersion ? std::move(block) : UnsupportedVersionError(version);
}

Result<checkpoint::IndexPtr> ReadBaseIndex(std::string_view bytes, const BaseDescriptor& base) {
  const Result<checkpoint::IndexPtr> index = checkpoint::ParseIndex(bytes);
  CAIRN_RETURN_IF_ERROR(index.status());
  CAIRN_RETURN_IF_ERROR(index.value()->CheckSlotAndDigest(base.slot, base.digest));
  const ClusterVersion version = index.value()->version();
  return version <= kNewestVersion ? index : UnsupportedVersionError(version);
}

bool HasPruneFor(const Block& block, Slot slot, const Hash& digest) {
  return std::ranges::any_of(block.requests, [&](const Request& request) {
    const std::optional<PruneRecord> record = ParsePruneRequest(request);
    return record && record->slot == slot && record->digest == digest;
  });
}

Result<chain::Head> ReadHead(std::string_view note) {
  const Result<chain::Note> parsed = chain::ParseNote(note);
  return parsed.ok() ? chain::ParseHead(parsed->text) : parsed.status();
}

}  // namespace cairn::backup
