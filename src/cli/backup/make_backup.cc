#include "cli/backup/make_backup.h"

#include <unistd.h>

#include <cerrno>
#include <iostream>
#include <memory>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/progress.h"
#include "base/text/text.h"
#include "cli/backup/backup_nodes.h"
#include "cli/backup/backup_place.h"
#include "cli/backup/base_fetch.h"
#include "cli/backup/block_fetch.h"
#include "cli/backup/shared_output.h"
#include "cli/offline/backup_files.h"
#include "client/proof_client.h"
#include "formats/backup/contents.h"
#include "formats/backup/file_writer.h"
#include "formats/backup/frame_reader.h"
#include "storage/files/draft_file.h"

namespace cairn::cli {
namespace {

/// A backup with a base needs two heads, and more only if a node prunes during the backup.
constexpr Slot kMostBackupHeads = 5;

struct MadeBackup {
  backup::Start start = {};
  client::HeadMemory::Met head = {};
  BackupNodes nodes = {};
  bool first_use = false;
  NodeId node = 0;  ///< The node that sent the last block.
  std::uint64_t bytes = 0;
};

Result<backup::FileEnd> EndOfBackup(const std::string& path, system::Progress* progress) {
  const Result<offline::BackupFiles> files = offline::OpenBackupFiles({path});
  CAIRN_RETURN_IF_ERROR(files.status());
  return backup::ReadFileEnd(files->sources.back(), [&](std::uint64_t bytes) {
    progress->Show(bytes, files->sources.size() == 1 ? files->bytes : 0,
                   [] { return "checking the previous backup"; });
  });
}

Status NotContinued(const std::string& path) {
  return Status::Integrity("the cluster's chain does not continue " + path +
                           ": the file is from before a restore or a recovery. Keep it, and make "
                           "a full backup, without --after");
}

/// Returns kIntegrity if `head` does not continue the previous backup. If the head does not prove
/// that backup's root, CopyBlocks detects a mismatch by the parent hashes.
Status CheckContinues(client::Client* client, const std::string& path, const backup::FileEnd& old,
                      const chain::Proven& head) {
  if (client->formed() != old.start.formed) {
    return Status::Integrity(path + " is a backup of another cluster, " +
                             text::Quote(old.start.name) + " with the identity " +
                             old.start.formed.Hex() +
                             "; name a backup of this one, or make a full one");
  }
  const bool has_root = old.head.size != 0 && head.older.size == old.head.size;
  return head.block.slot < old.start.last || (has_root && head.older.root != old.head.root)
             ? NotContinued(path)
             : Status::Ok();
}

/// Fetches the first head, checks it against the user's stored head, and stores it with its
/// recoveries.
Result<client::HeadMemory::Met> MeetCluster(const Invocation& verb, client::ProofClient* proofs,
                                            system::Progress* progress) {
  Result<client::HeadMemory::Met> head = proofs->Head(0);
  if (head.status().code() == Code::kCompacted) {
    // The signatures still authenticate the backup, and a cron job must keep working.
    progress->Erase();
    *verb.streams.err << "note: " << head.status().message() << "\n";
    head = proofs->HeadSince(0, 0);
  }
  if (head.ok() && !head->news.empty()) {
    progress->Erase();
    *verb.streams.err << head->news << "\n";
  }
  return head;
}

/// Makes `head` the end of the backup, and surveys the nodes.
Status EndBackupAt(client::Client* client, Result<client::HeadMemory::Met> head, MadeBackup* made) {
  CAIRN_RETURN_IF_ERROR(head.status());
  const chain::Head& signed_head = head->proven.head.head;
  if (!client->formed() || head->proof.slot + 1 != signed_head.size) {
    return Status::Integrity("a node has sent a head without its newest block; try again");
  }
  Result<BackupNodes> nodes =
      FindBackupNodes(client, head->proof, signed_head, made->start.first, made->nodes.id);
  CAIRN_RETURN_IF_ERROR(nodes.status());
  made->start.formed = *client->formed();
  made->start.last = head->proof.slot;
  made->nodes = std::move(nodes).value();
  made->head = std::move(head).value();
  return Status::Ok();
}

Result<MadeBackup> PlanBackup(const Invocation& verb, const BackupOrder& order,
                              system::Progress* progress) {
  client::Client* const client = verb.client;
  const Result<backup::FileEnd> old =
      order.after.empty() ? backup::FileEnd{} : EndOfBackup(order.after, progress);
  CAIRN_RETURN_IF_ERROR(old.status());
  chain::Trusted trusted = order.trusted;
  trusted.advice =
      " to `cairn backup` and `cairn verify`, in cron jobs too, and make the next "
      "backup without --after";
  client::ProofClient proofs(client, std::move(trusted));
  Result<client::HeadMemory::Met> head = MeetCluster(verb, &proofs, progress);
  MadeBackup made;
  made.start.name = client->cluster().name;
  made.start.first = order.after.empty() ? 0 : old->start.last + 1;
  made.start.parent = old->hash;
  made.nodes.id = system::RandomBits();
  made.first_use = head.ok() && head->first_use;
  CAIRN_RETURN_IF_ERROR(head.status());
  if (!order.after.empty()) {
    if (auto since = proofs.HeadSince(0, old->head.size);
        since.status().code() != Code::kCompacted) {
      head = std::move(since);
    }
    CAIRN_RETURN_IF_ERROR(head.status());
    CAIRN_RETURN_IF_ERROR(CheckContinues(client, order.after, old.value(), head->proven));
  }
  CAIRN_RETURN_IF_ERROR(EndBackupAt(client, std::move(head), &made));
  // Only a head fetched after a base was first seen is sure to cover that base's kPrune request.
  for (Slot seen = 0, heads = 1; made.nodes.base.slot > seen; ++heads) {
    seen = made.nodes.highest_base;
    if (heads >= kMostBackupHeads) {
      return Status::Unavailable("the nodes kept pruning blocks during the backup; try again");
    }
    CAIRN_RETURN_IF_ERROR(EndBackupAt(client, proofs.HeadSince(seen + 1, 0), &made));
  }
  return made;
}

/// Writes the blocks and the stored heads.
Status CopyBlocks(client::Client* client, const std::string& after, backup::FileWriter* writer,
                  system::Progress* progress, MadeBackup* made) {
  const backup::Start& start = made->start;
  const backup::BaseName& base = made->nodes.base;
  const Slot first = base.slot == 0 ? start.first : base.slot + 1;
  BlockFetch fetch(client, system::MonotonicNow, made->nodes.order, start, base.slot,
                   made->nodes.id);
  auto kept = made->nodes.heads.begin();
  Hash newest = start.parent;
  bool has_digest = base.slot == 0;
  Status status;
  for (Slot slot = first;; ++slot) {
    for (; status.ok() && kept != made->nodes.heads.end() && kept->first <= slot; ++kept) {
      status = writer->AddHead(kept->second);
    }
    if (!status.ok() || slot > start.last) {
      break;
    }
    const Result<const Block*> block = fetch.Next();
    if (!block.ok()) {
      const bool at_seam = slot == start.first && slot > 0 && made->head.proven.older.size != slot;
      return at_seam && block.status().code() == Code::kIntegrity ? NotContinued(after)
                                                                  : block.status();
    }
    newest = block.value()->hash;
    has_digest = has_digest || backup::VouchesFor(*block.value(), base.slot, base.digest);
    status = writer->AddBlock(block.value()->encoded);
    progress->Show(slot - first, start.last + 1 - first, [&] {
      return "slot " + text::CountText(slot) + " of " + text::CountText(start.last) + ", " +
             text::SizeText(writer->bytes()) + ", from node " + std::to_string(fetch.node());
    });
  }
  made->node = fetch.node();
  if (!status.ok() || (newest == made->head.proven.hash && has_digest)) {
    return status;
  }
  return first > start.last && !after.empty()
             ? NotContinued(after)
             : Status::Integrity("the " +
                                 std::string(has_digest ? "blocks" : "checkpoint and blocks") +
                                 " of node " + std::to_string(made->node) +
                                 " are not those that the members have signed; run `cairn verify "
                                 "--cluster --full`, and name another node with --node");
}

Status WriteBackup(client::Client* client, const std::string& after, const backup::Sink& sink,
                   system::Progress* progress, MadeBackup* made) {
  backup::FileWriter writer(sink, made->start);
  const auto show = [&](std::uint64_t done, std::uint64_t all, NodeId node) {
    progress->Show(done, all, [&] {
      return "the checkpoint, " + text::SizeText(writer.bytes()) + ", from node " +
             std::to_string(node);
    });
  };
  Status status = made->nodes.base.slot == 0
                      ? Status::Ok()
                      : CopyBase(client, system::MonotonicNow, made->nodes, &writer, show);
  status = status.ok() ? CopyBlocks(client, after, &writer, progress, made) : status;
  status = status.ok() ? writer.Finish(chain::FormatProof(made->head.proof)) : status;
  made->bytes = writer.bytes();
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

Result<MadeBackup> BackUp(const Invocation& verb, const BackupOrder& order) {
  std::unique_ptr<storage::DraftFile> draft;
  const Result<BackupPlace> place =
      order.file == "-" ? BackupPlace{} : FindBackupPlace(order.file, order.after);
  if (order.file != "-") {
    auto begun = place.ok() ? storage::DraftFile::Begin(place->path) : place.status();
    CAIRN_RETURN_IF_ERROR(begun.status());
    draft = std::move(begun).value();
    draft->RemoveAtSignals();
  } else if (verb.streams.to_terminal) {
    return Status::Usage(
        "standard output is a terminal, and a backup is binary data; name a file, or redirect the "
        "output");
  }
  system::Progress progress(system::Progress::Terminal());
  Result<MadeBackup> planned = PlanBackup(verb, order, &progress);
  CAIRN_RETURN_IF_ERROR(planned.status());
  MadeBackup made = std::move(planned).value();
  const auto sink = [&](std::string_view bytes) {
    return draft ? draft->Append(bytes) : WriteToOutput(verb.streams, bytes);
  };
  Status status = CheckReplaceable(place.value(), made.start);
  status = status.ok() ? WriteBackup(verb.client, order.after, sink, &progress, &made) : status;
  status = !status.ok() ? status : draft ? draft->Publish() : SyncOutput(verb.streams);
  if (!status.ok() && status.code() != Code::kUnavailable) {
    GiveUpBackup(verb.client, made.nodes);
  }
  return status.ok() ? Result<MadeBackup>(std::move(made)) : status;
}

}  // namespace

std::string SlotsOfBackup(Slot base, Slot first, Slot last) {
  if (first > last) {
    return "no new block after slot " + text::CountText(last);
  }
  return (base == 0 ? "" : "the checkpoint of slot " + text::CountText(base) + " and ") + "slots " +
         text::CountText(base == 0 ? first : base + 1) + " to " + text::CountText(last);
}

int MakeBackup(const Invocation& verb, const BackupOrder& order) {
  const bool is_silent = order.file == "-" && ErrorsShareOutput(verb.streams);
  if (is_silent) {
    verb.streams.err->setstate(std::ios::badbit);  // The stream now discards all messages.
  }
  const Result<MadeBackup> made = BackUp(verb, order);
  Streams words = verb.streams;
  words.out = order.file == "-" ? words.err : words.out;
  if (!made.ok()) {
    words.err->clear();
    return Refuse(words, verb.json, "backup", made.status());
  }
  const backup::Start& start = made->start;
  const chain::Proven& head = made->head.proven;
  const bool noted = AnnounceBackup(verb.client, made->nodes, start.last);
  if (verb.json) {
    *words.out << text::Dump({{"op", "backup"},
                              {"ok", true},
                              {"file", order.file},
                              {"first", start.first},
                              {"base", made->nodes.base.slot},
                              {"last", start.last},
                              {"hash", head.hash.Hex()},
                              {"time", head.block.time},
                              {"bytes", made->bytes},
                              {"node", made->node},
                              {"cluster_key", head.head.head.origin}})
               << "\n";
  } else {
    *words.out << (order.file == "-" ? "standard output" : order.file) << ": "
               << SlotsOfBackup(made->nodes.base.slot, start.first, start.last) << " of cluster "
               << start.name << ", " << text::SizeText(made->bytes) << ", from node " << made->node
               << "\n";
  }
  if (!noted) {
    *words.err << "the backup is complete, but no node recorded it, so `cairn status` still shows "
                  "an older one\n";
  }
  if (made->first_use && !verb.json && !verb.client->heads_at().empty()) {
    *words.err
        << "store the cluster key separately from the backup; it proves that the file is genuine: "
        << head.head.head.origin << "\n";
  }
  return Written(is_silent ? verb.streams : words, Code::kOk);
}

}  // namespace cairn::cli
