#pragma once
// The keys that sign heads of the history, as the chain records them. The value of a kIdentify
// request lists the public Ed25519 keys of members:
//
//   value   u8 version=2 | u64 previous | u32 count | count entries, nodes ascending
//           u8 version=3 | u8 flags | the rest as in version 2
//   entry   u32 length=44 | u32 node | u64 incarnation | 32 key
//
// `previous` is the slot of the previous kIdentify request, or 0. The first request lists all
// members. A later request lists a member whose key or incarnation has changed, or all members in a
// recovery. Readers ignore any bytes that follow the key in an entry.
//
// Version 2 can't add or remove a node. Version 3, a "regroup", replaces the whole list. It needs
// cluster version 4 and older verifiers reject it, so it is used only if version 2 is not enough.
// Flag 1 marks a recovery (core/chain/recovery.h); after the first regroup every recovery sets it.

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <string_view>

#include "base/common/block.h"
#include "base/common/roster.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn {

/// The public half of an Ed25519 key (RFC 8032, section 5.1.5).
struct SignerKey {
  std::array<std::uint8_t, 32> bytes{};

  friend auto operator<=>(const SignerKey&, const SignerKey&) = default;

  /// Returns true for the 14 encodings of a point of small order. With such a key, a single
  /// signature is valid for every message.
  [[nodiscard]] bool IsWeak() const;
};

struct Signer {
  Incarnation incarnation = 0;  ///< The voting incarnation; `key` may belong to its successor.
  SignerKey key;

  friend bool operator==(const Signer&, const Signer&) = default;
};
using Signers = std::map<NodeId, Signer>;

/// The value of one kIdentify request, or the chain's accumulated list as of a slot. The chain's
/// list is empty before the first request.
struct SignerList {
  Slot last_slot = 0;  ///< The slot of the last kIdentify; in a request, its `previous`.
  Signers signers;
  /// In a request: it has version 3. In the chain's list: there has been such a request.
  bool regrouped = false;
  bool recovery = false;  ///< In a request: flag 1 is set.

  friend bool operator==(const SignerList&, const SignerList&) = default;
};

/// Returns the value of a kIdentify request that follows the request at `list.last_slot`. The state
/// stores the chain's list in the same format.
[[nodiscard]] std::string EncodeSigners(const SignerList& list);
/// Returns the value of a kIdentify request in version 2.
[[nodiscard]] std::string EncodeSigners(Slot previous, const Signers& signers);
/// Reverses EncodeSigners. Returns kIntegrity if the bytes are malformed.
[[nodiscard]] Result<SignerList> DecodeSigners(std::string_view bytes);
[[nodiscard]] Request MakeIdentifyRequest(Slot previous, const Signers& signers);
/// Returns a version 3 request that replaces all signers.
[[nodiscard]] Request MakeRegroupRequest(Slot previous, const Signers& signers);
/// Returns a request that replaces all signers without confirmation by the old keys. It uses
/// version 2 if the set of nodes is unchanged and the chain has had no regroup.
[[nodiscard]] Request MakeRecoveryRequest(const SignerList& before, const Signers& signers);
/// Returns true for a kIdentify request from the cluster itself.
[[nodiscard]] bool IsIdentifyRequest(const Request& request);
[[nodiscard]] bool IsRegroupRequest(const Request& request);
/// Returns true if two maps have the same node ids as keys.
template <typename Left, typename Right>
[[nodiscard]] bool HaveSameNodes(const Left& left, const Right& right) {
  return std::ranges::equal(left, right,
                            [](const auto& a, const auto& b) { return a.first == b.first; });
}

/// Returns the list after applying a kIdentify value at `slot`. Returns kIntegrity if the request
/// does not follow `before`, adds a member in version 2, or yields a weak or duplicate key.
[[nodiscard]] Result<SignerList> SignersAfter(const SignerList& before, Slot slot,
                                              std::string_view value);
/// Checks whether an acceptor may accept a kIdentify value. In addition to the rules of
/// SignersAfter, the value must be encoded exactly as this release encodes it, and list only
/// `voters` with their incarnations. The first request must list all voters.
[[nodiscard]] Status CheckIdentify(const SignerList& before, Slot slot, std::string_view value,
                                   const Incarnations& voters);

}  // namespace cairn
