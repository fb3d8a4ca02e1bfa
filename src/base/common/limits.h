#pragma once
// The limits that several layers share, each with its unit and its reason. A limit of one part is
// defined in that part. A person who exceeds a limit gets a clear error and loses nothing.

#include <cstddef>
#include <cstdint>

namespace cairn {

/// Bytes. Keys are names; larger data belongs in values.
inline constexpr std::size_t kMaxKeyBytes = 4 * 1024;
/// Bytes. Values are small, precious data: one value fits into one block, one message and memory.
/// Every request of etcd fits: it has 1.5 MiB at most.
inline constexpr std::size_t kMaxValueBytes = (1536 + 16) * 1024;
/// Bytes. The same limit in cluster version 1, and for programs that speak only that version.
inline constexpr std::size_t kMaxValueBytesAtFirst = 1024 * 1024;
/// Bytes of requests in one block (a lone request may exceed it up to key + value). It bounds
/// what a follower must verify, write and sync before it can answer.
inline constexpr std::size_t kMaxBlockBytes = 1024 * 1024;
/// Bytes of one encoded block, in every cluster version. It has room for the largest request.
inline constexpr std::size_t kMaxEncodedBlockBytes =
    kMaxBlockBytes + kMaxKeyBytes + kMaxValueBytesAtFirst + 4096;
/// Requests in one block.
inline constexpr std::size_t kMaxBlockRequests = 4096;
/// Requests that a leader puts into one block. Hashing a block, or applying it, is one step of a
/// turn of the node's loop, and a whole turn must end within 20 ms.
inline constexpr std::size_t kMaxSealedRequests = 2048;
/// Blocks that a leader proposes beyond the last one that it knows as decided. Few blocks in flight
/// make larger batches; more than one overlaps network time with disk time.
inline constexpr std::size_t kMaxSlotsInFlight = 4;
/// Bytes of the blocks in one chunk of catch-up (at least one block is always sent). This bounds
/// how long serving a chunk keeps a node from its other work.
inline constexpr std::size_t kMaxCatchUpBytes = 256 * 1024;
/// Blocks in one chunk of catch-up.
inline constexpr std::size_t kMaxCatchUpBlocks = 256;
/// Bytes of one message between nodes: it must hold all undecided blocks of an adopted log (R3).
inline constexpr std::size_t kMaxPeerMessageBytes = 64 * 1024 * 1024;
/// Bytes that wait to be sent to one peer on a connection, plus one message. Messages beyond this
/// are dropped: the replica retransmits later, with what is new by then. A queue of twice the data
/// in flight would only delay newer messages.
inline constexpr std::size_t kMaxPeerQueueBytes = 8 * 1024 * 1024;
/// Bytes. Larger messages between nodes share a connection with the blocks.
inline constexpr std::size_t kLargeMessageBytes = 16 * 1024;
/// Bytes. Up to this size, a block costs a link less than the messages that would avoid sending it.
inline constexpr std::size_t kSmallBlockBytes = 64 * 1024;
/// Comparisons, and operations in each branch, of one transaction.
inline constexpr std::size_t kMaxTxnOperations = 128;
/// Keys, and bytes of entries, that one transaction may compare, and as many that it may get: a node does
/// both in one step of a turn. Beyond that a get says that there is more, and a comparison is refused. At
/// cluster version 1 deletes count as comparisons.
inline constexpr std::size_t kMaxTxnKeys = 4096;
inline constexpr std::size_t kMaxTxnBytes = 8 * 1024 * 1024;
/// Keys that may be attached to one lease at cluster version 1.
inline constexpr std::uint32_t kMaxLeaseKeys = 4096;
/// Leases that the store remembers. The leader looks at all of them ten times a second.
inline constexpr std::size_t kMaxLeases = 100'000;
/// Bytes of the entries that one transaction returns. A first entry may exceed it.
inline constexpr std::size_t kMaxTxnResultBytes = 256 * 1024;
/// Bytes of the value of an answer: the largest entry, with what describes it.
inline constexpr std::size_t kMaxAnswerBytes = kMaxKeyBytes + kMaxValueBytes + 16 * 1024;
/// Bytes of one message from a client.
inline constexpr std::size_t kMaxClientMessageBytes = kMaxKeyBytes + kMaxValueBytes + 64 * 1024;
/// Bytes of keys and values, and number of entries, that one part of a range reads (at least one
/// entry): a turn has other work, too.
inline constexpr std::size_t kMaxRangeBytes = 256 * 1024;
inline constexpr std::size_t kMaxRangeEntries = 2048;
/// Requests that wait at one node, writes and reads together.
inline constexpr std::size_t kMaxQueuedRequests = 64 * 1024;
/// Bytes of the requests that wait at one node.
inline constexpr std::size_t kMaxQueuedBytes = 64 * 1024 * 1024;
/// Sessions that the replicated state remembers; the one that was unused for longest is evicted
/// first, in log order. It is a parameter of the genesis block, because all nodes must evict alike.
inline constexpr std::uint64_t kMaxSessions = 100'000;
/// The part of the sessions, of the leases and of each queue of requests that one author may take: one
/// half. So nobody keeps all others out. If the links have no keys, there are no authors, and only the
/// whole counts.
inline constexpr std::size_t kAuthorPart = 2;
/// Microseconds of block time. A session that was used within this time is not evicted, because its
/// client may still ask for the outcome of a request (it gives up after about ten seconds). New
/// clients are refused instead. So 3,300 new clients a second may send one request each.
inline constexpr std::uint64_t kSessionRest = 30'000'000;
/// Outcomes that every session may keep. For outcomes beyond that, all sessions together share as
/// much space again: at most 1.6 million outcomes of 25 bytes in state/ (32 in memory).
inline constexpr std::uint64_t kFairOutcomes = 8;
/// Requests of one session that may be open (sent, answer not yet acknowledged) at a time.
inline constexpr std::uint64_t kMaxOpenRequests = 1024;
/// Decided blocks that a node keeps in memory, to bring others up to date without reading its disk.
inline constexpr std::size_t kRecentBlocks = 256;
/// Bytes of those blocks.
inline constexpr std::size_t kRecentBytes = 8 * 1024 * 1024;

/// Bytes. With less free space than this a node takes no new blocks: RocksDB must still write its
/// logs into tables and merge tables, and must never run out of space while it does so.
inline constexpr std::uint64_t kDiskReserveBytes = std::uint64_t{256} << 20;
/// Bytes. With less free space than this a node takes no block at all. Between the two limits it
/// takes only the blocks that a majority of full disks needs to finish what is in flight
/// (core/replica/disks.h): at a change of leaders these are kMaxSlotsInFlight blocks at most, and no
/// leader seals more.
inline constexpr std::uint64_t kDiskFloorBytes = std::uint64_t{128} << 20;
/// Bytes. With this much free space a node takes new blocks again.
inline constexpr std::uint64_t kDiskRoomBytes = std::uint64_t{320} << 20;
/// Bytes a second that the background verification of the chain reads: in its first pass after a
/// start, and later.
inline constexpr double kScrubFirstBytesASecond = 64.0 * 1024 * 1024;
inline constexpr double kScrubBytesASecond = 4.0 * 1024 * 1024;
/// Seconds between two passes.
inline constexpr double kScrubRestSeconds = 600;

}  // namespace cairn
