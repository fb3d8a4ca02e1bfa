#pragma once
// A node's data directory. The first start creates it; it is never silently created elsewhere.
//
//   identity     cluster (hash and name), node, incarnation, format version: text, synced
//   LOCK         held while a process uses the directory; contains its pid
//   guard        see guard.h
//   ledger/      see ledger.h: the truth
//   checkpoints/ the file of the ledger's base, if it has one: the truth below that slot
//   state/       see state.h: derived, may be deleted
//   quarantine/  damaged data is moved here
//   salvage      asks the next start to salvage the ledger, see open_or_salvage.h
//   ledger.salvage/, ledger.salvaged/   a salvage in progress, see salvage.h
//
// Every message about the directory gives its absolute path.

#include <functional>
#include <optional>
#include <string>

#include "base/common/status.h"
#include "base/common/types.h"
#include "storage/directory/identity.h"
#include "storage/files/files.h"

namespace cairn::storage {

/// Receives a sentence for a person.
using Say = std::function<void(const std::string& sentence)>;

/// `cairn restore` and `cairn recover` make directories in a folder whose name has this ending, and rename
/// it when they are whole. While a file with this name lies there too, none of them can be opened.
inline constexpr char kUnfinishedEnding[] = ".partial";
inline constexpr char kUnfinishedMark[] = "unfinished";

class DataDirectory {
 public:
  /// Opens the directory for node `node` of the cluster, or creates it and its missing parents. A
  /// new directory gets a random incarnation.
  ///
  /// A directory with an identity, but without a guard and without ledger data, gets a new
  /// incarnation. Either its creation was interrupted before the node sent anything under the old
  /// one, or ledger and guard were deleted, and the node has forgotten what it sent (R7).
  ///
  /// A damaged or missing identity is restored from the ledger, which names its node, its
  /// incarnation and its cluster. If there is no ledger, or nothing of it can be read, the
  /// directory gets a new incarnation. The damaged file goes to quarantine/, and `say` reports it.
  ///
  /// Each error is one sentence that says what, where, why and what to do next:
  /// - another process holds the LOCK (Other; names the pid);
  /// - the directory belongs to another node or cluster (Usage; names both);
  /// - the directory is not empty but holds no node's data (Usage): it may have lost it. A crash
  ///   during creation does not cause this, because the identity is written first and atomically;
  /// - a newer format (Usage; names both); no permission, or a read-only file system (Other).
  static Result<DataDirectory> Open(const std::string& path, const Hash& cluster,
                                    const std::string& cluster_name, NodeId node,
                                    const Say& say = {});
  /// The hash of the genesis block that the identity names, or else the ledger or its guard. Nothing if
  /// none of them is left; zeros if the directory can't be read, which Open reports. Changes nothing.
  static std::optional<Hash> PeekGenesis(const std::string& path);
  /// Opens an existing directory for `verify` and tools. Creates only the LOCK, and only if the
  /// file system permits it. Usage if there is no directory or no identity; Integrity if the
  /// identity is damaged.
  static Result<DataDirectory> OpenExisting(const std::string& path);

  /// Records durably in the identity that block 1 is decided and has that hash. Zeros mean that
  /// this node was a member of a cluster whose block 1 it does not know. Usage if the identity
  /// names another block 1: then this is another cluster with the same name.
  Status NoteFormed(const Hash& block1);
  /// Draws a new incarnation and writes it durably.
  Status Renew();

  [[nodiscard]] const std::string& path() const { return path_; }  ///< Absolute.
  [[nodiscard]] const Identity& identity() const { return identity_; }
  [[nodiscard]] bool created() const { return created_; }  ///< Created or renewed by Open.
  [[nodiscard]] std::string Sub(const std::string& name) const { return path_ + "/" + name; }

 private:
  DataDirectory(std::string path, Identity identity, FileDescriptor lock, bool created);

  std::string path_;
  Identity identity_;
  FileDescriptor lock_;
  bool created_ = false;
};

}  // namespace cairn::storage
