#pragma once
// Frames between clients and nodes: converts plain structs to Protobuf (proto/client.proto) and
// back. A frame has one header and many calls or replies. A node decodes a frame call by call, so
// that it can tell a client why it refuses a call.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "api/call.h"
#include "base/common/status.h"
#include "net/codec/wire.h"

namespace cairn::net {

class Batch;

/// The calls that a client sends in one frame.
class CallBatch {
 public:
  explicit CallBatch(const ClientHeader& header);
  ~CallBatch();
  CallBatch(CallBatch&&) noexcept;
  CallBatch& operator=(CallBatch&&) noexcept;

  /// Whether the call belongs into this frame (kMaxBatch, kBatchBytes), or into the next one. An
  /// empty frame accepts any call.
  [[nodiscard]] bool Fits(const api::CallBody& body) const;
  /// Usage, and the call is not added, if the frame would be larger than kMaxCallFrameBytes.
  Status Add(std::uint64_t id, const api::CallBody& body);
  /// Writes the frame and clears the batch. Other, and nothing has changed, if there is no memory.
  Status Write(const Allocate& allocate);
  /// The number of calls in the frame.
  [[nodiscard]] std::size_t size() const;

 private:
  std::unique_ptr<Batch> batch_;
};

/// The replies that a node sends in one frame. As CallBatch, within kMaxReplyFrameBytes.
class ReplyBatch {
 public:
  explicit ReplyBatch(const ClientHeader& header);
  ~ReplyBatch();
  ReplyBatch(ReplyBatch&&) noexcept;
  ReplyBatch& operator=(ReplyBatch&&) noexcept;

  [[nodiscard]] bool Fits(const api::ReplyBody& body) const;
  Status Add(std::uint64_t id, const api::ReplyBody& body);
  Status Write(const Allocate& allocate);
  /// Add and Write in one step, which saves a copy of the value.
  Status WriteWith(std::uint64_t id, const api::Answer& answer, const Allocate& allocate);
  [[nodiscard]] std::size_t size() const;

 private:
  std::unique_ptr<Batch> batch_;
};

/// A received call. The id is valid even if the body is refused, so that the node can reply.
struct ReceivedCall {
  std::uint64_t id = 0;
  Result<api::CallBody> body;  ///< Usage, with the reason, if the call is invalid.
};

/// Decodes frames of calls one after the other, and reuses its memory.
class CallDecoder {
 public:
  CallDecoder();
  ~CallDecoder();
  CallDecoder(const CallDecoder&) = delete;
  CallDecoder& operator=(const CallDecoder&) = delete;

  /// Parses a frame and returns its header. The caller must check whether to trust it. Usage if the
  /// bytes are not a valid frame. A frame of an unknown version may fail, or yield a header with
  /// that version.
  Result<ClientHeader> Open(std::string_view frame);
  /// Calls of the frame that Next has not returned yet.
  [[nodiscard]] std::size_t left() const;
  /// Returns the next call, with every field checked. Requires: left() > 0.
  ReceivedCall Next();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

/// Decodes frames of replies one after the other, and reuses its memory.
class ReplyDecoder {
 public:
  ReplyDecoder();
  ~ReplyDecoder();
  ReplyDecoder(const ReplyDecoder&) = delete;
  ReplyDecoder& operator=(const ReplyDecoder&) = delete;

  /// Parses a frame. Usage, and Next has no replies, if the bytes are not a valid frame or the
  /// frame has another version.
  Status Open(std::string_view frame);
  /// Replies of the frame that Next has not returned yet.
  [[nodiscard]] std::size_t left() const;
  /// Returns the next reply, with every field checked and every block verified. Usage, with the
  /// reason, if the reply is invalid; the other replies are not affected. Requires: left() > 0.
  Result<api::ClientReply> Next();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace cairn::net
