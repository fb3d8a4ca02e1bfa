#pragma once
// The events of a node, for people who watch it (`trace`): plain data that nodes keep and send, and
// the sentences that people read. The terms are those of core/paxos/rules.h.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/ballot.h"
#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::api {

/// Kinds of events, a bit each.
inline constexpr std::uint32_t kTracePeers = 1;   ///< Who leads, and what nodes ask of each other.
inline constexpr std::uint32_t kTraceBlocks = 2;  ///< Blocks: proposed, accepted, decided, fetched.
inline constexpr std::uint32_t kTraceDisk = 4;    ///< What became durable.
inline constexpr std::uint32_t kTraceHeartbeats = 8;
/// What the page's timeline needs besides: writes, replies, the node's state, and the `detail` of other
/// events. It contains keys and values. People can't select it, and released clients don't ask for it.
inline constexpr std::uint32_t kTraceReplay = 16;
/// Heartbeats are traced only if they are named.
inline constexpr std::uint32_t kTraceAll = kTracePeers | kTraceBlocks | kTraceDisk;

/// Parses "peers", "blocks", "disk", "heartbeats" and "all", as separate words or separated by
/// commas. No words mean all. Usage if there is an unknown word.
[[nodiscard]] Result<std::uint32_t> ParseTraceKinds(const std::vector<std::string>& words);

/// Why a node refused what a message asked for, with the rule (core/paxos/rules.h).
enum class Refusal : std::uint8_t {
  kNone,
  kPromisedMore,  ///< R1
  kNotPromised,   ///< R4
  kBehind,        ///< R4
  kDecided,       ///< R5
  kNoVote,        ///< R7
  kReplaced,      ///< R7
  kOtherBallot,   ///< R9
  kLast = kOtherBallot,
};

/// The messages between nodes, by name, and the events within a node.
enum class TraceVerb : std::uint8_t {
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
  kAskMemory,
  kTellMemory,
  kAskHead,
  kCosigned,
  kKeptHead,
  kDecided,
  kSynced,
  // How many more events of a kind came than are kept.
  kMorePeers,
  kMoreBlocks,
  kMoreDisk,
  kMoreHeartbeats,
  // Further messages between nodes. The numbers of the verbs are part of the protocol.
  kTakeOver,
  kAskAges,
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

struct TraceRow {
  TraceVerb verb;
  std::string_view name;
  std::uint32_t kind;
  std::string_view ballot;  ///< What `ballot` is: "ballot", "promised".
  std::string_view slot;    ///< What `slot` is: "slot", "tip", "size"; empty: nothing.
  std::string_view count;   ///< What is counted: "requests", "blocks", "us"; empty: nothing.
};
/// Requires: the verb is one of the list.
[[nodiscard]] const TraceRow& RowOf(TraceVerb verb);

struct TraceEvent {
  Micros time = 0;  ///< Time of day, by the node's clock; never goes back between events.
  TraceVerb verb = TraceVerb::kHeartbeat;
  NodeId to = 0;    ///< The receiver of a message that this node sent.
  NodeId from = 0;  ///< The sender of one that came; kDecided: who said so, 0 if counted here.
  Ballot ballot = {};
  Ballot accepted = {};
  Slot first = 0;  ///< Begins a range that ends at `slot`, or is 0. kSynced: the decided slot.
  Slot slot = 0;
  std::uint64_t count = 0;
  std::uint32_t by = 0;  ///< Bit i: node i has accepted what is decided.
  Refusal refusal = Refusal::kNone;
  bool cut = false;         ///< It was not sent: the link is cut.
  std::string detail = {};  ///< A JSON object with further fields for kTraceReplay, or empty.
};
/// Bytes of TraceEvent::detail, and of TracePart::start.
inline constexpr std::size_t kMaxTraceDetailBytes = 8192;

/// "Promise 4.2 <- 3, accepted 3.1, tip 41".
[[nodiscard]] std::string Describe(const TraceEvent& event);
/// "R1: a higher ballot is promised"; empty for kNone.
[[nodiscard]] std::string_view Describe(Refusal refusal);
/// "peers".
[[nodiscard]] std::string_view NameOfTraceKind(std::uint32_t kind);

}  // namespace cairn::api
