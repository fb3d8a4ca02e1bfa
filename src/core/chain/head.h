#pragma once
// Heads of the history (core/chain/history_tree.h), as C2SP checkpoints: a signed note of three lines.
//
//   <origin>            the cluster key: "cairn/" and the hash of the block that first names signers
//   <size>              the head covers the blocks 0 … size - 1
//   <base64 of root>
//
// A node signs a head with a time (C2SP, tlog-cosignature), under the name <origin>/<node>. Whoever
// signs says: these are the decided blocks, I hold them, and no others were ever decided there.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/common/signers.h"
#include "base/common/status.h"
#include "base/common/types.h"
#include "core/chain/ed25519.h"
#include "core/chain/note.h"

namespace cairn::chain {

struct Head {
  std::string origin;
  std::uint64_t size = 0;
  Hash root;

  friend bool operator==(const Head&, const Head&) = default;
};

/// The three lines.
[[nodiscard]] std::string FormatHead(const Head& head);
/// Integrity with a sentence if the text is not what FormatHead returns for some head.
[[nodiscard]] Result<Head> ParseHead(std::string_view text);

/// The cluster key, for the hash of the block with the first kIdentify request.
[[nodiscard]] std::string OriginOf(const Hash& block);
/// Whether the text is such a key.
[[nodiscard]] bool IsOrigin(std::string_view text);

/// One node's signature of a head.
struct Cosignature {
  std::uint64_t seconds = 0;  ///< Since 1970, by the signer's clock.
  Signature signature{};

  friend bool operator==(const Cosignature&, const Cosignature&) = default;
};
[[nodiscard]] Cosignature Cosign(const Head& head, const SignerSeed& seed, std::uint64_t seconds);
[[nodiscard]] bool IsCosignedBy(const SignerKey& key, const Head& head,
                                const Cosignature& cosignature);

/// Names a member to other programs; Text() gives its line for a policy of witnesses.
[[nodiscard]] Verifier VerifierOf(std::string_view origin, NodeId node, const SignerKey& key);
/// The line of a cosignature in the note of a head.
[[nodiscard]] NoteSignature LineOf(const Verifier& signer, const Cosignature& cosignature);
/// The line without a time that witnesses ask of a log, by the node that gathers the others.
[[nodiscard]] NoteSignature LogLineOf(const Head& head, const SignerSeed& seed);

struct SignedHead {
  Head head;
  std::map<NodeId, std::uint64_t> signed_at;  ///< Of each node, in seconds since 1970.

  /// The median: a minority of wrong clocks does not change it much. Requires: somebody signed.
  [[nodiscard]] std::uint64_t Time() const;
};
/// Reads the note of a head and checks the signatures of `signers`; those of others have no effect.
/// Integrity with a sentence if it is no head of `origin`, or if one of these signatures is wrong.
[[nodiscard]] Result<SignedHead> OpenHead(std::string_view note, std::string_view origin,
                                          const Signers& signers);
/// Integrity with a sentence if fewer than a majority of `signers` signed.
[[nodiscard]] Status CheckQuorum(const SignedHead& head, const Signers& signers);

/// Whether the note of a head has a right signature of this signer, who may be no member.
[[nodiscard]] bool HasSignature(std::string_view note, const Verifier& signer);

}  // namespace cairn::chain
