#pragma once
// The part of ZMTP 3 (rfc.zeromq.org/spec/23 and 37) that the client port needs: it accepts connections
// from DEALERs and REQs. It has no socket: bytes go in, messages come out. listener.h says why the port
// does not use libzmq.
//
//   body                from a DEALER
//   empty | body        from a REQ: the reply needs the empty frame too
//
// Messages with other frames are discarded, however many frames they have. If the port has an
// admission, the other side must prove a known key first, and all frames are sealed (curve.h).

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

// The flags of a frame, and those of a sealed message, inside of its seal.
inline constexpr std::uint8_t kFrameMore = 1;
inline constexpr std::uint8_t kFrameLong = 2;
inline constexpr std::uint8_t kFrameCommand = 4;
inline constexpr std::uint8_t kSealedMore = 1;
inline constexpr std::uint8_t kSealedCommand = 2;

/// What the bound side sends first. Without an admission: the greeting (mechanism NULL) and READY.
/// With one, only the beginning of the greeting: the other side says first whether it has a key.
[[nodiscard]] std::string ZmtpGreeting(bool has_admission = false);
/// A ping. The other side answers it, and counts it as a sign of life. `curve` seals it; null: the
/// connection is not encrypted.
[[nodiscard]] std::string ZmtpPing(CurveServer* curve = nullptr);
/// The answer to a ping with this context.
[[nodiscard]] std::string ZmtpPong(std::string_view context, CurveServer* curve = nullptr);

/// An outgoing message: one piece of memory that is written once.
class ZmtpFrame {
 public:
  /// Returns memory for the body, for use as an Allocate (wire.h).
  std::uint8_t* Allocate(std::size_t bytes);
  /// Returns the frame as it is sent, after an empty frame if the other side wants one
  /// (`delimited`). `curve` seals both. Requires: Allocate was called; frames are sent in the order
  /// in which they are closed.
  [[nodiscard]] std::string_view Close(bool delimited, CurveServer* curve = nullptr);

 private:
  std::unique_ptr<std::uint8_t[]> memory_;
  std::size_t bytes_ = 0;
};

/// Parses the bytes of one connection, from the first one on.
class ZmtpReader {
 public:
  /// `max_frame_bytes`: the limit for a body. A larger one breaks the connection. `admission`: null
  /// if anybody may connect.
  explicit ZmtpReader(std::size_t max_frame_bytes,
                      std::shared_ptr<const Admission> admission = nullptr)
      : max_frame_bytes_(max_frame_bytes), admission_(std::move(admission)) {}

  enum class Next : std::uint8_t {
    kNothing,  ///< More bytes are needed.
    kMessage,  ///< body() and delimited() describe it until the next call of any function.
    kRefused,  ///< A message had the wrong frames, and was dropped.
    kPing,     ///< Answer it with ZmtpPong(body()).
    kAnswer,   ///< Send answer() at once: the other side's introduction goes on.
    kDenied,   ///< The other side is not admitted: send answer() and close. key() says who it is.
    kBroken,   ///< This is not ZMTP, or a frame is too large. This state is final.
  };
  Next Take();

  /// Returns the memory for the next bytes; never empty. Call Received right after the bytes were
  /// read.
  std::span<char> Room();
  void Received(std::size_t bytes) { end_ += bytes; }
  /// Bytes of memory that the reader will hold after a call of Room.
  [[nodiscard]] std::size_t wanted() const { return wanted(capacity_); }
  /// Bytes that were received and not yet consumed.
  [[nodiscard]] std::size_t held() const { return end_ - begin_; }
  /// Bytes of memory that the reader holds.
  [[nodiscard]] std::size_t capacity() const { return capacity_; }
  /// Frees the memory that is not in use.
  void Release();
  /// Greeting and READY were received.
  [[nodiscard]] bool open() const { return state_ == State::kOpen; }
  [[nodiscard]] const std::string& answer() const { return answer_; }
  /// The key that the other side has proved; nothing if it has none.
  [[nodiscard]] const std::optional<keys::PublicKey>& key() const { return key_; }
  /// Seals what is sent; null if the connection is not encrypted.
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
  struct Head {
    std::size_t size = 0;  // 0: it is incomplete.
    std::uint8_t flags = 0;
    std::uint64_t body = 0;
  };
  [[nodiscard]] std::string_view bytes() const { return {memory_.get() + begin_, end_ - begin_}; }
  [[nodiscard]] Head HeadOf() const;
  [[nodiscard]] bool is_sealed() const { return server_ != nullptr; }
  [[nodiscard]] std::size_t most_bytes() const {
    return max_frame_bytes_ + (is_sealed() ? kSealBytes : 0);
  }
  [[nodiscard]] std::size_t wanted(std::size_t at_least) const;
  void Move(std::size_t capacity);
  Next Break();
  Next TakeGreeting();
  Next Greet(std::string_view mechanism);
  Next TakeHello();
  Next TakeInitiate();
  Next Deny(std::string_view reason);
  Next TakeFrame(std::uint8_t flags);
  Next TakeCommand();
  Next TakePart(bool more);

  std::size_t max_frame_bytes_;
  std::shared_ptr<const Admission> admission_;
  std::unique_ptr<CurveServer> server_;  // null if the connection is not encrypted
  std::optional<keys::PublicKey> key_;
  std::string answer_;
  State state_ = State::kGreeting;
  std::unique_ptr<char[]> memory_;
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::size_t parts_ = 0;  // Of the current message.
  bool first_empty_ = false;
  bool discards_ = false;
  std::string_view body_;
  bool delimited_ = false;
};

}  // namespace cairn::net
