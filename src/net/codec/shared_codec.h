#pragma once
// Shared by the codecs of both protocols: bounded parsing, the check of every field, and the
// messages of proto/shared.proto. Only codec files include this header, because it includes
// Protobuf.
//
// Parsing trusts nothing. The socket bounds a frame's size, and a recursion limit bounds the
// nesting. PlausibleShape bounds the number of messages and of their elements before any of them is
// allocated. Every field is checked afterwards, because a missing field reads as zero and an enum
// may hold any number.

#include <google/protobuf/arena.h>
#include <google/protobuf/message_lite.h>
#include <google/protobuf/stubs/common.h>

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/answer.h"
#include "api/manage.h"
#include "base/common/ballot.h"
#include "base/common/block.h"
#include "base/common/status.h"
#include "net/codec/wire.h"
#include "proto/shared.pb.h"

namespace cairn::net {

/// Remembers the first error in a message.
class FieldCheck {
 public:
  /// `wrong` is the error text; "it" stands for the message.
  void Require(bool condition, const char* wrong) {
    if (!condition && wrong_.empty()) {
      wrong_ = wrong;
    }
  }
  void Fail(std::string wrong) {
    if (wrong_.empty()) {
      wrong_ = std::move(wrong);
    }
  }
  [[nodiscard]] bool ok() const { return wrong_.empty(); }
  /// Usage with the first error, or Ok.
  [[nodiscard]] Status status() const { return ok() ? Status::Ok() : Status::Usage(wrong_); }

 private:
  std::string wrong_;
};

/// False if the frame holds more messages than kMaxBatch, or if a message has more elements than
/// its size can honestly need: two bytes on the wire may take forty in memory. In all envelopes the
/// fields from number 16 on are messages, and in messages they are bodies.
[[nodiscard]] bool PlausibleShape(std::string_view bytes);
/// Parses into an empty message. False if the bytes are not such a message, or nested too deeply.
[[nodiscard]] bool ParseBounded(std::string_view bytes, google::protobuf::MessageLite& message);
/// Writes the message into the memory that `allocate` returns. Usage if it is larger than `limit`.
Status WriteTo(const google::protobuf::MessageLite& message, std::size_t limit,
               const Allocate& allocate);

/// Holds the messages of one frame until the next frame. It needs few allocations if they fit into
/// its first block.
class FrameArena {
 public:
  FrameArena();
  /// Drops the last frame and returns an empty envelope for the next.
  template <typename Envelope>
  Envelope* New() {
    arena_.Reset();
#if GOOGLE_PROTOBUF_VERSION >= 5027000
    return google::protobuf::Arena::Create<Envelope>(&arena_);
#else  // In Protobuf 3.21, Create would put the fields on the heap.
    return google::protobuf::Arena::CreateMessage<Envelope>(&arena_);
#endif
  }
  /// Drops the last frame and parses the next one; null if the bytes are not a valid frame.
  template <typename Envelope>
  Envelope* Parse(std::string_view bytes) {
    auto* envelope = New<Envelope>();
    return PlausibleShape(bytes) && ParseBounded(bytes, *envelope) ? envelope : nullptr;
  }

 private:
  std::unique_ptr<char[]> first_block_;
  google::protobuf::Arena arena_;
};

/// Puts blocks into messages without a copy. The destructor takes them out again, so it must run
/// before the messages are destroyed. The blocks are only read, though Protobuf wants them mutable.
class BlockLoan {
 public:
  using Field = google::protobuf::RepeatedPtrField<std::string>;

  BlockLoan() = default;
  ~BlockLoan();
  BlockLoan(const BlockLoan&) = delete;
  BlockLoan& operator=(const BlockLoan&) = delete;

  /// Requires: `field` is empty.
  void Lend(std::span<const BlockPtr> blocks, Field* field);

 private:
  std::vector<Field*> fields_;
};

/// Builds the bytes of a frame: its header, and messages that are added one by one. It keeps its
/// memory from frame to frame, unless that is much.
class Batch {
 public:
  /// Builds frames that begin with `header`, an envelope without messages, and have at most `limit`
  /// bytes.
  Batch(const google::protobuf::MessageLite& header, std::size_t limit);

  /// Whether a message of about this size belongs into this frame, or into the next one. An empty
  /// frame accepts any message.
  [[nodiscard]] bool Fits(std::size_t bytes) const;
  /// Usage, and the message is not added, if the frame would be larger than the limit.
  Status Add(const google::protobuf::MessageLite& message);
  /// Writes the frame into the memory that `allocate` returns, and clears the batch. Other, and
  /// nothing has changed, if there is no memory. `last`: one more message, which goes there without a
  /// copy in the batch; Usage as for Add.
  Status Write(const Allocate& allocate, const google::protobuf::MessageLite* last = nullptr);
  /// The number of messages in the frame.
  [[nodiscard]] std::size_t size() const { return messages_; }

 private:
  void Reset();

  std::string header_;
  std::size_t limit_;
  std::string bytes_;
  std::size_t messages_ = 0;
};

/// The approximate size of a message in bytes: its variable parts, and some bytes for the rest.
/// Requires: a message of a single block has its block.
template <typename Verb>
[[nodiscard]] std::size_t LoadOf(const Verb& verb) {
  constexpr std::size_t kSmall = 64;
  constexpr std::size_t kReport = 4096;
  if constexpr (requires { verb.blocks; }) {
    std::size_t bytes = kSmall;
    for (const BlockPtr& block : verb.blocks) {
      bytes += block->encoded.size();
    }
    return bytes;
  } else if constexpr (requires { verb.block; }) {
    return kSmall + verb.block->encoded.size();
  } else if constexpr (requires { verb.request; }) {
    return kSmall + verb.request.key.size() + verb.request.value.size();
  } else if constexpr (requires { verb.answer; }) {
    return LoadOf(verb.answer);
  } else if constexpr (requires { verb.items; }) {
    return kSmall + verb.items.size();
  } else if constexpr (requires { verb.bytes.size(); }) {
    return kSmall + verb.bytes.size();
  } else if constexpr (requires { verb.text; }) {
    return kSmall + verb.text.size();
  } else if constexpr (requires { verb.key; }) {
    return kSmall + verb.key.size();
  } else if constexpr (requires { verb.value; }) {
    return kSmall + verb.message.size() + verb.value.size();
  } else if constexpr (requires { verb.entries.size(); }) {
    std::size_t bytes = kSmall;
    for (const auto& entry : verb.entries) {
      bytes += kSmall + entry.key.size() + entry.value.size();
    }
    return bytes;
  } else if constexpr (requires { verb.notes; } || requires { verb.events; }) {
    return kReport;
  } else {
    return kSmall;
  }
}

void Fill(const Ballot& from, wire::Ballot* to);
void Fill(const Request& from, wire::Request* to);
void Fill(const api::Answer& from, wire::Answer* to);
void Fill(const RetentionPolicy& from, wire::RetentionPolicy* to);
void Fill(const MemberAddress& from, wire::MemberAddress* to);
void Fill(const api::ManageCall& from, wire::ManageCall* to);
[[nodiscard]] std::string ToBytes(const Hash& hash);
/// Empty if there is no author.
[[nodiscard]] std::string ToBytes(const Author& author);

[[nodiscard]] Slot CheckedSlot(std::uint64_t slot, FieldCheck& check);
/// 0 .. kMaxNodes.
[[nodiscard]] NodeId CheckedNode(std::uint32_t node, FieldCheck& check);
/// 1 .. kMaxNodes.
[[nodiscard]] NodeId CheckedNodeNotNone(std::uint32_t node, FieldCheck& check);
[[nodiscard]] Hash CheckedHash(const std::string& bytes, FieldCheck& check);
/// Nothing if `bytes` is empty.
[[nodiscard]] std::optional<Hash> CheckedHashOrNone(const std::string& bytes, FieldCheck& check);
/// None if `bytes` is empty.
[[nodiscard]] Author CheckedAuthor(const std::string& bytes, FieldCheck& check);
/// Moves the bytes out of the message if they are short enough.
[[nodiscard]] std::string CheckedKey(std::string* key, FieldCheck& check);
/// The bound of a range: a key, or the first possible key after one.
[[nodiscard]] std::string CheckedBound(std::string* bound, FieldCheck& check);
[[nodiscard]] std::string CheckedText(std::string* text, FieldCheck& check);
[[nodiscard]] Ballot CheckedBallot(const wire::Ballot& from, FieldCheck& check);
/// As CheckedBallot, but "none" is refused.
[[nodiscard]] Ballot CheckedBallotNotNone(const wire::Ballot& from, FieldCheck& check);
/// A put or delete of a client; other requests are never sent alone. Moves key and value out.
[[nodiscard]] Request CheckedRequest(wire::Request* from, FieldCheck& check);
/// Moves message and value out.
[[nodiscard]] api::Answer CheckedAnswer(wire::Answer* from, FieldCheck& check);
[[nodiscard]] MemberAddress CheckedAddress(const wire::MemberAddress& from, FieldCheck& check);
[[nodiscard]] api::ManageCall CheckedManage(const wire::ManageCall& from, FieldCheck& check);
[[nodiscard]] RetentionPolicy CheckedPolicy(const wire::RetentionPolicy& from, FieldCheck& check);
/// Moves the only block out of the field, and verifies it. Null if it is refused.
[[nodiscard]] BlockPtr CheckedOneBlock(BlockLoan::Field* field, FieldCheck& check);
/// Decodes and verifies blocks, each of which must follow the one before. Empty if one is refused.
/// `masked`: some of their requests may be hidden (chain::Mask).
[[nodiscard]] std::vector<BlockPtr> CheckedBlocks(const BlockLoan::Field& field, FieldCheck& check,
                                                  bool masked = false);

}  // namespace cairn::net
