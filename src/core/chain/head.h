#pragma once
// Formats, signs and verifies heads. A head identifies the history (history_tree.h) at one size.
// Its format is that of transparency logs (C2SP tlog-checkpoint), a signed note (note.h):
//
//   <origin>            the cluster key: "cairn/" and the hash of the first block with signers
//   <size>              the head covers the blocks 0 … size - 1
//   <base64 of root>
//
// A node signs a head with a timestamp (C2SP tlog-cosignature) under the name <origin>/<node>. It
// thereby asserts that it holds these blocks, and that they alone were ever decided at these slots.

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

/// Returns the three lines of the head, without signatures.
[[nodiscard]] std::string FormatHead(const Head& head);
/// Parses the output of FormatHead. Returns kIntegrity for any other input.
[[nodiscard]] Result<Head> ParseHead(std::string_view text);

/// Returns the cluster key, given the hash of the block with the first kIdentify request.
[[nodiscard]] std::string MakeOrigin(const Hash& block);
/// Returns true if `text` has the form of a cluster key.
[[nodiscard]] bool IsOrigin(std::string_view text);

/// One node's signature of a head.
struct Cosignature {
  std::uint64_t seconds = 0;  ///< Unix time by the signer's clock.
  Signature signature{};

  friend bool operator==(const Cosignature&, const Cosignature&) = default;
};
[[nodiscard]] Cosignature Cosign(const Head& head, const SignerSeed& seed, std::uint64_t seconds);
[[nodiscard]] bool IsCosignedBy(const SignerKey& key, const Head& head,
                                const Cosignature& cosignature);

/// Returns a member's identity for C2SP tools. Its Format() is the line for a witness policy.
[[nodiscard]] Verifier MakeVerifier(std::string_view origin, NodeId node, const SignerKey& key);
/// Returns the cosignature as a signature line for the head's note.
[[nodiscard]] NoteSignature MakeCosignatureLine(const Verifier& signer,
                                                const Cosignature& cosignature);
/// Returns the log's signature line, which has no timestamp and which witnesses require. The node
/// that collects the cosignatures adds it.
[[nodiscard]] NoteSignature MakeLogSignatureLine(const Head& head, const SignerSeed& seed);

struct SignedHead {
  Head head;
  std::map<NodeId, std::uint64_t> signed_at;  ///< Unix time of each node's signature.

  /// Returns the median, which tolerates a minority of wrong clocks. Requires: a node has signed.
  [[nodiscard]] std::uint64_t MedianTime() const;
};
/// Parses a head's note and verifies the signatures of `signers`, ignoring all others. Returns
/// kIntegrity if it is not a head of `origin` or a signature is invalid. Does not check the quorum.
[[nodiscard]] Result<SignedHead> VerifyHeadSignatures(std::string_view note,
                                                      std::string_view origin,
                                                      const Signers& signers);
/// Returns kIntegrity unless a majority of `signers` signed the head.
[[nodiscard]] Status CheckQuorum(const SignedHead& head, const Signers& signers);

/// Returns true if the head's note has a valid signature by `signer`, which need not be a member.
[[nodiscard]] bool HasSignature(std::string_view note, const Verifier& signer);

}  // namespace cairn::chain
