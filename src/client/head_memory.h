#pragma once
// Remembers the newest head of each cluster that this user has seen proven (core/chain/proof.h). A cluster
// that shows another history later, or hides the end of it, contradicts what is remembered here.
//
//   $XDG_STATE_HOME/cairn/heads/<hash in the cluster key>/       (else ~/.local/state/…)
//     head                  a proof file, replaced by proofs that continue it only
//     head-v4               is used instead of `head` if it exists; only releases up to 0.6.0 create it
//     fork-<size>-<size>    evidence of a fork (core/chain/fork.h)
//     lost-<size>-<time>    a head whose history a restore has cut: evidence of what was lost
//   $XDG_STATE_HOME/cairn/heads/<hash of block 1>.key            the cluster key, from its first use on
//
// If nothing can be stored, the result has a warning. But what was kept and can't be read is an
// error, because a cluster must not be trusted as if it were a new one.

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

class HeadMemory {
 public:
  /// `directory`: StateDirectory("heads") of client/link/acquaintance.h; empty: nothing is remembered.
  explicit HeadMemory(std::string directory) : directory_(std::move(directory)) {}

  struct Met {
    chain::Proof proof;
    chain::Proven proven;
    bool first_use = false;  ///< The user should compare the cluster key with what others know.
    std::string news =
        {};  ///< Lines for the user, such as that a restore has cut the remembered head.
    // The news have the reason for each of these.
    bool lacks_recovery = false;  ///< The user has accepted a recovery that ended this history.
    bool is_incomplete = false;  ///< The head was not remembered, or the receipt lacks its outcome.

    /// Appends to the news, unless they have these lines already.
    void AddNews(const std::string& lines);
  };

  /// While it exists, no other client changes the remembered head of the cluster. Locks may be nested.
  class Lock {
   public:
    Lock(const HeadMemory& memory, const std::string& cluster_key);
    ~Lock();
    Lock(const Lock&) = delete;
    Lock& operator=(const Lock&) = delete;

   private:
    const HeadMemory& memory_;
    int file_ = -1;
  };

  /// Checks a proof file that came from a cluster. `formed`: the hash of the cluster's block 1. If
  /// `trusted` has no key, the key is the one that was met there first. Integrity if the file is wrong,
  /// or excludes the remembered head. If a restore that `trusted` accepts has cut that head, it is kept as
  /// evidence and no longer remembered.
  [[nodiscard]] Result<Met> Check(const std::optional<Hash>& formed, chain::Trusted trusted,
                                  const std::string& file) const;
  /// The key of the cluster whose block 1 has this hash; empty if it was never met.
  [[nodiscard]] Result<std::string> KeyOf(const std::optional<Hash>& formed) const;
  /// Blocks in the remembered head; 0: there is none.
  [[nodiscard]] std::uint64_t SizeOf(const std::string& cluster_key) const;

  /// The file of the remembered head.
  [[nodiscard]] std::string PathOf(const std::string& cluster_key) const;

  struct Comparison {
    std::uint64_t size = 0;  ///< Of the head that is remembered; 0: there is none.
    chain::Kinship kinship = chain::Kinship::kUnknown;
    std::string evidence = {};  ///< Of a fork: the file that has it; empty if it can't be written.
  };
  /// Compares a proven head with the remembered one, whichever is larger.
  [[nodiscard]] Result<Comparison> Compare(const chain::Proof& proof,
                                           const chain::Proven& proven) const;
  /// A sentence if a restore lies between the proof and the remembered head, and has cut the history of
  /// the earlier one; else empty. `trusted`: what the proof was checked with.
  [[nodiscard]] std::string RestoreBetween(const chain::Proof& proof, const chain::Proven& proven,
                                           const chain::Trusted& trusted) const;

  /// Compares the newest head that a cluster shows, and remembers it if it continues the remembered
  /// one. Integrity if the two exclude each other; Unavailable if it is smaller, so that another node
  /// must be asked; Usage if `proof` does not show the root at the remembered size. If the head can't be
  /// stored, that is no error, and `warning` gets a sentence.
  [[nodiscard]] Status Take(const chain::Proof& proof, const chain::Proven& proven,
                            std::string* warning = nullptr) const;

  struct Known {
    chain::Proof proof;
    chain::Proven proven;
  };
  /// Returns the remembered head, if there is one, or kOther if it is unreadable or invalid.
  [[nodiscard]] Result<std::optional<Known>> Recall(const std::string& cluster_key) const;
  /// Adds the recoveries that the user accepted when the cluster's head was remembered.
  [[nodiscard]] Status AddRecoveries(chain::Trusted* trusted) const;

 private:
  /// Sets aside each remembered head that a restore in the proof has cut. Returns the news of Met.
  [[nodiscard]] Result<std::string> SetAsideWhatIsCut(const chain::Proof& proof,
                                                      const chain::Trusted& trusted,
                                                      std::optional<Known> known) const;
  /// Returns the news of Met.
  [[nodiscard]] Result<std::string> SetAside(const Known& known, Slot restored) const;
  [[nodiscard]] std::string FolderOf(const std::string& cluster_key) const;
  /// Stores a file. If that fails, returns a warning that ends with `effect`.
  [[nodiscard]] std::string Store(const std::string& path, const std::string& bytes,
                                  const std::string& effect) const;

  std::string directory_;
  mutable bool locked_ = false;
};

}  // namespace cairn::client
