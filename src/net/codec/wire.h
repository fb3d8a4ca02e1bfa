#pragma once
// The header of frames in both protocols as plain structs, and the limits of a frame. No Protobuf
// here: the codecs' own headers build on this one.
//
// A frame costs each side some microseconds, whatever it contains. So all messages that are sent to
// a receiver at the same time share a frame, in order. Each message is independent: if one is
// refused, the others of its frame are not affected.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/limits.h"
#include "base/common/stamp.h"
#include "base/common/types.h"

namespace cairn::net {

/// Version of the protocol. Frames of another version are refused, with an error that names it.
inline constexpr std::uint32_t kWireVersion = 3;
/// Bytes of one frame, envelope included. The socket closes a connection that exceeds it.
inline constexpr std::size_t kMaxPeerFrameBytes = kMaxPeerMessageBytes + 4096;
inline constexpr std::size_t kMaxCallFrameBytes = kMaxClientMessageBytes;
/// The largest reply is a change with the entry that it replaces. A part of the chain, which is a
/// catch-up chunk or one block beyond it, is smaller.
inline constexpr std::size_t kMaxReplyFrameBytes =
    2 * (kMaxKeyBytes + kMaxValueBytes) + std::size_t{64} * 1024;
static_assert(kMaxReplyFrameBytes >=
              kMaxCatchUpBytes + kMaxEncodedBlockBytes + std::size_t{64} * 1024);
/// Messages of one frame. A frame with more is refused before its messages are parsed.
inline constexpr std::size_t kMaxBatch = 4096;
/// Bytes. A message that would make a frame larger than this begins the next frame. That frame may
/// be as large as the message needs: a receiver handles a frame only once it is complete.
inline constexpr std::size_t kBatchBytes = std::size_t{256} * 1024;
/// Bytes of a text for people, such as the sentence of an answer.
inline constexpr std::size_t kMaxTextBytes = std::size_t{64} * 1024;
/// Bytes of a cluster's name. Cluster files allow fewer, but an unknown sender may send anything.
inline constexpr std::size_t kMaxWireNameBytes = 256;
/// Slots, rounds and other counts are below this. At a million a second it takes two thousand years
/// to count this far, so a larger number must be false, and would use up the rest.
inline constexpr std::uint64_t kMaxPlausible = std::uint64_t{1} << 56;

/// Which cluster a frame belongs to.
struct ClusterTag {
  Hash genesis;      ///< Hash of the genesis block.
  std::string name;  ///< As in the cluster file: any bytes.
  /// Hash of block 1, which names random incarnations: clusters made from the same file differ in
  /// it. Nothing as long as the sender does not know that block 1 is decided.
  std::optional<Hash> formed = std::nullopt;
};

/// The header of frames between nodes. Only its form has been checked.
struct PeerHeader {
  std::uint32_t version = kWireVersion;
  ClusterTag cluster;
  NodeId from = 0;
  NodeId to = 0;
  Incarnation incarnation = 0;
  replica::Stamp stamp = {};
  replica::SeenStamp seen = {};
  Hash era = {};  ///< The sender's (core/replica/fencing/era.h).
};

/// The header of frames between client and node.
struct ClientHeader {
  std::uint32_t version = kWireVersion;
  ClusterTag cluster;
  NodeId node = 0;      ///< Replies only: the node that answers.
  Slot members_at = 0;  ///< Replies only: the slot of the node's table of members; 0: none.
};

/// Returns memory for a frame of that many bytes, or null. So a message is written directly into
/// the memory that is sent.
using Allocate = std::function<std::uint8_t*(std::size_t bytes)>;

}  // namespace cairn::net
