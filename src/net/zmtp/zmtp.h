#pragma once
// The subset of ZMTP 3 (rfc.zeromq.org/spec/23 and 37) that the client port needs to serve DEALER
// and REQ sockets. It parses and encodes bytes, and does no I/O. listener.h explains why the port
// does not use libzmq. A message has one of two layouts:
//
//   body                from a DEALER
//   empty | body        from a REQ ("delimited"): the reply needs the empty frame too
//
// Any other message is discarded, however many frames it has. If the port has an Admission, the
// client must first prove a known key, and all frames are encrypted (net/wire/curve.h).

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "net/wire/admission.h"
#include "net/wire/curve.h"

namespace cairn::net {

// The flags in a frame's header, and the flags inside an encrypted message.
inline constexpr std::uint8_t kFrameMore = 1;
inline constexpr std::uint8_t kFrameLong = 2;
inline constexpr std::uint8_t kFrameCommand = 4;
inline constexpr std::uint8_t kSealedMore = 1;
inline constexpr std::uint8_t kSealedCommand = 2;

/// Returns the first bytes that the server sends: the greeting (mechanism NULL) and READY. With an
/// admission, returns only the start of the greeting, because the client chooses the mechanism.
[[nodiscard]] std::string ZmtpGreeting(bool has_admission = false);
/// Returns a PING, which the client answers and counts as proof of liveness. `curve` encrypts the
/// command; it is null on an unencrypted connection.
[[nodiscard]] std::string ZmtpPing(CurveServer* curve = nullptr);
/// Returns the PONG for a PING with this context.
[[nodiscard]] std::string ZmtpPong(std::string_view context, CurveServer* curve = nullptr);

/// An outgoing message in a single buffer, which is framed and encrypted in place.
class ZmtpFrame {
 public:
  /// Returns memory for the body, for use as an Allocate (net/codec/wire.h).
  std::uint8_t* Allocate(std::size_t bytes);
  /// Returns the bytes to send, with a leading empty frame if `delimited`, encrypted by `curve` if
  /// that is not null. Requires: Allocate was called, and frames are sent in the order in which
  /// they are finished.
  [[nodiscard]] std::string_view Finish(bool delimited, CurveServer* curve = nullptr);

 private:
  std::unique_ptr<std::uint8_t[]> memory_;
  std::size_t bytes_ = 0;
};

/// Buffers and parses the input of one connection, starting with its greeting.
class ZmtpReader {
 public:
  /// A body above `max_frame_bytes` breaks the connection. A null `admission` admits everybody.
  explicit ZmtpReader(std::size_t max_frame_bytes,
                      std::shared_ptr<const Admission> admission = nullptr)
      : max_frame_bytes_(max_frame_bytes), admission_(std::move(admission)) {}

  enum class ParseResult : std::uint8_t {
    kIncomplete,      ///< More bytes are needed.
    kMessage,         ///< body() and delimited() describe it until the next call of any function.
    kMalformed,       ///< A message had the wrong frames, and was dropped.
    kPing,            ///< Answer it with ZmtpPong(body()).
    kHandshakeReply,  ///< Send handshake_reply() at once.
    kDenied,          ///< Not admitted: send handshake_reply() and close. See key().
    kBroken,          ///< This is not ZMTP, or a frame is too large. This state is final.
  };
  ParseResult Parse();

  /// Returns non-empty space for the next bytes. Call OnReceived right after reading into it.
  std::span<char> PrepareBuffer();
  void OnReceived(std::size_t bytes) { end_ += bytes; }
  /// Returns the capacity that the buffer will have after PrepareBuffer.
  [[nodiscard]] std::size_t required_capacity() const { return required_capacity(capacity_); }
  /// Returns the number of bytes that were received and not yet consumed.
  [[nodiscard]] std::size_t buffered() const { return end_ - begin_; }
  [[nodiscard]] std::size_t capacity() const { return capacity_; }
  /// Frees the buffer if it is empty, and shrinks it if it is far too large.
  void Release();
  /// Returns whether the handshake is complete.
  [[nodiscard]] bool open() const { return state_ == State::kOpen; }
  [[nodiscard]] const std::string& handshake_reply() const { return handshake_reply_; }
  /// Returns the key that the client has proved, or nullopt if it has none.
  [[nodiscard]] const std::optional<keys::PublicKey>& key() const { return key_; }
  /// Returns the cipher for outgoing frames, or null if the connection is not encrypted.
  [[nodiscard]] CurveServer* curve() { return server_.get(); }

  [[nodiscard]] std::string_view body() const { return body_; }
  [[nodiscard]] bool delimited() const { return delimited_; }

 private:
  enum class State : std::uint8_t {
    kGreeting,
    kHello,     // the server waits for HELLO
    kInitiate,  // the server waits for INITIATE
    kReady,     // the server waits for READY, and nothing is encrypted
    kOpen,
    kBroken
  };
  struct FrameHeader {
    std::size_t size = 0;  // 0 if the header is incomplete
    std::uint8_t flags = 0;
    std::uint64_t body = 0;
  };
  [[nodiscard]] std::string_view bytes() const { return {memory_.get() + begin_, end_ - begin_}; }
  [[nodiscard]] FrameHeader PeekHeader() const;
  [[nodiscard]] bool is_sealed() const { return server_ != nullptr; }
  [[nodiscard]] std::size_t max_body_bytes() const {
    return max_frame_bytes_ + (is_sealed() ? kSealBytes : 0);
  }
  [[nodiscard]] std::size_t required_capacity(std::size_t at_least) const;
  void Reallocate(std::size_t capacity);
  ParseResult Fail();
  ParseResult ParseGreeting();
  ParseResult SelectMechanism(std::string_view mechanism);
  ParseResult HandleHello();
  ParseResult HandleInitiate();
  ParseResult Deny(std::string_view reason);
  ParseResult HandleFrame(std::uint8_t flags);
  ParseResult HandleCommand();
  ParseResult HandlePart(bool more);

  std::size_t max_frame_bytes_;
  std::shared_ptr<const Admission> admission_;
  std::unique_ptr<CurveServer> server_;  // null if the connection is not encrypted
  std::optional<keys::PublicKey> key_;
  std::string handshake_reply_;
  State state_ = State::kGreeting;
  std::unique_ptr<char[]> memory_;
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::size_t parts_ = 0;  // of the current message
  bool first_empty_ = false;
  bool discards_ = false;
  std::string_view body_;
  bool delimited_ = false;
};

}  // namespace cairn::net
