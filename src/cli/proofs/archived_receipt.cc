#include "cli/proofs/archived_receipt.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "api/operation.h"
#include "api/transaction_format.h"
#include "base/common/return_if_error.h"
#include "base/system/progress.h"
#include "base/text/text.h"
#include "core/chain/proof_maker.h"
#include "formats/backup/frame_contents.h"
#include "formats/backup/frame_reader.h"
#include "offline/backup_directory.h"
#include "offline/backup_files.h"

namespace cairn::cli {
namespace {

bool MayWriteValue(const api::Transaction& transaction, const std::string& key,
                   const std::string& value) {
  const auto writes = [&](const api::TxnOperation& operation) {
    const auto* put = std::get_if<api::TxnPut>(&operation);
    const auto* inner = std::get_if<api::Transaction>(&operation);
    return (put != nullptr && put->key == key && (put->keep_value || put->value == value)) ||
           (inner != nullptr && MayWriteValue(*inner, key, value));
  };
  return std::ranges::any_of(transaction.then, writes) ||
         std::ranges::any_of(transaction.otherwise, writes);
}

bool MayWriteValue(const Request& request, const std::string& key, const std::string& value) {
  if (!api::IsTransaction(request.op)) {
    const api::OperationInfo* const row = api::FindOperation(request.op);
    return row != nullptr && row->has_key && row->has_value && request.key == key &&
           request.value == value;
  }
  const Result<api::Transaction> transaction = api::DecodeTransaction(request.value);
  return transaction.ok() && MayWriteValue(transaction.value(), key, value);
}

Result<BlockPtr> ReadArchivedBlock(const offline::SeriesFile& file, Slot slot) {
  const Result<offline::BackupFiles> files = offline::OpenBackupFiles({file.path});
  CAIRN_RETURN_IF_ERROR(files.status());
  backup::FrameReader frames(files->sources.front());
  system::ProgressLine progress(system::ProgressLine::Terminal());
  for (Slot next = file.start.first;;) {
    const Result<std::optional<backup::Frame>> frame = frames.Next();
    CAIRN_RETURN_IF_ERROR(frame.status());
    if (!frame.value()) {
      break;
    }
    if (frame.value()->kind == backup::FrameKind::kBlock && next++ == slot) {
      const Result<BlockPtr> block = backup::ReadBlock(frame.value()->content);
      if (block.ok() && block.value()->slot() != slot) {
        break;
      }
      return block.ok() ? block : frames.WithLocation(block.status());
    }
    progress.Show(next - file.start.first, slot + 1 - file.start.first,
                  [&] { return "reads " + file.path; });
  }
  return Status::Integrity(
      file.path +
      " does not contain the blocks that it announces; use the archive of another node");
}

}  // namespace

Result<std::uint32_t> FindWrite(const Block& block, const std::string& key,
                                const std::string& value) {
  std::vector<std::uint32_t> indices;
  for (std::uint32_t index = 0; index < block.requests.size(); ++index) {
    if (MayWriteValue(block.requests[index], key, value)) {
      indices.push_back(index);
    }
  }
  const std::string slot = std::to_string(block.slot());
  if (indices.empty()) {
    return Status::NotFound("the archived block at slot " + slot + " has no such request");
  }
  if (indices.size() > 1) {
    return Status::Usage(std::to_string(indices.size()) + " requests of the pruned block at slot " +
                         slot + " put this value; name one of them, such as " + slot + ":" +
                         std::to_string(indices.back()) + ", instead of --of");
  }
  return indices.front();
}

Result<client::HeadStore::CheckedProof> ReceiptFromArchive(client::Client* client,
                                                           client::ProofClient* proofs,
                                                           const std::string& directory,
                                                           api::ReceiptCall call) {
  std::string value;
  if (!call.key.empty()) {
    const client::OperationResult entry = client->GetEntry(call.key, 0);
    if (!entry.ok()) {
      return Status(entry.code, entry.message);
    }
    call.slot = entry.range.entries.front().slot;
    value = entry.range.entries.front().value;
  }
  const offline::BackupDirectory archive = offline::ScanBackupDirectory(directory);
  if (!archive.has_archive) {
    return Status::Usage(
        archive.problem.ok()
            ? directory + " has no archive files; name the directory of `cairn server --archive`"
            : archive.problem.message());
  }
  Result<client::HeadStore::CheckedProof> checked = Status(
      Code::kCompacted, "no file in " + directory + " has the block at slot " +
                            std::to_string(call.slot) + "; name the archive of another node");
  // Several files may have the slot, such as those of other nodes or from before a restore.
  for (const offline::SeriesFile& file : archive.files) {
    if (checked.ok() || !file.start.is_archive || call.slot < file.start.first ||
        call.slot > file.start.last) {
      continue;
    }
    const Result<BlockPtr> block = ReadArchivedBlock(file, call.slot);
    const Result<std::uint32_t> index = !block.ok() ? block.status()
                                        : call.key.empty()
                                            ? Result<std::uint32_t>(call.index)
                                            : FindWrite(*block.value(), call.key, value);
    const Result<chain::Proof> partial =
        index.ok() ? chain::BeginReceipt(*block.value(), index.value(), !call.hash_only)
                   : index.status();
    checked = partial.ok() ? proofs->RefreshReceipt(partial.value()) : partial.status();
    if (partial.ok() && checked.status().code() == Code::kIntegrity) {
      checked = Status::Integrity(checked.status().message() + "; the block is from " + file.path +
                                  ", which may belong to another cluster or from before a restore");
    }
  }
  return checked;
}

}  // namespace cairn::cli
