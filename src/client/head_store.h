#pragma once
// Stores the newest verified head of each cluster (core/chain/proof.h): the user's saved head. This
// detects a cluster that later shows a different history or withholds the end of its history.
//
//   $XDG_STATE_HOME/cairn/heads/<hash in the cluster key>/       (else ~/.local/state/…)
//     head                  a proof file; only a proof that continues it replaces it
//     head-v4               used instead of `head` if it exists; created by releases up to 0.6.0
//     fork-<size>-<size>    evidence of a fork (core/chain/fork.h)
//     lost-<size>-<time>    evidence of a head whose history a restore has truncated
//   $XDG_STATE_HOME/cairn/heads/<hash of block 1>.key            the cluster key, set on first use
//
// A failed write is only a warning. An unreadable file is an error, because a known cluster must
// not be trusted as if it were new.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "base/common/status.h"
#include "base/common/types.h"
#include "core/chain/fork.h"
#include "core/chain/proof.h"
#include "core/chain/proof_check.h"

namespace cairn::client {

class HeadStore {
 public:
  /// `directory` is normally system::StateDirectory("heads"). If it is empty, nothing is stored.
  explicit HeadStore(std::string directory) : directory_(std::move(directory)) {}

  struct CheckedProof {
    chain::Proof proof;
    chain::VerifiedProof verified;
    bool first_use = false;  ///< The key is new; the user should confirm it with another source.
    /// Lines for the user, such as a report of a restore.
    std::string notices = {};
    // If one of these flags is set, `notices` has the reason.
    bool lacks_recovery = false;  ///< The user has accepted a recovery that ended this history.
    bool is_incomplete = false;   ///< The head was not stored, or the receipt lacks its outcome.

    /// Appends `lines` to `notices`, unless they are already there.
    void AddNotice(const std::string& lines);
  };

  /// Keeps other clients from changing the stored head of a cluster. Locks may be nested.
  class Lock {
   public:
    Lock(const HeadStore& store, const std::string& cluster_key);
    ~Lock();
    Lock(const Lock&) = delete;
    Lock& operator=(const Lock&) = delete;

   private:
    const HeadStore& store_;
    int file_ = -1;
  };

  /// Verifies `file`, the contents of a proof file from the cluster whose block 1 has the hash
  /// `formed`. If `trusted` has no cluster key, trusts the key on first use. Returns kIntegrity if
  /// the proof is invalid or contradicts the stored head. If an accepted restore has truncated the
  /// stored head's history, sets that head aside as evidence.
  [[nodiscard]] Result<CheckedProof> Verify(const std::optional<Hash>& formed,
                                            chain::TrustAnchors trusted,
                                            const std::string& file) const;
  /// Returns the stored key of the cluster whose block 1 has this hash, or an empty string.
  [[nodiscard]] Result<std::string> LoadClusterKey(const std::optional<Hash>& formed) const;
  /// Returns the number of blocks in the stored head, or 0 if there is no usable head.
  [[nodiscard]] std::uint64_t HeadSize(const std::string& cluster_key) const;

  [[nodiscard]] std::string HeadPath(const std::string& cluster_key) const;

  struct Comparison {
    std::uint64_t size = 0;  ///< Size of the stored head; 0 if there is none.
    chain::HeadRelation relation = chain::HeadRelation::kUnknown;
    std::string evidence_path = {};  ///< Path of a fork's evidence file, if it could be written.
  };
  /// Compares a verified head with the stored head; either may be larger. Saves evidence of a fork.
  [[nodiscard]] Result<Comparison> Compare(const chain::Proof& proof,
                                           const chain::VerifiedProof& verified) const;
  /// Returns a message if a restore between the proof and the stored head has truncated the earlier
  /// one's history, or else an empty string. `trusted` is what the proof was verified with.
  [[nodiscard]] std::string DescribeRestoreBetween(const chain::Proof& proof,
                                                   const chain::VerifiedProof& verified,
                                                   const chain::TrustAnchors& trusted) const;

  /// Stores a cluster's newest head if it continues the stored head. Returns kIntegrity if the
  /// heads conflict, kUnavailable if the new head is smaller (ask another node), and kUsage if
  /// `proof` does not show the root at the stored size. A failed write only sets `warning`.
  [[nodiscard]] Status Update(const chain::Proof& proof, const chain::VerifiedProof& verified,
                              std::string* warning = nullptr) const;

  struct StoredHead {
    chain::Proof proof;
    chain::VerifiedProof verified;
  };
  /// Returns the stored head, if there is one, or kOther if it is unreadable or invalid.
  [[nodiscard]] Result<std::optional<StoredHead>> Load(const std::string& cluster_key) const;
  /// Adds to `trusted` the recoveries that the user had accepted when the head was stored.
  [[nodiscard]] Status AddRecoveries(chain::TrustAnchors* trusted) const;

 private:
  /// Sets aside each stored head that a restore in the proof has truncated. Returns a notice.
  [[nodiscard]] Result<std::string> SetAsideTruncatedHeads(const chain::Proof& proof,
                                                           const chain::TrustAnchors& trusted,
                                                           std::optional<StoredHead> stored) const;
  /// Renames the stored head to an evidence file. Returns a notice.
  [[nodiscard]] Result<std::string> SetAside(const StoredHead& stored, Slot restored) const;
  [[nodiscard]] std::string ClusterDirectory(const std::string& cluster_key) const;
  /// Returns an empty string on success, or else a warning that names `effect` as the consequence.
  [[nodiscard]] std::string WriteOrWarn(const std::string& path, const std::string& bytes,
                                        const std::string& effect) const;

  std::string directory_;
  mutable bool locked_ = false;
};

}  // namespace cairn::client
