#include "net/zmtp/zmtp.h"

#include <algorithm>
#include <cstring>

#include "base/common/check.h"

namespace cairn::net {
namespace {

constexpr std::size_t kShortHeaderBytes = 2;
constexpr std::size_t kLongHeaderBytes = 9;
constexpr std::size_t kMaxShortFrameBytes = 255;
// Enough for READY with a routing id, which is ignored.
constexpr std::uint64_t kMaxCommandBytes = 1024;
// Space before a body for an encrypted empty frame, and for the body's own header and seal.
constexpr std::size_t kHeadroom = kShortHeaderBytes + kSealBytes + kLongHeaderBytes + kSealBytes;
// Bytes that are read at once, unless a frame is known to be larger.
constexpr std::size_t kReadBytes = std::size_t{16} * 1024;
constexpr std::size_t kMaxKeptCapacity = 4 * kReadBytes;

/// Writes the header for a body of `bytes` bytes just before `body`, and returns its start.
std::uint8_t* PrependFrameHeader(std::uint8_t* body, std::size_t bytes) {
  if (bytes <= kMaxShortFrameBytes) {
    *--body = static_cast<std::uint8_t>(bytes);
    *--body = 0;
    return body;
  }
  for (std::uint64_t rest = bytes, i = 0; i < 8; ++i, rest >>= 8) {
    *--body = static_cast<std::uint8_t>(rest);
  }
  *--body = kFrameLong;
  return body;
}

std::uint64_t DecodeFrameLength(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char c : bytes) {
    number = number << 8 | static_cast<std::uint8_t>(c);
  }
  return number;
}

constexpr std::size_t kGreetingBytes = 64;
constexpr std::size_t kVersionOffset = 10;
constexpr std::size_t kMechanismOffset = 12;
constexpr std::size_t kMechanismBytes = 20;
constexpr std::size_t kAsServerOffset = 32;
// With an admission, the rest of the greeting follows once the client has named its mechanism.
constexpr std::size_t kOpeningBytes = kVersionOffset + 1;
constexpr std::size_t kMaxPingContext = 16;
// RFC 27's status codes for a refusal: the key is unknown, or the HELLO can't be decrypted.
constexpr std::string_view kUnknownKey = "400";
constexpr std::string_view kWrongServerKey = "500";
constexpr std::string_view kRouterMetadata("\x0bSocket-Type\0\0\0\6ROUTER", 22);

std::string CommandFrame(std::string_view body) {
  std::string header;
  if (body.size() < 256) {
    header = {static_cast<char>(kFrameCommand), static_cast<char>(body.size())};
  } else {
    header = std::string(9, '\0');
    header[0] = static_cast<char>(kFrameCommand | kFrameLong);
    header[7] = static_cast<char>(body.size() >> 8);
    header[8] = static_cast<char>(body.size());
  }
  return header.append(body);
}

std::string EncodeZmtpCommand(std::string_view name, std::string_view data,
                              CurveServer* curve = nullptr) {
  std::string body(1, static_cast<char>(name.size()));
  body.append(name).append(data);
  if (curve == nullptr) {
    return CommandFrame(body);
  }
  std::string sealed(kSealBytes, '\0');
  sealed.back() = kSealedCommand;
  sealed += body;
  curve->Seal(reinterpret_cast<std::uint8_t*>(sealed.data()), body.size());
  std::string frame = CommandFrame(sealed);
  frame[0] = 0;  // An encrypted command is framed like any message.
  return frame;
}

std::string Greeting(std::string_view mechanism, bool as_server) {
  std::string bytes(kGreetingBytes, '\0');
  bytes[0] = '\xff';
  bytes[8] = '\x01';
  bytes[9] = '\x7f';
  bytes[kVersionOffset] = '\x03';
  bytes[kVersionOffset + 1] = '\x01';
  bytes[kAsServerOffset] = as_server ? '\1' : '\0';
  return bytes.replace(kMechanismOffset, mechanism.size(), mechanism);
}

std::string_view ZmtpCommandData(std::string_view command, std::string_view name) {
  const bool matches = command.size() > name.size() &&
                       static_cast<std::uint8_t>(command.front()) == name.size() &&
                       command.substr(1, name.size()) == name;
  return matches ? command.substr(1 + name.size()) : std::string_view();
}

}  // namespace

std::uint8_t* ZmtpFrame::Allocate(std::size_t bytes) {
  memory_ = std::make_unique_for_overwrite<std::uint8_t[]>(kHeadroom + bytes);
  bytes_ = bytes;
  return memory_.get() + kHeadroom;
}

std::string_view ZmtpFrame::Finish(bool delimited, CurveServer* curve) {
  CAIRN_CHECK(memory_ != nullptr, "a frame has a body");
  std::uint8_t* const body = memory_.get() + kHeadroom;
  const std::size_t seal = curve == nullptr ? 0 : kSealBytes;
  std::uint8_t* at = PrependFrameHeader(body - seal, bytes_ + seal);
  if (delimited && curve == nullptr) {
    *--at = 0;
    *--at = kFrameMore;
  } else if (delimited) {
    *(at - 1) = kSealedMore;
    curve->Seal(at - kSealBytes, 0);
    at = PrependFrameHeader(at - kSealBytes, kSealBytes);
  }
  if (curve != nullptr) {
    *(body - 1) = 0;
    curve->Seal(body - kSealBytes, bytes_);
  }
  return {reinterpret_cast<const char*>(at), static_cast<std::size_t>(body + bytes_ - at)};
}

ZmtpReader::FrameHeader ZmtpReader::PeekHeader() const {
  const std::string_view in = bytes();
  if (in.size() < kShortHeaderBytes) {
    return {};
  }
  const auto flags = static_cast<std::uint8_t>(in[0]);
  if ((flags & kFrameLong) == 0) {
    return {kShortHeaderBytes, flags, static_cast<std::uint8_t>(in[1])};
  }
  return in.size() < kLongHeaderBytes
             ? FrameHeader{}
             : FrameHeader{kLongHeaderBytes, flags, DecodeFrameLength(in.substr(1, 8))};
}

std::size_t ZmtpReader::required_capacity(std::size_t at_least) const {
  // A client gets little memory until its handshake is complete.
  std::size_t bytes = buffered() + (state_ == State::kOpen ? kReadBytes : 2 * kMaxCommandBytes);
  if (state_ == State::kOpen) {
    if (const FrameHeader header = PeekHeader();
        header.size > 0 && header.body <= max_body_bytes()) {
      bytes = std::max(bytes, header.size + static_cast<std::size_t>(header.body));
    }
  }
  return std::max(at_least, bytes);
}

std::span<char> ZmtpReader::PrepareBuffer() {
  const std::size_t required = required_capacity();
  if (required > capacity_) {
    Reallocate(required);
  } else if (begin_ > 0) {
    std::memmove(memory_.get(), memory_.get() + begin_, buffered());
    end_ -= begin_;
    begin_ = 0;
  }
  return {memory_.get() + end_, capacity_ - end_};
}

void ZmtpReader::Release() {
  if (buffered() == 0) {
    memory_.reset();
    capacity_ = begin_ = end_ = 0;
  } else if (capacity_ > kMaxKeptCapacity && required_capacity(0) < capacity_ / 2) {
    Reallocate(required_capacity(0));  // frees the memory that a large frame needed
  }
}

void ZmtpReader::Reallocate(std::size_t capacity) {
  auto memory = std::make_unique_for_overwrite<char[]>(capacity);
  std::copy_n(memory_.get() + begin_, buffered(), memory.get());
  memory_ = std::move(memory);
  capacity_ = capacity;
  end_ -= begin_;
  begin_ = 0;
}

ZmtpReader::ParseResult ZmtpReader::Fail() {
  state_ = State::kBroken;
  return ParseResult::kBroken;
}

ZmtpReader::ParseResult ZmtpReader::Parse() {
  if (state_ == State::kBroken) {
    return ParseResult::kBroken;
  }
  if (state_ == State::kGreeting) {
    if (const ParseResult result = ParseGreeting();
        state_ == State::kGreeting || result != ParseResult::kIncomplete) {
      return result;
    }
  }
  while (true) {
    const FrameHeader header = PeekHeader();
    if (header.size == 0) {
      return ParseResult::kIncomplete;
    }
    const bool command = (header.flags & kFrameCommand) != 0;
    const std::uint64_t limit = command ? kMaxCommandBytes : max_body_bytes();
    if ((header.flags & ~(kFrameMore | kFrameLong | kFrameCommand)) != 0 || header.body > limit ||
        (command && (header.flags & kFrameMore) != 0) || (state_ != State::kOpen && !command)) {
      return Fail();
    }
    if (bytes().size() - header.size < header.body) {
      return ParseResult::kIncomplete;
    }
    body_ = bytes().substr(header.size, static_cast<std::size_t>(header.body));
    begin_ += header.size + body_.size();
    if (const ParseResult result = HandleFrame(header.flags); result != ParseResult::kIncomplete) {
      return result;
    }
  }
}

ZmtpReader::ParseResult ZmtpReader::HandleFrame(std::uint8_t flags) {
  switch (state_) {
    case State::kHello:
      return HandleHello();
    case State::kInitiate:
      return HandleInitiate();
    default:
      break;
  }
  CurveServer* const box = curve();
  if (box == nullptr) {
    return (flags & kFrameCommand) != 0 ? HandleCommand() : HandlePart((flags & kFrameMore) != 0);
  }
  // Decrypts in place: `body_` points into this reader's own buffer.
  const std::string_view opened =
      box->Open(memory_.get() + (body_.data() - memory_.get()), body_.size());
  if (opened.empty() || (flags & (kFrameCommand | kFrameMore)) != 0) {
    return Fail();
  }
  const auto sealed = static_cast<std::uint8_t>(opened.front());
  body_ = opened.substr(1);
  return (sealed & kSealedCommand) != 0 ? HandleCommand() : HandlePart((sealed & kSealedMore) != 0);
}

ZmtpReader::ParseResult ZmtpReader::HandlePart(bool more) {
  const std::size_t part = parts_++;
  if (part == 0) {
    first_empty_ = body_.empty();
    discards_ = more && !first_empty_;
  } else {
    discards_ = discards_ || part > 1 || (part == 1 && more);
  }
  if (more) {
    return ParseResult::kIncomplete;
  }
  parts_ = 0;
  delimited_ = part == 1;
  return discards_ ? ParseResult::kMalformed : ParseResult::kMessage;
}

std::string ZmtpGreeting(bool has_admission) {
  return has_admission ? Greeting("", false).substr(0, kOpeningBytes)
                       : Greeting("NULL", false) + EncodeZmtpCommand("READY", kRouterMetadata);
}

std::string ZmtpPing(CurveServer* curve) {
  return EncodeZmtpCommand("PING", std::string_view("\0\0", 2), curve);
}

std::string ZmtpPong(std::string_view context, CurveServer* curve) {
  return EncodeZmtpCommand("PONG", context, curve);
}

ZmtpReader::ParseResult ZmtpReader::ParseGreeting() {
  const std::string_view in = bytes();
  // Bytes 1 to 8 hold a length that only versions before 3 use.
  if ((!in.empty() && in[0] != '\xff') || (in.size() > 9 && (in[9] & 1) == 0) ||
      (in.size() > kVersionOffset && static_cast<std::uint8_t>(in[kVersionOffset]) < 3)) {
    return Fail();
  }
  if (in.size() < kGreetingBytes) {
    return ParseResult::kIncomplete;
  }
  begin_ += kGreetingBytes;
  return SelectMechanism(in.substr(kMechanismOffset, kMechanismBytes));
}

ZmtpReader::ParseResult ZmtpReader::SelectMechanism(std::string_view mechanism) {
  const auto is = [mechanism](std::string_view name) {
    return mechanism.starts_with(name) &&
           mechanism.find_first_not_of('\0', name.size()) == std::string_view::npos;
  };
  if (admission_ == nullptr) {
    state_ = State::kReady;
    return is("NULL") ? ParseResult::kIncomplete : Fail();
  }
  if (is("CURVE")) {
    server_ = std::make_unique<CurveServer>(admission_->own);
    state_ = State::kHello;
    handshake_reply_ = Greeting("CURVE", true).substr(kOpeningBytes);
    return ParseResult::kHandshakeReply;
  }
  if (!is("NULL")) {
    return Fail();
  }
  handshake_reply_ = Greeting("NULL", false).substr(kOpeningBytes);
  if (!admission_->plain) {
    return Deny(kUnknownKey);
  }
  handshake_reply_ += EncodeZmtpCommand("READY", kRouterMetadata);
  state_ = State::kReady;
  return ParseResult::kHandshakeReply;
}

ZmtpReader::ParseResult ZmtpReader::Deny(std::string_view reason) {
  state_ = State::kBroken;
  if (!admission_->sends_reason) {
    handshake_reply_.clear();
    return ParseResult::kDenied;
  }
  handshake_reply_ +=
      EncodeZmtpCommand("ERROR", std::string(1, static_cast<char>(reason.size())).append(reason));
  return ParseResult::kDenied;
}

ZmtpReader::ParseResult ZmtpReader::HandleHello() {
  handshake_reply_.clear();
  const std::string welcome = server_->Welcome(body_);
  if (welcome.empty()) {
    return Deny(kWrongServerKey);
  }
  state_ = State::kInitiate;
  handshake_reply_ = CommandFrame(welcome);
  return ParseResult::kHandshakeReply;
}

ZmtpReader::ParseResult ZmtpReader::HandleInitiate() {
  handshake_reply_.clear();
  key_ = server_->Identify(body_);
  if (!key_ || !admission_->known.contains(*key_)) {
    return Deny(kUnknownKey);
  }
  state_ = State::kOpen;
  handshake_reply_ = CommandFrame(server_->Ready(kRouterMetadata));
  return ParseResult::kHandshakeReply;
}

ZmtpReader::ParseResult ZmtpReader::HandleCommand() {
  if (state_ == State::kReady) {
    if (ZmtpCommandData(body_, "READY").empty()) {
      return Fail();
    }
    state_ = State::kOpen;
    return ParseResult::kIncomplete;
  }
  const std::string_view ping = ZmtpCommandData(body_, "PING");
  if (ping.size() < 2) {
    return ParseResult::kIncomplete;  // another command, which needs no answer
  }
  body_ = ping.substr(2, kMaxPingContext);  // skips its time to live
  return ParseResult::kPing;
}

}  // namespace cairn::net
