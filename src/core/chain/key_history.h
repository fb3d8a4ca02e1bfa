#pragma once
// Collects all signing keys that a chain has ever recorded. Nodes, `cairn verify` and the backup
// reader use them to check each signature of a stored head (core/replica/proofs/heads.h).

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/common/signers.h"
#include "base/common/status.h"
#include "core/chain/head.h"

namespace cairn::chain {

struct CheckedHead {
  Head head;
  /// The note with only its valid signatures. It differs from the input if the input is damaged.
  std::string note;
  std::set<std::pair<NodeId, SignerKey>> cosigners;

  [[nodiscard]] bool IsSignedByMajority(const SignerList& list) const;
  /// Returns true if a majority of any list has signed. Requires: `lists` is in chain order.
  [[nodiscard]] bool IsSignedByAnyOf(std::span<const SignerList> lists) const;
};

class KeyHistory {
 public:
  /// Adds the keys of a list. `origin` is the cluster key.
  void Add(const std::string& origin, const SignerList& list);
  /// Verifies each signature of a head's note once, regardless of the number of lists. Returns
  /// kIntegrity if `bytes` is not the note of a head.
  [[nodiscard]] Result<CheckedHead> Check(std::string_view bytes) const;

 private:
  std::set<std::pair<NodeId, SignerKey>> known_keys_;
  std::multimap<std::string, std::pair<NodeId, Verifier>> by_key_id_;
};

}  // namespace cairn::chain
