#pragma once
// Frames between nodes: converts plain structs to Protobuf (proto/peer.proto) and back. A frame has
// one header and many messages. Decoding has several steps. So the blocks of a frame that SenderOf
// refuses are never verified, and only one decoded message at a time takes memory in addition to
// the frame.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <variant>

#include "base/common/status.h"
#include "core/replica/peer_message.h"
#include "net/codec/wire.h"

namespace cairn::net {

/// Tells the other end of a link about failLink and fixLink. A cut link still carries this message.
struct LinkFault {
  bool cut = false;
  bool reminder = false;  ///< Not a new command (links.h).
};

/// Tells a node why its frames are ignored, so that its own log can say so.
struct Unheeded {
  Incarnation replaced = 0;  ///< Its incarnation, replaced by the chain; 0: headers don't fit.
  Slot removed_at = 0;  ///< The slot at which the chain has removed it; 0: that is not the reason.
};

/// Flow control (credit.h): asks for an Echo as soon as all earlier frames of the connection are taken.
struct AskEcho {
  std::uint64_t offset = 0;
};
struct Echo {
  std::uint64_t offset = 0;  ///< Of the AskEcho; 0: only a sign of life.
};

using PeerBody = std::variant<replica::Message, LinkFault, Unheeded, AskEcho, Echo>;

/// Encodes frames one after the other, and reuses its memory.
class PeerEncoder {
 public:
  PeerEncoder();
  ~PeerEncoder();
  PeerEncoder(const PeerEncoder&) = delete;
  PeerEncoder& operator=(const PeerEncoder&) = delete;

  /// Writes a frame with the first of the messages: as many as belong into one frame (kMaxBatch,
  /// kBatchBytes), but at least one. Returns their number. Usage if the first message is larger
  /// than kMaxPeerFrameBytes. Requires: there is at least one message, and `ids` is empty or has an
  /// id for each.
  Result<std::size_t> Encode(const PeerHeader& header,
                             std::span<const replica::Message* const> messages,
                             const Allocate& allocate, std::span<const std::uint64_t> ids = {});
  Status Encode(const PeerHeader& header, const LinkFault& fault, const Allocate& allocate);
  Status Encode(const PeerHeader& header, const Unheeded& why, const Allocate& allocate);
  Status Encode(const PeerHeader& header, const AskEcho& ask, const Allocate& allocate);
  Status Encode(const PeerHeader& header, const Echo& echo, const Allocate& allocate);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

/// Decodes frames one after the other, and reuses its memory.
class PeerDecoder {
 public:
  PeerDecoder();
  ~PeerDecoder();
  PeerDecoder(const PeerDecoder&) = delete;
  PeerDecoder& operator=(const PeerDecoder&) = delete;

  /// Parses a frame and returns its header. The caller must check whether to trust it. Usage if the
  /// bytes are not a valid frame. A frame of an unknown version may fail, or yield a header with
  /// that version; then Next has no messages.
  Result<PeerHeader> Open(std::string_view frame);
  /// Messages of the frame that Next has not returned yet.
  [[nodiscard]] std::size_t left() const;
  /// Returns the next message, with every field checked and every block verified. Usage, with the
  /// reason, if the message is invalid; the other messages are not affected. Requires: left() > 0.
  Result<PeerBody> Next();
  /// Returns the id of the message that Next has returned last, or 0 if it has none.
  [[nodiscard]] std::uint64_t last_id() const;
  /// Drops the remaining messages of the frame.
  void Skip();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn::net
