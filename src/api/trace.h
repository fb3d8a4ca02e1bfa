#pragma once
// Defines the events that `cairn trace` shows: plain data that nodes record and send, and its
// formatting as text. core/paxos/rules.h explains the terms.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/ballot.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::api {

/// Bit flags that select kinds of events.
inline constexpr std::uint32_t kTracePeers = 1;   ///< Elections and other peer messages.
inline constexpr std::uint32_t kTraceBlocks = 2;  ///< Blocks: proposed, accepted, decided, fetched.
inline constexpr std::uint32_t kTraceDisk = 4;    ///< Syncs to disk.
inline constexpr std::uint32_t kTraceHeartbeats = 8;
/// Extra data for the web page's timeline: writes, replies, the node's state and other events'
/// details, with keys and values. Users can't select it, and released clients don't request it.
inline constexpr std::uint32_t kTraceReplay = 16;
/// Excludes heartbeats, which are traced only on request.
inline constexpr std::uint32_t kTraceAll = kTracePeers | kTraceBlocks | kTraceDisk;

/// Parses "peers", "blocks", "disk", "heartbeats" and "all", as separate arguments or separated by
/// commas. No arguments mean "all". Returns kUsage for an unknown name.
[[nodiscard]] Result<std::uint32_t> ParseTraceKinds(const std::vector<std::string>& args);

/// Why a node refused a peer's message, with the rule that applies (core/paxos/rules.h).
enum class Refusal : std::uint8_t {
  kNone,
  kPromisedHigher,  ///< R1
  kNotPromised,     ///< R4
  kBehind,          ///< R4
  kDecided,         ///< R5
  kNoVote,          ///< R7
  kReplaced,        ///< R7
  kOtherBallot,     ///< R9
  kLast = kOtherBallot,
};

/// The messages between nodes and the events within a node. The numbers are part of the protocol.
enum class TraceEventType : std::uint8_t {
  kHeartbeat,
  kPrepare,
  kPromise,
  kRefuse,
  kAcceptSync,
  kAccept,
  kAccepted,
  kBehind,
  kFetch,
  kBlocks,
  kProbe,
  kProbeAck,
  kForwardWrite,
  kForwardRead,
  kForwardAnswer,
  kAskMemory,  ///< Asks a peer why it suspects the sender of having lost durable state (R7).
  kTellMemory,
  kAskHead,
  kCosigned,
  kKeptHead,
  kDecided,
  kSynced,
  // Summaries that count the events of a kind that were dropped.
  kMorePeers,
  kMoreBlocks,
  kMoreDisk,
  kMoreHeartbeats,
  // Further messages between nodes.
  kTakeOver,
  kAskAges,  ///< Asks for the ages of leases.
  kTellAges,
  kBase,
  kFetchPart,
  kPart,
  // The events of kTraceReplay (node/observe/trace_details.h).
  kRequest,
  kReply,
  kState,
  kUnchanged,
  kGap,
  kLast = kGap,
};

struct TraceTypeInfo {
  TraceEventType type;
  std::string_view name;
  std::uint32_t kind;
  std::string_view ballot_label;  ///< Names TraceEvent::ballot: "ballot" or "promised".
  std::string_view slot_label;    ///< Names TraceEvent::slot, such as "tip"; empty if unused.
  std::string_view count_label;   ///< The unit of TraceEvent::count, such as "us"; empty if unused.
};
/// Requires: `type` is a valid enumerator.
[[nodiscard]] const TraceTypeInfo& GetTraceTypeInfo(TraceEventType type);

struct TraceEvent {
  Micros time = 0;  ///< The node's wall clock; never decreases between events.
  TraceEventType type = TraceEventType::kHeartbeat;
  NodeId to = 0;  ///< The receiver of a message that this node sent.
  /// The sender of a received message. kDecided: the reporting node, or 0 if decided here.
  NodeId from = 0;
  Ballot ballot = {};
  Ballot accepted = {};
  Slot first = 0;  ///< The start of a range that ends at `slot`, or 0. kSynced: the decided slot.
  Slot slot = 0;
  std::uint64_t count = 0;
  std::uint32_t accepted_by = 0;  ///< kDecided: bit i is set if node i accepted the block.
  Refusal refusal = Refusal::kNone;
  bool link_cut = false;    ///< The message was dropped, because the link is cut.
  std::string detail = {};  ///< A JSON object with further fields for kTraceReplay, or empty.
};
/// Limits TraceEvent::detail and TracePart::start.
inline constexpr std::size_t kMaxTraceDetailBytes = 8192;

/// Returns a line such as "Promise 4.2 <- 3, accepted 3.1, tip 41".
[[nodiscard]] std::string Describe(const TraceEvent& event);
/// Returns a text such as "R1: a higher ballot is promised"; empty for kNone.
[[nodiscard]] std::string_view Describe(Refusal refusal);
/// Returns a name such as "peers".
[[nodiscard]] std::string_view NameOfTraceKind(std::uint32_t kind);

}  // namespace cairn::api
