#pragma once
// `cairn backup FILE`: fetches a signed head, and writes the base and the blocks up to that head to
// a backup file (formats/backup/format.h). Each block is verified before it is written, and the
// last block must match the head.

#include <functional>
#include <iosfwd>
#include <string>

#include "client/client.h"
#include "core/chain/proof_check.h"
#include "formats/backup/format.h"

namespace cairn::offline {

struct BackupOptions {
  std::string file = {};   ///< "-" means standard output.
  std::string after = {};  ///< The backup or archive to continue; empty means a full backup.
  chain::TrustAnchors trusted = {};
  std::ostream* standard_output = nullptr;
  /// Receives warnings about the signed head, before the backup is written.
  std::function<void(const std::string&)> on_notice = {};
};

struct BackupReport {
  backup::StartFrame start;
  Slot base = 0;  ///< 0 if the backup has no base.
  chain::VerifiedProof head;
  std::uint64_t bytes = 0;
  NodeId node = 0;               ///< The node that sent the last block.
  bool first_use = false;        ///< This user had no stored head of the cluster.
  bool may_lack_writes = false;  ///< As in BackupNodes.
  bool is_recorded = false;      ///< A node has recorded the backup, for `cairn status`.
};

[[nodiscard]] Result<BackupReport> MakeBackup(client::Client* client, const BackupOptions& options);

}  // namespace cairn::offline
