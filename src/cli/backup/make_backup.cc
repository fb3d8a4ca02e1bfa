#include "cli/backup/make_backup.h"

#include <unistd.h>

#include <cerrno>
#include <iostream>
#include <optional>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/progress.h"
#include "base/text/text.h"
#include "cli/admin/command_outcome.h"
#include "cli/backup/backup_nodes.h"
#include "cli/backup/backup_target.h"
#include "cli/backup/item_fetcher.h"
#include "cli/backup/shared_output.h"
#include "cli/offline/backup_files.h"
#include "client/proof_client.h"
#include "formats/backup/file_writer.h"
#include "formats/backup/frame_contents.h"
#include "formats/backup/frame_reader.h"

namespace cairn::cli {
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
  const Result<offline::BackupFiles> files = offline::OpenBackupFiles({path});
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
Result<client::HeadStore::CheckedProof> FetchFirstHead(const Invocation& command,
                                                       client::ProofClient* proofs,
                                                       system::ProgressLine* progress) {
  Result<client::HeadStore::CheckedProof> head = proofs->GetHead(0);
  if (head.status().code() == Code::kCompacted) {
    // The signatures still authenticate the backup, and a cron job must keep working.
    progress->Erase();
    *command.streams.err << "note: " << head.status().message() << "\n";
    head = proofs->GetHeadSince(0, 0);
  }
  if (head.ok() && !head->notices.empty()) {
    progress->Erase();
    *command.streams.err << head->notices << "\n";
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

Result<BackupJob> PlanBackup(const Invocation& command, const BackupOptions& options,
                             const std::optional<BackupTarget>& target,
                             system::ProgressLine* progress) {
  client::Client* const client = command.client;
  const Result<backup::FileEnd> previous =
      options.after.empty() ? backup::FileEnd{} : ReadBackupEnd(options.after, progress);
  CAIRN_RETURN_IF_ERROR(previous.status());
  chain::TrustAnchors trusted = options.trusted;
  trusted.advice =
      " to `cairn backup` and `cairn verify`, in cron jobs too, and make the next "
      "backup without --after";
  client::ProofClient proofs(client, std::move(trusted));
  Result<client::HeadStore::CheckedProof> head = FetchFirstHead(command, &proofs, progress);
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

Status WriteToOutput(const Streams& streams, std::string_view bytes) {
  streams.out->write(bytes.data(), static_cast<std::streamsize>(bytes.size())).flush();
  return *streams.out
             ? Status::Ok()
             : Status::Other(
                   "can't write to standard output; the disk may be full, or the pipe closed");
}

/// Syncs standard output. Ignores the errors of pipes and sockets, which can't be synced.
Status SyncOutput(const Streams& streams) {
  return streams.out != &std::cout || ::fsync(STDOUT_FILENO) == 0 || errno == EINVAL ||
                 errno == EROFS
             ? Status::Ok()
             : storage::SystemError("sync", "standard output", errno);
}

Result<BackupJob> TakeBackup(const Invocation& command, const BackupOptions& options) {
  std::optional<BackupTarget> target;
  if (options.file != "-") {
    Result<BackupTarget> opened = OpenBackupTarget(options.file, options.after);
    CAIRN_RETURN_IF_ERROR(opened.status());
    target = std::move(opened).value();
  } else if (command.streams.to_terminal) {
    return Status::Usage(
        "standard output is a terminal, and a backup is binary data; name a file, or redirect the "
        "output");
  }
  system::ProgressLine progress(system::ProgressLine::Terminal());
  Result<BackupJob> planned = PlanBackup(command, options, target, &progress);
  CAIRN_RETURN_IF_ERROR(planned.status());
  BackupJob job = std::move(planned).value();
  const auto sink = [&](std::string_view bytes) {
    return target ? target->file.Append(bytes) : WriteToOutput(command.streams, bytes);
  };
  Status status = WriteBackup(command.client, options.after, sink, &progress, &job);
  status = !status.ok() ? status : target ? target->file.Publish() : SyncOutput(command.streams);
  if (!status.ok() && status.code() != Code::kUnavailable) {
    AbortBackup(command.client, job.nodes);
  }
  return status.ok() ? Result<BackupJob>(std::move(job)) : status;
}

}  // namespace

std::string DescribeBackupSlots(Slot base, Slot first, Slot last) {
  if (first > last) {
    return "no new block after slot " + text::CountText(last);
  }
  return (base == 0 ? "" : "the checkpoint of slot " + text::CountText(base) + " and ") + "slots " +
         text::CountText(base == 0 ? first : base + 1) + " to " + text::CountText(last);
}

int MakeBackup(const Invocation& command, const BackupOptions& options) {
  const bool is_silent = options.file == "-" && StderrSharesStdout(command.streams);
  if (is_silent) {
    command.streams.err->setstate(std::ios::badbit);  // The stream now discards all messages.
  }
  const Result<BackupJob> job = TakeBackup(command, options);
  Streams report_streams = command.streams;
  report_streams.out = options.file == "-" ? report_streams.err : report_streams.out;
  if (!job.ok()) {
    report_streams.err->clear();
    return ReportError(report_streams, command.json, "backup", job.status());
  }
  const backup::StartFrame& start = job->start;
  const chain::VerifiedProof& head = job->head.verified;
  const bool recorded = CompleteBackup(command.client, job->nodes, start.last);
  std::optional<text::Json> json;
  if (command.json && !is_silent) {
    json = {{"op", "backup"},
            {"ok", true},
            {"file", options.file},
            {"first", start.first},
            {"base", job->nodes.base.slot},
            {"last", start.last},
            {"hash", head.hash.Hex()},
            {"time", head.block.time},
            {"bytes", job->bytes},
            {"node", job->node},
            {"cluster_key", head.head.head.origin}};
  } else {
    *report_streams.out << (options.file == "-" ? "standard output" : options.file) << ": "
                        << DescribeBackupSlots(job->nodes.base.slot, start.first, start.last)
                        << " of cluster " << start.name << ", " << text::SizeText(job->bytes)
                        << ", from node " << job->node << "\n";
  }
  std::string undone;
  if (job->nodes.may_lack_writes) {
    undone =
        "the backup can be restored, but may lack the last acknowledged writes: nodes have lost "
        "files, and can't decide the blocks after slot " +
        std::to_string(start.last) +
        ". If you can, put the files back or start the other nodes, and back up again";
  } else if (!recorded) {
    *report_streams.err
        << "the backup is complete, but no node recorded it, so `cairn status` still shows "
           "an older one\n";
  }
  if (job->first_use && !command.json && !command.client->heads_at().empty()) {
    *report_streams.err
        << "store the cluster key separately from the backup; it proves that the file is genuine: "
        << head.head.head.origin << "\n";
  }
  return FinishJob(is_silent ? command.streams : report_streams, "backup", undone, json);
}

}  // namespace cairn::cli
