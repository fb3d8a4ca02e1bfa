#include "cli/backup/base_fetch.h"

#include <algorithm>
#include <string>

#include "base/common/return_if_error.h"
#include "cli/backup/item_fetcher.h"
#include "formats/backup/frame_contents.h"

namespace cairn::cli {
namespace {

Result<checkpoint::IndexPtr> FetchBaseIndex(client::Client* client,
                                            const std::function<Micros()>& now,
                                            const BackupNodes& nodes) {
  const backup::BaseDescriptor& base = nodes.base;
  const std::uint64_t chunks = backup::IndexChunkCount(base.index_bytes);
  std::string bytes;
  ItemFetcher fetcher(
      client, now, nodes.order, {api::BackupCall::Step::kIndex, 0, chunks - 1, base.slot, nodes.id},
      [&](std::uint64_t, std::string_view chunk) {
        return chunk.size() == std::min<std::uint64_t>(backup::kIndexChunkBytes,
                                                       base.index_bytes - bytes.size())
                   ? Status::Ok()
                   : Status::Integrity("its piece of the index has the wrong length");
      });
  while (bytes.size() < base.index_bytes) {
    const Result<std::string_view> chunk = fetcher.Next();
    CAIRN_RETURN_IF_ERROR(chunk.status());
    bytes += chunk.value();
  }
  const Result<checkpoint::IndexPtr> index = backup::ReadBaseIndex(bytes, base);
  return index.status().code() != Code::kIntegrity
             ? index
             : Status::Integrity("node " + std::to_string(fetcher.node()) +
                                 " sent an invalid checkpoint: " + index.status().message() +
                                 "; name another node with --node");
}

}  // namespace

Status CopyBase(
    client::Client* client, const std::function<Micros()>& now, const BackupNodes& nodes,
    backup::FileWriter* writer,
    const std::function<void(std::uint64_t done, std::uint64_t total, NodeId node)>& progress) {
  const Result<checkpoint::IndexPtr> fetched = FetchBaseIndex(client, now, nodes);
  CAIRN_RETURN_IF_ERROR(fetched.status());
  const checkpoint::Index& index = *fetched.value();
  ItemFetcher fetcher(
      client, now, nodes.order,
      {api::BackupCall::Step::kParts, 0, index.part_count() - 1, index.slot(), nodes.id},
      [&index](std::uint64_t number, std::string_view part) {
        return index.CheckPart(number, part);
      });
  Status status = writer->AddIndex(index);
  for (std::size_t number = 0; status.ok() && number < index.part_count(); ++number) {
    const Result<std::string_view> part = fetcher.Next();
    status = part.ok() ? writer->AddPart(part.value()) : part.status();
    progress(index.PartOffset(number), index.file_bytes(), fetcher.node());
  }
  return status;
}

}  // namespace cairn::cli
