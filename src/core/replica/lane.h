#pragma once
// Assigns each message to one of the two connections (lanes) to a peer. A 1 MB block takes a tenth
// of a second at 12 MB/s and delays everything behind it. So blocks have their own lane, and the
// messages that maintain leadership (heartbeats, phase 1, votes, probes) use the other. The lanes
// are not ordered relative to each other, which Paxos must tolerate on any network. A leader's
// blocks stay in order among themselves.

#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <variant>

#include "base/common/limits.h"
#include "core/replica/peer_message.h"

namespace cairn::replica {

enum class Lane : std::uint8_t { kQuick, kLarge };

/// Returns the approximate number of bytes that the message adds to a frame.
[[nodiscard]] inline std::size_t ApproximateSize(const Message& message) {
  return std::visit(
      [](const auto& typed) -> std::size_t {
        using Type = std::decay_t<decltype(typed)>;
        std::size_t bytes = 128;
        if constexpr (requires { typed.blocks; }) {
          for (const BlockPtr& block : typed.blocks) {
            bytes += block->encoded.size();
          }
        }
        if constexpr (std::is_same_v<Type, paxos::Heartbeat>) {
          bytes += typed.is_test ? kLargeMessageBytes : 0;
        }
        if constexpr (std::is_same_v<Type, paxos::Accept>) {
          bytes += typed.block->encoded.size();
        }
        if constexpr (std::is_same_v<Type, ForwardWrite>) {
          bytes += typed.request.key.size() + typed.request.value.size();
        }
        if constexpr (std::is_same_v<Type, ForwardAnswer>) {
          bytes += typed.answer.value.size();
        }
        if constexpr (std::is_same_v<Type, paxos::Probe>) {
          bytes += typed.renewed.size() * sizeof(api::LeaseId);
        }
        if constexpr (std::is_same_v<Type, TellAges>) {
          bytes += typed.page.ages.size() * sizeof(LeaseAge);
        }
        if constexpr (std::is_same_v<Type, AskStatement>) {
          bytes += typed.question.from.size() + typed.question.to.size();
        }
        if constexpr (std::is_same_v<Type, Part>) {
          bytes += typed.bytes.size();
        }
        return bytes;
      },
      message);
}

[[nodiscard]] inline Lane LaneOf(const Message& message) {
  const auto* beat = std::get_if<paxos::Heartbeat>(&message);
  const bool is_log_message = (beat != nullptr && beat->behind_blocks) ||
                              std::holds_alternative<paxos::Accept>(message) ||
                              std::holds_alternative<paxos::AcceptSync>(message) ||
                              std::holds_alternative<paxos::Blocks>(message);
  return is_log_message || ApproximateSize(message) > kLargeMessageBytes ? Lane::kLarge
                                                                         : Lane::kQuick;
}

/// Whether the message has enough block data for the network to track it (resend_limiter.h).
[[nodiscard]] inline bool HasLargeBlocks(const Message& message) {
  return (std::holds_alternative<paxos::Accept>(message) ||
          std::holds_alternative<paxos::AcceptSync>(message)) &&
         ApproximateSize(message) > kSmallBlockBytes;
}

/// Whether the replica retransmits the message by itself, so that a full queue may drop it.
[[nodiscard]] inline bool IsRetransmitted(const Message& message) {
  return !std::holds_alternative<ForwardWrite>(message) &&
         !std::holds_alternative<ForwardRead>(message) &&
         !std::holds_alternative<ForwardAnswer>(message);
}

}  // namespace cairn::replica
