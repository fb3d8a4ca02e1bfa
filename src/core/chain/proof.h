#pragma once
// Defines the format of proof files. A proof shows anybody who has the cluster key (head.h) that a
// request or block is in the cluster's history. The file is a C2SP tlog-proof whose entry is the
// block's hash, so other C2SP tools can verify the block's inclusion:
//
//   c2sp.org/tlog-proof@v1
//   extra <base64 of the body>
//   index <slot of the block>
//   <the block's inclusion path in the history, one base64 hash per line>
//
//   <head: a signed note, see head.h>
//
// Only cairn's verifiers check the body, which proves the request and who had to sign the head.
//
//   body     "cairnprf" | u8 version, 1 or 2 | u8 kind | in version 2: after | u32 count, legs |
//            header of the block (100 bytes) |
//            kind 1, a receipt: request
//            kind 3, a head: u64 size of an older history, 0: none | its root | path to the head
//            kind 4, a receipt with its outcome: request | stated
//            kind 5, entries or changes, with the head's last block: stated | u8 shown |
//                    if shown: u32 count, values
//   after    u64 size of the auditor's kept head, not 0 | its root | path to the head;
//            the root is zeros and the path is empty if the node can't provide them
//   stated   u32 length, statement (statement.h) | u8 count, each: u32 node, ascending | signature
//   leg      u32 length, head; empty: the head at the end of the file | path from the leg before |
//            u32 count, steps
//   step     header | request | path of the block in the leg's head
//   request  u32 index | u8 shown | u32 length, record | path in the block
//   path     u8 count | hashes
//
// A step is a block that changes the signers with a kIdentify request (base/common/signers.h). A
// leg is a signed head with the steps that it covers; proof_check.h has the rules. `shown` is 0 if
// the record holds the digest of its value instead of the value (merkle.h).
//
// Only a client that names a kept head gets version 2 (audit.h). It concatenates the parts of a
// long proof in one file.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "core/chain/merkle_path.h"
#include "core/chain/statement.h"

namespace cairn::chain {

/// Enough for the largest value and a thousand key changes.
inline constexpr std::size_t kMaxProofBytes = std::size_t{8} << 20;
/// Size limit of a file with several parts.
inline constexpr std::size_t kMaxAuditBytes = std::size_t{256} << 20;
/// Limits the legs of a proof, and the total of their steps. Only a chain written by older releases
/// needs more than a thousand (recovery.h).
inline constexpr std::size_t kMaxProofLegs = 20'000;

struct RequestProof {
  std::uint32_t index = 0;
  bool shown = true;
  std::string record;
  MerklePath path;

  friend bool operator==(const RequestProof&, const RequestProof&) = default;
};

struct ProofStep {
  std::string header;
  RequestProof request;
  MerklePath path;

  friend bool operator==(const ProofStep&, const ProofStep&) = default;
};

struct ProofLeg {
  std::string head;
  MerklePath path;
  std::vector<ProofStep> steps;

  friend bool operator==(const ProofLeg&, const ProofLeg&) = default;
};

/// The root of the history at a smaller size, with the consistency path to the proof's head.
struct OlderRoot {
  std::uint64_t size = 0;
  Hash root;
  MerklePath path;

  friend bool operator==(const OlderRoot&, const OlderRoot&) = default;
};

struct Proof {
  std::vector<ProofLeg> legs;
  std::string header;
  std::optional<RequestProof> request;  ///< Set only in a receipt.
  OlderRoot older;                      ///< Used only in the proof of a head.
  Slot slot = 0;
  MerklePath path;
  std::string head;
  std::optional<SignedStatement> statement = {};  ///< A receipt's outcome, or entries or changes.
  OlderRoot after = {};                           ///< The auditor's kept head; size 0 means none.

  friend bool operator==(const Proof&, const Proof&) = default;
};

[[nodiscard]] std::string FormatProof(const Proof& proof);
/// Parses the output of FormatProof. Returns kIntegrity for any other input, or if a limit is
/// exceeded. Trust nothing in the result until CheckProof has accepted it.
[[nodiscard]] Result<Proof> ParseProof(std::string_view file);
/// Splits a file of concatenated proofs. Returns at least one part, as views into `file`.
[[nodiscard]] std::vector<std::string_view> SplitProofs(std::string_view file);

}  // namespace cairn::chain
