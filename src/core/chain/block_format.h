#pragma once
// Blocks: sealed by a leader, decoded and verified by all other nodes.
//
//   block    header (100 bytes), then each request: u32 length, record
//   header   u32 version | u64 slot | 32 parent | 32 requests root | u64 time | u32 request
//            count | u64 nonce | u32 zero (room for flags; must be 0 in version 1)
//   record   see record.h
//   hash     SHA-256 of the 100 header bytes
//
// The nonce keeps the tradition of the project that cairn follows: it is the smallest one for which
// the hash's last hexadecimal digit is below kNonceDigits. It gives no security: a block whose
// slot, parent or time was changed has another hash, and in about one case of five its nonce still
// fits. Only a hash that is held elsewhere shows that a block is the right one: the next block's
// parent, a peer's tip, or the ledger's head.

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "base/common/block.h"
#include "base/common/status.h"

namespace cairn::chain {

inline constexpr std::uint32_t kBlockVersion = 1;
/// Bytes of an encoded header.
inline constexpr std::size_t kHeaderBytes = 100;
/// The last hexadecimal digit of a block's hash is one of this many smallest: 0, 1 or 2.
inline constexpr std::uint32_t kNonceDigits = 3;

/// What the cluster file fixes for ever: equal parameters give the same genesis block and cluster.
struct GenesisParameters {
  std::string name;
  std::vector<NodeId> nodes;  ///< Ascending.
  std::uint64_t max_sessions = 0;

  friend bool operator==(const GenesisParameters&, const GenesisParameters&) = default;
};

/// The block at slot 0: time 0, parent zero, one kGenesis request that holds the parameters.
/// Requires: nodes ascending, from 1 on; max_sessions above 0.
[[nodiscard]] BlockPtr MakeGenesis(const GenesisParameters& parameters);
/// Reads what MakeGenesis wrote. Integrity if the block is no genesis block.
[[nodiscard]] Result<GenesisParameters> ReadGenesis(const Block& genesis);

/// Seals a block: computes root, nonce, hash and encoding. Requires: the requests are within the
/// limits, so that all nodes can decode the block.
[[nodiscard]] BlockPtr Seal(Slot slot, const Hash& parent, Micros time,
                            std::vector<Request> requests);

/// Decodes a block and verifies all that it says of itself: version, lengths, limits, request
/// count, operations, requests root, nonce. Integrity with a sentence if anything is wrong; an
/// unknown newer version is refused with a message that names both versions. Never throws, whatever
/// the bytes are.
/// `spare`, if given, is a block that is no longer needed: its memory is reused, which saves two
/// allocations for each request. `bytes` may be all of its `encoded`, and is then not copied.
[[nodiscard]] Result<BlockPtr> DecodeBlock(std::string_view bytes,
                                           std::shared_ptr<Block> spare = nullptr);

/// Reads the header of an encoded block. Integrity if it is cut off or of an unknown version.
[[nodiscard]] Result<BlockHeader> DecodeHeader(std::string_view bytes);
/// The leaves below the block's requests root.
[[nodiscard]] std::vector<Hash> LeavesOf(const Block& block);
/// The block as somebody sees it who may not see all of its requests: each of the others is its leaf of
/// the Merkle tree (Op::kHidden, the value is the leaf), so that the block still verifies. It may be
/// masked already.
[[nodiscard]] BlockPtr Mask(const BlockPtr& block,
                            const std::function<bool(const Request&)>& may_see);
/// As DecodeBlock, for blocks that may be masked. No such block may enter a chain.
[[nodiscard]] Result<BlockPtr> DecodeMasked(std::string_view bytes);

/// Bytes that the request takes in an encoded block.
[[nodiscard]] std::size_t EncodedSize(const Request& request);

/// Checks that `child` follows `parent`: slot, parent hash, time not before the parent's.
[[nodiscard]] Status VerifyLink(const Block& parent, const Block& child);

}  // namespace cairn::chain
