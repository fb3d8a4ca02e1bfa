#include "cli/backup/base_fetch.h"

#include <algorithm>
#include <string>

#include "base/common/return_if_error.h"
#include "cli/backup/piece_fetch.h"
#include "formats/backup/contents.h"

namespace cairn::cli {
namespace {

Result<checkpoint::IndexPtr> FetchIndexOfBase(client::Client* client,
                                              const std::function<Micros()>& now,
                                              const BackupNodes& nodes) {
  const backup::BaseName& base = nodes.base;
  const std::uint64_t pieces = backup::PiecesOfIndex(base.index_bytes);
  std::string bytes;
  PieceFetch fetch(client, now, nodes.order,
                   {api::BackupCall::Step::kIndex, 0, pieces - 1, base.slot, nodes.id},
                   [&](std::uint64_t, std::string_view piece) {
                     return piece.size() == std::min<std::uint64_t>(backup::kIndexPieceBytes,
                                                                    base.index_bytes - bytes.size())
                                ? Status::Ok()
                                : Status::Integrity("its piece of the index has the wrong length");
                   });
  while (bytes.size() < base.index_bytes) {
    const Result<std::string_view> piece = fetch.Next();
    CAIRN_RETURN_IF_ERROR(piece.status());
    bytes += piece.value();
  }
  const Result<checkpoint::IndexPtr> index = backup::ReadIndexOfBase(bytes, base);
  return index.status().code() != Code::kIntegrity
             ? index
             : Status::Integrity("node " + std::to_string(fetch.node()) +
                                 " sent an invalid checkpoint: " + index.status().message() +
                                 "; name another node with --node");
}

}  // namespace

Status CopyBase(
    client::Client* client, const std::function<Micros()>& now, const BackupNodes& nodes,
    backup::FileWriter* writer,
    const std::function<void(std::uint64_t done, std::uint64_t all, NodeId node)>& progress) {
  const Result<checkpoint::IndexPtr> fetched = FetchIndexOfBase(client, now, nodes);
  CAIRN_RETURN_IF_ERROR(fetched.status());
  const checkpoint::Index& index = *fetched.value();
  PieceFetch fetch(
      client, now, nodes.order,
      {api::BackupCall::Step::kParts, 0, index.parts() - 1, index.slot(), nodes.id},
      [&index](std::uint64_t number, std::string_view part) { return index.Check(number, part); });
  Status status = writer->AddIndex(index);
  for (std::size_t number = 0; status.ok() && number < index.parts(); ++number) {
    const Result<std::string_view> part = fetch.Next();
    status = part.ok() ? writer->AddPart(part.value()) : part.status();
    progress(index.OffsetOf(number), index.file_bytes(), fetch.node());
  }
  return status;
}

}  // namespace cairn::cli
