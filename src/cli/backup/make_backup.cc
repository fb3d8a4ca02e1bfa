#include "cli/backup/make_backup.h"

#include <unistd.h>

#include <cerrno>
#include <iostream>
#include <memory>
#include <utility>

#include "backup/file_writer.h"
#include "backup/frame_reader.h"
#include "cli/backup/backup_nodes.h"
#include "cli/backup/backup_place.h"
#include "cli/backup/block_fetch.h"
#include "client/proof_client.h"
#include "offline/backup_files.h"
#include "storage/files/draft_file.h"
#include "system/clock.h"
#include "system/progress.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

struct MadeBackup {
  backup::Start start = {};
  client::HeadMemory::Met head = {};
  BackupNodes nodes = {};
  bool first_use = false;
  NodeId node = 0;  ///< Sent the last block.
  std::uint64_t bytes = 0;
};

Result<backup::FileEnd> EndOfBackup(const std::string& path, system::Progress* progress) {
  const Result<offline::BackupFiles> files = offline::OpenBackupFiles({path});
  if (!files.ok()) {
    return files.status();
  }
  return backup::ReadFileEnd(files->sources.front(), [&](std::uint64_t bytes) {
    progress->Show(bytes, files->bytes, [] { return "checking the backup before"; });
  });
}

/// Integrity unless the head continues the file. Requires: the proof was asked for the file's size.
Status CheckContinues(client::Client* client, const std::string& path, const backup::FileEnd& old,
                      const chain::Proven& head) {
  if (client->formed() != old.start.formed) {
    return Status::Integrity(path + " is a backup of another cluster, " +
                             text::Quote(old.start.name) + " with the identity " +
                             old.start.formed.Hex() +
                             "; name a backup of this one, or make a full one");
  }
  if (head.older.size != old.head.size || head.older.root != old.head.root) {
    return Status::Integrity("the cluster's chain does not continue " + path +
                             ": the file is from before a restore or a recovery. Keep it, and make "
                             "a full backup, without --after");
  }
  return Status::Ok();
}

/// Gets the head, and finds the nodes.
Result<MadeBackup> PlanBackup(const Invocation& verb, const BackupOrder& order,
                              system::Progress* progress) {
  client::Client* const client = verb.client;
  const Result<backup::FileEnd> old =
      order.after.empty() ? backup::FileEnd{} : EndOfBackup(order.after, progress);
  if (!old.ok()) {
    return old.status();
  }
  chain::Trusted trusted = order.trusted;
  trusted.advice =
      " to `cairn backup` and `cairn backup verify`, also where cron runs them, and make the next "
      "backup without --after";
  client::ProofClient proofs(client, std::move(trusted));
  // This one is compared with the head that the user remembers, and is remembered with its recoveries.
  Result<client::HeadMemory::Met> head = proofs.Head(0);
  if (head.status().code() == Code::kCompacted) {
    // The signatures still vouch for the backup, and a job in cron must go on.
    progress->Erase();
    *verb.streams.err << "note: " << head.status().message() << "\n";
    head = proofs.HeadSince(0, 0);
  }
  const bool first_use = head.ok() && head->first_use;
  if (head.ok() && !head->news.empty()) {
    progress->Erase();
    *verb.streams.err << head->news << "\n";
  }
  if (head.ok() && !order.after.empty()) {
    head = proofs.HeadSince(0, old->head.size);
  }
  Status status = head.status();
  if (status.ok() && !order.after.empty()) {
    status = CheckContinues(client, order.after, old.value(), head->proven);
  }
  if (status.ok() && (!client->formed() || head->proof.slot + 1 != head->proven.head.head.size)) {
    status = Status::Integrity("a node has sent a head without its newest block; try again");
  }
  Result<BackupNodes> nodes =
      status.ok() ? FindBackupNodes(client, head->proof, head->proven.head.head, old->head.size)
                  : status;
  if (!nodes.ok()) {
    return nodes.status();
  }
  return MadeBackup{.start = {client->cluster().name, *client->formed(), old->head.size, old->hash,
                              head->proof.slot},
                    .head = std::move(head).value(),
                    .nodes = std::move(nodes).value(),
                    .first_use = first_use};
}

Status WriteBackup(client::Client* client, const backup::Sink& sink, system::Progress* progress,
                   MadeBackup* made) {
  const backup::Start& start = made->start;
  backup::FileWriter writer(sink, start);
  BlockFetch fetch(client, system::MonotonicNow, made->nodes.order, start);
  auto kept = made->nodes.heads.begin();
  Hash newest = start.parent;
  Status status;
  for (Slot slot = start.first;; ++slot) {
    for (; status.ok() && kept != made->nodes.heads.end() && kept->first <= slot; ++kept) {
      status = writer.AddHead(kept->second);
    }
    if (!status.ok() || slot > start.last) {
      break;
    }
    const Result<const Block*> block = fetch.Next();
    if (!block.ok()) {
      return block.status();
    }
    newest = block.value()->hash;
    status = writer.AddBlock(block.value()->encoded);
    progress->Show(slot - start.first, start.last + 1 - start.first, [&] {
      return "slot " + text::CountText(slot) + " of " + text::CountText(start.last) + ", " +
             text::SizeText(writer.bytes()) + ", from node " + std::to_string(fetch.node());
    });
  }
  made->node = fetch.node();
  if (status.ok() && newest != made->head.proven.hash) {
    status = Status::Integrity("the blocks of node " + std::to_string(made->node) +
                               " are not those that the members have signed; run `cairn verify "
                               "--cluster --full`, and name another node with --node");
  }
  status = status.ok() ? writer.Finish(chain::FormatProof(made->head.proof)) : status;
  made->bytes = writer.bytes();
  return status;
}

Status WriteToOutput(const Streams& streams, std::string_view bytes) {
  streams.out->write(bytes.data(), static_cast<std::streamsize>(bytes.size())).flush();
  return *streams.out ? Status::Ok()
                      : Status::Other(
                            "can't write to standard output; is its disk full or its reader gone?");
}

/// Pipes and sockets can't be synced.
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
    if (!begun.ok()) {
      return begun.status();
    }
    draft = std::move(begun).value();
    draft->RemoveAtSignals();
  } else if (verb.streams.to_terminal) {
    return Status::Usage("a backup is not for a terminal; name a file, or redirect the output");
  }
  system::Progress progress(system::Progress::Terminal());
  Result<MadeBackup> planned = PlanBackup(verb, order, &progress);
  if (!planned.ok()) {
    return planned;
  }
  MadeBackup made = std::move(planned).value();
  const auto sink = [&](std::string_view bytes) {
    return draft ? draft->Append(bytes) : WriteToOutput(verb.streams, bytes);
  };
  Status status = CheckReplaceable(place.value(), made.start);
  status = status.ok() ? WriteBackup(verb.client, sink, &progress, &made) : status;
  status = !status.ok() ? status : draft ? draft->Publish() : SyncOutput(verb.streams);
  return status.ok() ? Result<MadeBackup>(std::move(made)) : status;
}

}  // namespace

int MakeBackup(const Invocation& verb, const BackupOrder& order) {
  const Result<MadeBackup> made = BackUp(verb, order);
  Streams words = verb.streams;
  words.out = order.file == "-" ? words.err : words.out;
  if (!made.ok()) {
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
                              {"last", start.last},
                              {"hash", head.hash.Hex()},
                              {"time", head.block.time},
                              {"bytes", made->bytes},
                              {"node", made->node},
                              {"cluster_key", head.head.head.origin}})
               << "\n";
  } else {
    *words.out << (order.file == "-" ? "standard output" : order.file) << ": "
               << (start.first > start.last ? "no new block after slot "
                                            : "slots " + text::CountText(start.first) + " to ")
               << text::CountText(start.last) << " of cluster " << start.name << ", "
               << text::SizeText(made->bytes) << ", from node " << made->node << "\n";
  }
  if (!noted) {
    *words.err << "the backup is complete, but no node has noted it, so they report an older one\n";
  }
  if (made->first_use && !verb.json && !verb.client->heads_at().empty()) {
    *words.err << "keep the cluster key apart from the backup; it shows that the file is genuine: "
               << head.head.head.origin << "\n";
  }
  return Written(words, Code::kOk);
}

}  // namespace cairn::cli
