#include "offline/backup_target.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/text/text.h"
#include "core/chain/block_format.h"
#include "formats/backup/frame_contents.h"
#include "formats/backup/frame_reader.h"
#include "offline/file_source.h"
#include "offline/item_fetcher.h"

namespace cairn::offline {
namespace {

/// A shorter file has no block, so it may be replaced even if its origin is unknown.
constexpr std::uintmax_t kMinBackupBytes = 200;

Status StillNeededError(const std::string& file) {
  return Status::Usage("an incremental backup does not replace " + file +
                       ", because a restore needs that file, too; name another one, or remove it "
                       "if you no longer need its series");
}

Status NotReplacedError(const BackupTarget& old, const std::string& reason) {
  return Status::Usage(old.file.path() + " " + reason + "; name another file, or move it away");
}

bool IsUnfinishedBackup(const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(std::filesystem::symlink_status(path, ignored))) {
    return false;
  }
  const auto front = ReadSource(MakeFileSource(path), backup::kMagic.size());
  // A power loss can leave zeros.
  return front.ok() &&
         (backup::kMagic.starts_with(front.value()) ||
          front->find_first_not_of('\0') == std::string::npos) &&
         backup::ReadFileEnd(MakeFileSource(path), [](std::uint64_t) {}).status().code() ==
             Code::kIntegrity;
}

/// Returns kIntegrity at the first damage. The file may hold a concatenated series.
Status ReadOldBackup(BackupTarget* old) {
  backup::FrameReader frames(MakeFileSource(old->file.path()));
  for (;;) {
    const Result<std::optional<backup::Frame>> next = frames.Next();
    if (!next.ok() || !next.value()) {
      return next.status();
    }
    const backup::Frame& frame = *next.value();
    if (frame.kind == backup::FrameKind::kArchive) {
      return NotReplacedError(*old, "is an archive file");
    }
    if (frame.kind == backup::FrameKind::kStart) {
      const Result<backup::StartFrame> start = backup::DecodeStart(frame.content);
      CAIRN_RETURN_IF_ERROR(start.status());
      old->start = old->start.value_or(start.value());
      old->start->last = start->last;
      old->proof.reset();
    } else if (frame.kind == backup::FrameKind::kBase && old->base == 0) {
      old->base = Reader(frame.content).U64();
    } else if (frame.kind == backup::FrameKind::kProof) {
      const Result<chain::Proof> proof = chain::ParseProof(frame.content);
      CAIRN_RETURN_IF_ERROR(proof.status());
      old->proof = proof.value();
    }
  }
}

/// Returns true if the cluster's chain has the old backup's last block.
Result<bool> ContinuesOldBackup(const BackupTarget& old, const chain::VerifiedProof& head,
                                client::ProofClient* proofs) {
  const Slot last = old.start->last;
  if (const auto old_head = backup::ReadHead(old.proof ? old.proof->head : ""); old_head.ok()) {
    const auto since = proofs->GetHeadSince(last, last + 1);
    if (since.status().code() != Code::kCompacted) {
      CAIRN_RETURN_IF_ERROR(since.status());
      return since->verified.RootAt(last + 1) == old_head->root;
    }
  }
  // The file is damaged, or the cluster has dropped the hashes. But chains part only at a restore
  // or a recovery, so it suffices that neither has one up to `last` that the other lacks.
  const auto known = chain::ClaimedAnchors(old.proof.value_or(chain::Proof())).recoveries;
  const auto is_unknown_restore = [&](const chain::VerifiedList& list) {
    return list.accepted && list.shares_block && list.slot <= last &&
           !known.contains({list.slot, list.hash});
  };
  return std::ranges::none_of(head.lists, is_unknown_restore) &&
         std::ranges::none_of(known, [&](const chain::RecoveryId& recovery) {
           return head.ExcludesList(recovery.first, recovery.second);
         });
}

/// Returns true if the policy gives up the old backup's blocks up to the cluster's base.
Result<bool> PolicyGivesUp(const BackupTarget& old, const BackupNodes& nodes, Micros now,
                           client::Client* client) {
  if (nodes.policy.kind != RetentionPolicy::Kind::kPeriod) {
    // A prune is a compaction too, and the way to free the space of an idle cluster.
    return nodes.policy.kind == RetentionPolicy::Kind::kCompacted;
  }
  BlockFetcher fetcher(client, system::MonotonicNow, nodes.order, {.last = nodes.base.slot},
                       nodes.base.slot - 1, nodes.id);
  const Result<const Block*> base = fetcher.Next();
  CAIRN_RETURN_IF_ERROR(base.status());
  // If the policy has caused the last pruning, it has also caught up with all earlier ones.
  const bool is_forced = std::ranges::any_of(base.value()->requests, [](const Request& request) {
    return ParseCheckpointRequest(request).value_or(CheckpointRecord()).forced;
  });
  const Result<BlockHeader> last = chain::DecodeHeader(old.proof ? old.proof->header : "");
  const Micros newest = std::min(base.value()->header.time, last.ok() ? last->time : now);
  return !is_forced || newest + nodes.policy.seconds * kSecond <= now;
}

}  // namespace

Result<BackupTarget> OpenBackupTarget(const std::string& file, const std::string& after) {
  std::error_code no_file;
  if (std::filesystem::equivalent(file, after, no_file)) {
    return StillNeededError(file);
  }
  Result<OutputFile> output = OutputFile::Create(
      file, {.name = "a backup", .magic = backup::kMagic, .is_leftover = IsUnfinishedBackup});
  CAIRN_RETURN_IF_ERROR(output.status());
  BackupTarget old{std::move(output).value()};
  if (std::filesystem::file_size(file, no_file) < kMinBackupBytes || no_file) {
    return old;
  }
  if (Status read = ReadOldBackup(&old); !read.ok() && read.code() != Code::kIntegrity) {
    return read;
  }
  if (!old.start) {
    return NotReplacedError(old, "is a damaged backup, and may be that of another cluster");
  }
  return old;
}

Status CheckReplaceable(const BackupTarget& old, const backup::StartFrame& next,
                        const BackupNodes& nodes, const chain::VerifiedProof& head,
                        client::Client* client, client::ProofClient* proofs) {
  if (!old.start) {
    return Status::Ok();
  }
  if (old.start->form_block_hash != next.form_block_hash) {
    return NotReplacedError(
        old, "is a backup of another cluster, named " + text::Quote(old.start->name));
  }
  if (old.start->last > next.last) {
    return NotReplacedError(old, "reaches further than the cluster, up to slot " +
                                     text::CountText(old.start->last) +
                                     ": it is from before a restore");
  }
  if (old.start->first < next.first) {
    return StillNeededError(old.file.path());
  }
  const Result<bool> continues = ContinuesOldBackup(old, head, proofs);
  if (!continues.ok() || !continues.value()) {
    return continues.ok() ? NotReplacedError(old, std::string(old.proof ? "" : "is damaged, but ") +
                                                      "may have the only copy of writes that a "
                                                      "restore or a recovery has dropped")
                          : continues.status();
  }
  const bool loses_blocks = nodes.base.slot > old.base && nodes.base.slot >= old.start->first;
  const Result<bool> allowed =
      loses_blocks ? PolicyGivesUp(old, nodes, head.head.MedianTime() * kSecond, client) : true;
  return !allowed.ok() || allowed.value()
             ? allowed.status()
             : NotReplacedError(old,
                                "has blocks that the cluster has pruned ahead of its retention "
                                "policy, and may be their only copy");
}

}  // namespace cairn::offline
