#include "formats/backup/contents.h"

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

ClusterVersion RaisedBy(const Request& request) {
  return request.op == Op::kVersion ? VersionOf(request).value_or(kFirstVersion) : kFirstVersion;
}

/// The block that raises the version may also hold requests that this release can't decode.
ClusterVersion RaisedByUndecodable(std::string_view encoded) {
  ClusterVersion version = kFirstVersion;
  Reader records(encoded);
  (void)records.Raw(chain::kHeaderBytes);
  while (records.ok() && records.left() > 0) {
    if (const Result<Request> request = chain::DecodeRecord(records.String()); request.ok()) {
      version = std::max(version, RaisedBy(request.value()));
    }
  }
  return version;
}

Status NewerVersionOfChain(ClusterVersion version) {
  return NeedsNewerProgram("the chain has cluster version " + std::to_string(version) +
                           ", and this program runs version " + std::to_string(kNewestVersion) +
                           " at most");
}

}  // namespace

Result<BlockPtr> ReadBlock(std::string_view encoded, std::shared_ptr<Block> spare) {
  Result<BlockPtr> block = chain::DecodeBlock(encoded, std::move(spare));
  ClusterVersion version = block.ok() ? kFirstVersion : RaisedByUndecodable(encoded);
  if (block.ok()) {
    for (const Request& request : block.value()->requests) {
      version = std::max(version, RaisedBy(request));
    }
  }
  return version <= kNewestVersion ? std::move(block) : NewerVersionOfChain(version);
}

Result<checkpoint::IndexPtr> ReadIndexOfBase(std::string_view bytes, const BaseName& name) {
  const Result<checkpoint::IndexPtr> index = checkpoint::ParseIndex(bytes);
  CAIRN_RETURN_IF_ERROR(index.status());
  CAIRN_RETURN_IF_ERROR(index.value()->Expect(name.slot, name.digest));
  const ClusterVersion version = index.value()->version();
  return version <= kNewestVersion ? index : NewerVersionOfChain(version);
}

bool VouchesFor(const Block& block, Slot slot, const Hash& digest) {
  return std::ranges::any_of(block.requests, [&](const Request& request) {
    const std::optional<PruneRecord> record = PruneOf(request);
    return record && record->slot == slot && record->digest == digest;
  });
}

Result<chain::Head> ReadHead(std::string_view note) {
  const Result<chain::Note> parsed = chain::ParseNote(note);
  return parsed.ok() ? chain::ParseHead(parsed->text) : parsed.status();
}

}  // namespace cairn::backup
