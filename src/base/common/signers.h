#pragma once
// Who signs heads of the history, according to the chain. The value of a kIdentify request names
// the public Ed25519 keys of members:
//
//   value   u8 version=2 | u64 previous | u32 count | count entries, nodes ascending
//           u8 version=3 | u8 flags | the rest as in version 2
//   entry   u32 length=44 | u32 node | u64 incarnation | 32 key
//
// `previous` is the slot of the kIdentify request before it; 0: this is the first. The first one
// names all members, a later one a member whose key or incarnation has changed, or all in a recovery.
// A reader skips what a longer entry has behind its key.
//
// Version 2 can't add or remove a node. A list of version 3 replaces the whole list before it. It needs
// cluster version 4, and older verifiers refuse it, so it is written only where version 2 does not do.
// Flag 1 marks a recovery (core/chain/recovery.h). After the first list of version 3 every recovery has it.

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

  /// One of the fourteen encodings of a point of small order. Such a key accepts one signature for
  /// every message.
  [[nodiscard]] bool IsWeak() const;
};

struct Signer {
  Incarnation incarnation = 0;  ///< The one that has the vote; the key may be its successor's.
  SignerKey key;

  friend bool operator==(const Signer&, const Signer&) = default;
};
using Signers = std::map<NodeId, Signer>;

/// The keys of all members, as of a slot. Nothing is in it before the first kIdentify request.
struct SignerList {
  Slot last = 0;  ///< Of the last kIdentify request.
  Signers signers;
  /// Of a request: it has version 3. Of the chain's list: the chain has had such a request.
  bool regrouped = false;
  bool recovery = false;  ///< Of a request: flag 1.

  friend bool operator==(const SignerList&, const SignerList&) = default;
};

/// The value of a kIdentify request that follows the one at `list.last`. The state keeps the chain's
/// list in the same form.
[[nodiscard]] std::string EncodeSigners(const SignerList& list);
/// The same in version 2.
[[nodiscard]] std::string EncodeSigners(Slot previous, const Signers& named);
/// Reads it: `last` is the slot of the request before. Integrity if the bytes are no such value.
[[nodiscard]] Result<SignerList> DecodeSigners(std::string_view bytes);
[[nodiscard]] Request MakeIdentifyRequest(Slot previous, const Signers& named);
/// The request of version 3 by which `all` take the place of the signers before.
[[nodiscard]] Request MakeRegroupRequest(Slot previous, const Signers& all);
/// The request by which `all` take the place of `before`, though these can't vouch for them. It has
/// version 2 if the chain's signers have always been these nodes.
[[nodiscard]] Request MakeRecoveryRequest(const SignerList& before, const Signers& all);
/// Whether the request is the cluster's own and names signers.
[[nodiscard]] bool NamesSigners(const Request& request);
/// Whether the request names signers in version 3.
[[nodiscard]] bool RegroupsSigners(const Request& request);
/// Whether two maps by node have the same nodes.
template <typename One, typename Other>
[[nodiscard]] bool HaveSameNodes(const One& one, const Other& other) {
  return std::ranges::equal(one, other,
                            [](const auto& a, const auto& b) { return a.first == b.first; });
}

/// The list after a kIdentify request with this value at `slot`. Integrity, with a sentence, if the
/// request does not follow `before`, names a new member in version 2, or makes a list with a weak key
/// or with one key twice.
[[nodiscard]] Result<SignerList> SignersAfter(const SignerList& before, Slot slot,
                                              std::string_view value);
/// Whether an acceptor takes such a request. Beyond the rules above, the value has exactly the form
/// of this program, and names voters in the incarnations that the chain gives them (`who`); the
/// first one names all of these.
[[nodiscard]] Status CheckIdentify(const SignerList& before, Slot slot, std::string_view value,
                                   const Incarnations& who);

}  // namespace cairn
