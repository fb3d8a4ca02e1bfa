#include "offline/make_backup.h"

#include <unistd.h>

#include <cerrno>
#include <iostream>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/progress.h"
#include "base/text/text.h"
#include "client/proof_client.h"
#include "formats/backup/file_writer.h"
#include "formats/backup/frame_contents.h"
#include "formats/backup/frame_reader.h"
#include "offline/backup_files.h"
#include "offline/backup_nodes.h"
#include "offline/backup_target.h"
#include "offline/item_fetcher.h"

namespace cairn::offline {
namespace {

/// A backup with a base needs two heads, and more only if a node prunes during the backup.
constexpr Slot kMaxBackupHeads = 5;

struct BackupJob {
  backup::StartFrame start = {};
  client::HeadStore::CheckedProof head = {};
  BackupNodes nodes = {};
  bool first_use = false;
  NodeId node = 0;  ///< The node that sent the last block.
  std::uint64_t bytes = 0;
};

Result<backup::FileEnd> ReadBackupEnd(const std::string& path, system::ProgressLine* progress) {
  const Result<BackupFiles> files = OpenBackupFiles({path});
  CAIRN_RETURN_IF_ERROR(files.status());
  return backup::ReadFileEnd(files->sources.back(), [&](std::uint64_t bytes) {
    progress->Show(bytes, files->sources.size() == 1 ? files->bytes : 0,
                   [] { return "checking the previous backup"; });
  });
}

Status NotContinuedError(const std::string& path) {
  return Status::Integrity("the cluster's chain does not continue " + path +
                           ": the file is from before a restore or a recovery. Keep it, and make "
                           "a full backup, without --after");
}

/// Returns kIntegrity if `head` does not continue the previous backup. If the head does not prove
/// that backup's root, CopyBlocks detects a mismatch by the parent hashes.
Status CheckContinues(client::Client* client, const std::string& path,
                      const backup::FileEnd& previous, const chain::VerifiedProof& head) {
  if (client->formed() != previous.start.form_block_hash) {
    return Status::Integrity(path + " is a backup of another cluster, " +
                             text::Quote(previous.start.name) + " with the identity " +
                             previous.start.form_block_hash.Hex() +
                             "; name a backup of this one, or make a full one");
  }
  const bool has_root = previous.head.size != 0 && head.older.size == previous.head.size;
  return head.block.slot < previous.start.last ||
                 (has_root && head.older.root != previous.head.root)
             ? NotContinuedError(path)
             : Status::Ok();
}

/// Fetches the first head, checks it against the user's stored head, and stores it with its
/// recoveries.
Result<client::HeadStore::CheckedProof> FetchFirstHead(const BackupOptions& options,
                                                       client::ProofClient* proofs,
                                                       system::ProgressLine* progress) {
  Result<client::HeadStore::CheckedProof> head = proofs->GetHead(0);
  if (head.status().code() == Code::kCompacted) {
    // The signatures still authenticate the backup, and a cron job must keep working.
    progress->Erase();
    options.on_notice("note: " + head.status().message());
    head = proofs->GetHeadSince(0, 0);
  }
  if (head.ok() && !head->notices.empty()) {
    progress->Erase();
    options.on_notice(head->notices);
  }
  return head;
}

/// Makes `head` the end of the backup, and surveys the nodes.
Status SetBackupHead(client::Client* client, Result<client::HeadStore::CheckedProof> head,
                     BackupJob* job) {
  CAIRN_RETURN_IF_ERROR(head.status());
  const chain::Head& signed_head = head->verified.head.head;
  if (!client->formed() || head->proof.slot + 1 != signed_head.size) {
    return Status::Integrity("a node has sent a head without its newest block; try again");
  }
  Result<BackupNodes> nodes =
      FindBackupNodes(client, head->proof, signed_head, job->start.first, job->nodes.id);
  CAIRN_RETURN_IF_ERROR(nodes.status());
  job->start.form_block_hash = *client->formed();
  job->start.last = head->proof.slot;
  job->nodes = std::move(nodes).value();
  job->head = std::move(head).value();
  return Status::Ok();
}

Result<BackupJob> PlanBackup(client::Client* client, const BackupOptions& options,
                             const std::optional<BackupTarget>& target,
                             system::ProgressLine* progress) {
  const Result<backup::FileEnd> previous =
      options.after.empty() ? backup::FileEnd{} : ReadBackupEnd(options.after, progress);
  CAIRN_RETURN_IF_ERROR(previous.status());
  chain::TrustAnchors trusted = options.trusted;
  trusted.advice =
      " to `cairn backup` and `cairn verify`, in cron jobs too, and make the next "
      "backup without --after";
  client::ProofClient proofs(client, std::move(trusted));
  Result<client::HeadStore::CheckedProof> head = FetchFirstHead(options, &proofs, progress);
  BackupJob job;
  job.start.name = client->cluster().name;
  job.start.first = options.after.empty() ? 0 : previous->start.last + 1;
  job.start.parent = previous->hash;
  job.nodes.id = system::RandomBits();
  job.first_use = head.ok() && head->first_use;
  CAIRN_RETURN_IF_ERROR(head.status());
  if (!options.after.empty()) {
    if (auto since = proofs.GetHeadSince(0, previous->head.size);
        since.status().code() != Code::kCompacted) {
      head = std::move(since);
    }
    CAIRN_RETURN_IF_ERROR(head.status());
    CAIRN_RETURN_IF_ERROR(CheckContinues(client, options.after, previous.value(), head->verified));
  }
  CAIRN_RETURN_IF_ERROR(SetBackupHead(client, std::move(head), &job));
  // Only a head fetched after a base was first seen is sure to cover that base's kPrune request.
  for (Slot seen = 0, heads = 1; job.nodes.base.slot > seen; ++heads) {
    seen = job.nodes.highest_base;
    if (heads >= kMaxBackupHeads) {
      return Status::Unavailable("the nodes kept pruning blocks during the backup; try again");
    }
    CAIRN_RETURN_IF_ERROR(SetBackupHead(client, proofs.GetHeadSince(seen + 1, 0), &job));
  }
  if (Status status = target ? CheckReplaceable(*target, job.start, job.nodes, job.head.verified,
                                                client, &proofs)
                             : Status::Ok();
      !status.ok()) {
    AbortBackup(client, job.nodes);
    return status;
  }
  return job;
}

/// Writes the blocks and the stored heads.
Status CopyBlocks(client::Client* client, const std::string& after, backup::FileWriter* writer,
                  system::ProgressLine* progress, BackupJob* job) {
  const backup::StartFrame& start = job->start;
  const backup::BaseDescriptor& base = job->nodes.base;
  const Slot first = base.slot == 0 ? start.first : base.slot + 1;
  BlockFetcher fetcher(client, system::MonotonicNow, job->nodes.order, start, base.slot,
                       job->nodes.id);
  auto stored_head = job->nodes.heads.begin();
  Hash newest = start.parent;
  bool has_digest = base.slot == 0;
  Status status;
  for (Slot slot = first;; ++slot) {
    for (; status.ok() && stored_head != job->nodes.heads.end() && stored_head->first <= slot;
         ++stored_head) {
      status = writer->AddHead(stored_head->second);
    }
    if (!status.ok() || slot > start.last) {
      break;
    }
    const Result<const Block*> block = fetcher.Next();
    if (!block.ok()) {
      const bool at_boundary =
          slot == start.first && slot > 0 && job->head.verified.older.size != slot;
      return at_boundary && block.status().code() == Code::kIntegrity ? NotContinuedError(after)
                                                                      : block.status();
    }
    newest = block.value()->hash;
    has_digest = has_digest || backup::HasPruneFor(*block.value(), base.slot, base.digest);
    status = writer->AddBlock(block.value()->encoded);
    progress->Show(slot - first, start.last + 1 - first, [&] {
      return "slot " + text::CountText(slot) + " of " + text::CountText(start.last) + ", " +
             text::SizeText(writer->bytes()) + ", from node " + std::to_string(fetcher.node());
    });
  }
  job->node = fetcher.node();
  if (!status.ok() || (newest == job->head.verified.hash && has_digest)) {
    return status;
  }
  return first > start.last && !after.empty()
             ? NotContinuedError(after)
             : Status::Integrity("the " +
                                 std::string(has_digest ? "blocks" : "checkpoint and blocks") +
                                 " of node " + std::to_string(job->node) +
                                 " are not those that the members have signed; run `cairn verify "
                                 "--cluster --full`, and name another node with --node");
}

Status WriteBackup(client::Client* client, const std::string& after, const backup::Sink& sink,
                   system::ProgressLine* progress, BackupJob* job) {
  backup::FileWriter writer(sink, job->start);
  const auto show = [&](std::uint64_t done, std::uint64_t total, NodeId node) {
    progress->Show(done, total, [&] {
      return "the checkpoint, " + text::SizeText(writer.bytes()) + ", from node " +
             std::to_string(node);
    });
  };
  Status status = job->nodes.base.slot == 0
                      ? Status::Ok()
                      : CopyBase(client, system::MonotonicNow, job->nodes, &writer, show);
  status = status.ok() ? CopyBlocks(client, after, &writer, progress, job) : status;
  status = status.ok() ? writer.Finish(chain::FormatProof(job->head.proof)) : status;
  job->bytes = writer.bytes();
  return status;
}

Status WriteToOutput(std::ostream* out, std::string_view bytes) {
  out->write(bytes.data(), static_cast<std::streamsize>(bytes.size())).flush();
  return *out ? Status::Ok()
              : Status::Other(
                    "can't write to standard output; the disk may be full, or the pipe closed");
}

/// Syncs standard output. Ignores the errors of pipes and sockets, which can't be synced.
Status SyncOutput(std::ostream* out) {
  return out != &std::cout || ::fsync(STDOUT_FILENO) == 0 || errno == EINVAL || errno == EROFS
             ? Status::Ok()
             : storage::SystemError("sync", "standard output", errno);
}

Result<BackupJob> TakeBackup(client::Client* client, const BackupOptions& options) {
  std::optional<BackupTarget> target;
  if (options.file != "-") {
    Result<BackupTarget> opened = OpenBackupTarget(options.file, options.after);
    CAIRN_RETURN_IF_ERROR(opened.status());
    target = std::move(opened).value();
  }
  system::ProgressLine progress(system::ProgressLine::Terminal());
  Result<BackupJob> planned = PlanBackup(client, options, target, &progress);
  CAIRN_RETURN_IF_ERROR(planned.status());
  BackupJob job = std::move(planned).value();
  const auto sink = [&](std::string_view bytes) {
    return target ? target->file.Append(bytes) : WriteToOutput(options.standard_output, bytes);
  };
  Status status = WriteBackup(client, options.after, sink, &progress, &job);
  status = !status.ok() ? status
           : target     ? target->file.Publish()
                        : SyncOutput(options.standard_output);
  if (!status.ok() && status.code() != Code::kUnavailable) {
    AbortBackup(client, job.nodes);
  }
  return status.ok() ? Result<BackupJob>(std::move(job)) : status;
}

}  // namespace

Result<BackupReport> MakeBackup(client::Client* client, const BackupOptions& options) {
  const Result<BackupJob> job = TakeBackup(client, options);
  CAIRN_RETURN_IF_ERROR(job.status());
  return BackupReport{.start = job->start,
                      .base = job->nodes.base.slot,
                      .head = job->head.verified,
                      .bytes = job->bytes,
                      .node = job->node,
                      .first_use = job->first_use,
                      .may_lack_writes = job->nodes.may_lack_writes,
                      .is_recorded = CompleteBackup(client, job->nodes, job->start.last)};
}

}  // namespace cairn::offline
