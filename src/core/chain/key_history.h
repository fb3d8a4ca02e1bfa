#pragma once
// All signing keys that a chain has named. Nodes, `cairn verify` and the reader of backups check each
// line of a kept head (core/replica/proofs/heads.h) against them.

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
  /// The note with its valid signatures only. It differs from the input if that is damaged.
  std::string note;
  std::set<std::pair<NodeId, SignerKey>> cosigners;

  [[nodiscard]] bool IsSignedByMajority(const SignerList& list) const;
  /// Returns whether a majority of at least one of the lists has signed. The lists are in chain order.
  [[nodiscard]] bool IsSignedByAnyOf(std::span<const SignerList> lists) const;
};

class KeyHistory {
 public:
  /// Adds the keys of a list. `origin` is the cluster key.
  void Add(const std::string& origin, const SignerList& list);
  /// Verifies each signature once, however many lists there are. Returns kIntegrity if the bytes are not
  /// the note of a head.
  [[nodiscard]] Result<CheckedHead> Check(std::string_view bytes) const;

 private:
  std::set<std::pair<NodeId, SignerKey>> known_;
  std::multimap<std::string, std::pair<NodeId, Verifier>> by_key_id_;
};

}  // namespace cairn::chain
