#pragma once
// Proof files: they show that a request or a block stands in the history of a cluster, to everybody
// who knows the cluster key (core/chain/head.h). A file is a tlog-proof of C2SP whose entry is the
// hash of the block, so other programs can check that much:
//
//   c2sp.org/tlog-proof@v1
//   extra <base64 of the body>
//   index <slot of the block>
//   <base64 of a hash, for each one of the block's path in the history>
//
//   <head: a signed note, core/chain/head.h>
//
// The body shows what only cairn's verifiers check: the request, and who had to sign.
//
//   body     "cairnprf" | u8 version, 1 or 2 | u8 kind | in version 2: after | u32 count, legs |
//            header of the block (100 bytes) |
//            kind 1, a receipt: request
//            kind 3, a head: u64 size of an older history, 0: none | its root | path from it to the head
//            kind 4, a receipt with its outcome: request | stated
//            kind 5, entries, with the head's last block: stated | u8 shown | u32 count, values if shown
//   after    u64 size of the head that the auditor has kept, not 0 | its root | path from it to the head;
//            the root is zeros and the path empty if the node can't show them
//   stated   u32 length, statement (core/chain/statement.h) | u8 count, each: u32 node, ascending | signature
//   leg      u32 length, head; empty: the one at the end of the file | path from the leg before |
//            u32 count, steps
//   step     header | request | path of the block in the leg's head
//   request  u32 index | u8 shown | u32 length, record | path in the block
//   path     u8 count | hashes
//
// A step is a block with a kIdentify request (base/common/signers.h). `shown` is 0 if the record has the
// digest of its value in the place of the value (core/chain/merkle.h). core/chain/proof_check.h has the rules.
//
// Only a client that names a kept head gets version 2 (core/chain/audit.h). It stores the parts of a long
// proof in one file, one after the other.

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

/// Bytes of a proof file: room for the largest value and a thousand changes of keys.
inline constexpr std::size_t kMaxProofBytes = std::size_t{8} << 20;
/// Bytes of a file with several parts.
inline constexpr std::size_t kMaxAuditBytes = std::size_t{256} << 20;
/// Legs, and steps in all of them. Only a chain that older releases wrote needs more than a thousand
/// (core/chain/recovery.h).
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

/// The root that a history had when it was smaller.
struct OlderRoot {
  std::uint64_t size = 0;
  Hash root;
  MerklePath path;

  friend bool operator==(const OlderRoot&, const OlderRoot&) = default;
};

struct Proof {
  std::vector<ProofLeg> legs;
  std::string header;
  std::optional<RequestProof> request;  ///< Nothing: this is the proof of a head, or of entries.
  OlderRoot older;                      ///< Of a head.
  Slot slot = 0;
  MerklePath path;
  std::string head;
  std::optional<SignedStatement> statement = {};  ///< The request's outcome, or else entries.
  OlderRoot after = {};

  friend bool operator==(const Proof&, const Proof&) = default;
};

[[nodiscard]] std::string FormatProof(const Proof& proof);
/// Integrity with a sentence if the bytes are not what FormatProof returns for some proof, or over a
/// limit. Nothing in a proof is true before CheckProof says so.
[[nodiscard]] Result<Proof> ParseProof(std::string_view file);
/// Cuts a file before the first line of each further proof. Returns at least one part.
[[nodiscard]] std::vector<std::string_view> SplitProofs(std::string_view file);

}  // namespace cairn::chain
