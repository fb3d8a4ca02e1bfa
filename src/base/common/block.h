#pragma once
// Requests and blocks as plain data. Three folders that do not know each other work on them:
// src/core/chain hashes and verifies them, src/core/paxos agrees on them, src/core/kv applies them.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/common/types.h"

namespace cairn {

/// What a request does. Numbers are part of the chain's format: never change or reuse one.
/// Room is left: 8-15 for operations of clients (redaction), 16-31 for those of the cluster.
enum class Op : std::uint8_t {
  kHidden = 0,  ///< In no chain: what a client may not see (chain::Mask).
  kPut = 1,
  kDel = 2,
  kTxn = 3,          ///< No key; the value holds the transaction (api/transaction_format.h).
  kLease = 4,        ///< Grants a lease (api/lease.h). No key.
  kRevoke = 5,       ///< Ends a lease. Client 0: the leader found that nobody kept it alive.
  kCompact = 6,      ///< Ends reads below a revision (api/compaction.h). No key.
  kAuth = 7,         ///< Changes users and roles (api/user_format.h). No key.
  kGenesis = 16,     ///< Slot 0 only; the value holds the cluster's parameters.
  kForm = 17,        ///< Slot 1 only; the value names every node's incarnation (R7).
  kReadmit = 18,     ///< The value names the new incarnation of a node that lost its memory (R7).
  kRecover = 19,     ///< An operator's decision: the value names every node's new incarnation (R7).
  kIdentify = 20,    ///< The value names the keys that sign heads (base/common/signers.h).
  kVersion = 21,     ///< Raises the cluster version (base/common/version.h).
  kMembers = 22,     ///< The value is the table of members (base/common/members.h).
  kRetain = 23,      ///< Sets which blocks the cluster keeps (base/common/retention.h).
  kCheckpoint = 24,  ///< Each node writes its state after this block to a file.
  kPrune = 25,  ///< Names the digest of that file, which takes the place of the blocks below it.
  kSkip =
      26,  ///< Moves the revision past all that a lost history gave out (base/common/version.h).
};

/// One request of a client, as the chain keeps it.
struct Request {
  ClientId client = 0;
  Sequence sequence = 0;
  /// The client has the answers to all requests below this sequence and asks for none again.
  Sequence first_open = 0;
  /// A decided slot that the client knew before its session began (see core/kv/sessions.h).
  Slot session_base = 0;
  Op op = Op::kPut;
  std::string key = {};
  std::string value = {};
  Author author = {};  ///< Who sent it. The node that took it from its client says so.
  /// The author has access to a part of the keys only. So leases of others do not exist for it.
  bool own_leases = false;

  friend bool operator==(const Request&, const Request&) = default;
};

/// Encoded by core/chain/block_format.h in this order, fixed-width, little-endian.
struct BlockHeader {
  std::uint32_t version = 1;
  Slot slot = 0;
  Hash parent;         ///< Hash of the block at slot - 1; zero for genesis.
  Hash requests_root;  ///< Merkle root of the requests.
  Micros time = 0;     ///< The leader's wall clock, never below the parent's (R11).
  std::uint32_t request_count = 0;
  std::uint64_t nonce = 0;

  friend bool operator==(const BlockHeader&, const BlockHeader&) = default;
};

/// A block whose header, requests, hash and encoding agree: only chain::Seal, chain::DecodeBlock and
/// chain::Mask make one. It is immutable and shared, so that sending it to five peers needs no copies.
struct Block {
  BlockHeader header;
  std::vector<Request> requests;
  Hash hash;            ///< SHA-256 of the encoded header.
  std::string encoded;  ///< Header and requests, as stored and sent.

  [[nodiscard]] Slot slot() const { return header.slot; }
};
using BlockPtr = std::shared_ptr<const Block>;

}  // namespace cairn
