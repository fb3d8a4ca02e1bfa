#include "net/zmtp/zmtp.h"

#include <algorithm>
#include <cstring>

#include "base/common/check.h"

namespace cairn::net {
namespace {

constexpr std::size_t kShortHead = 2;
constexpr std::size_t kLongHead = 9;
constexpr std::size_t kShortest = 255;
// Enough for READY with a routing id, which is ignored.
constexpr std::uint64_t kMaxCommandBytes = 1024;
// Space before a body for an encrypted empty frame, and for the body's own header and seal.
constexpr std::size_t kHeadroom = kShortHead + kSealBytes + kLongHead + kSealBytes;
// Bytes that are read at once, unless a frame is known to be larger.
constexpr std::size_t kReadBytes = std::size_t{16} * 1024;
constexpr std::size_t kKept = 4 * kReadBytes;

/// Writes the header for a body of `bytes` bytes just before `body`, and returns its start.
std::uint8_t* PutHead(std::uint8_t* body, std::size_t bytes) {
  if (bytes <= kShortest) {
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

std::uint64_t BigEndian(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char c : bytes) {
    number = number << 8 | static_cast<std::uint8_t>(c);
  }
  return number;
}

constexpr std::size_t kGreetingBytes = 64;
constexpr std::size_t kVersionAt = 10;
constexpr std::size_t kMechanismAt = 12;
constexpr std::size_t kMechanismBytes = 20;
constexpr std::size_t kAsServerAt = 32;
// With an admission, the rest of the greeting follows once the client has named its mechanism.
constexpr std::size_t kOpeningBytes = kVersionAt + 1;
constexpr std::size_t kMaxPingContext = 16;
// RFC 27's status codes for a refusal: the key is unknown, or the HELLO can't be decrypted.
constexpr std::string_view kUnknownKey = "400";
constexpr std::string_view kWrongServerKey = "500";
constexpr std::string_view kRouter("\x0bSocket-Type\0\0\0\6ROUTER", 22);

std::string CommandFrame(std::string_view body) {
  std::string head;
  if (body.size() < 256) {
    head = {static_cast<char>(kFrameCommand), static_cast<char>(body.size())};
  } else {
    head = std::string(9, '\0');
    head[0] = static_cast<char>(kFrameCommand | kFrameLong);
    head[7] = static_cast<char>(body.size() >> 8);
    head[8] = static_cast<char>(body.size());
  }
  return head.append(body);
}

std::string Command(std::string_view name, std::string_view data, CurveServer* curve = nullptr) {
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
  bytes[kVersionAt] = '\x03';
  bytes[kVersionAt + 1] = '\x01';
  bytes[kAsServerAt] = as_server ? '\1' : '\0';
  return bytes.replace(kMechanismAt, mechanism.size(), mechanism);
}

std::string_view AfterName(std::string_view command, std::string_view name) {
  const bool is_it = command.size() > name.size() &&
                     static_cast<std::uint8_t>(command.front()) == name.size() &&
                     command.substr(1, name.size()) == name;
  return is_it ? command.substr(1 + name.size()) : std::string_view();
}

}  // namespace

std::uint8_t* ZmtpFrame::Allocate(std::size_t bytes) {
  memory_ = std::make_unique_for_overwrite<std::uint8_t[]>(kHeadroom + bytes);
  bytes_ = bytes;
  return memory_.get() + kHeadroom;
}

std::string_view ZmtpFrame::Close(bool delimited, CurveServer* curve) {
  CAIRN_CHECK(memory_ != nullptr, "a frame has a body");
  std::uint8_t* const body = memory_.get() + kHeadroom;
  const std::size_t seal = curve == nullptr ? 0 : kSealBytes;
  std::uint8_t* at = PutHead(body - seal, bytes_ + seal);
  if (delimited && curve == nullptr) {
    *--at = 0;
    *--at = kFrameMore;
  } else if (delimited) {
    *(at - 1) = kSealedMore;
    curve->Seal(at - kSealBytes, 0);
    at = PutHead(at - kSealBytes, kSealBytes);
  }
  if (curve != nullptr) {
    *(body - 1) = 0;
    curve->Seal(body - kSealBytes, bytes_);
  }
  return {reinterpret_cast<const char*>(at), static_cast<std::size_t>(body + bytes_ - at)};
}

ZmtpReader::Head ZmtpReader::HeadOf() const {
  const std::string_view in = bytes();
  if (in.size() < kShortHead) {
    return {};
  }
  const auto flags = static_cast<std::uint8_t>(in[0]);
  if ((flags & kFrameLong) == 0) {
    return {kShortHead, flags, static_cast<std::uint8_t>(in[1])};
  }
  return in.size() < kLongHead ? Head{} : Head{kLongHead, flags, BigEndian(in.substr(1, 8))};
}

std::size_t ZmtpReader::wanted(std::size_t at_least) const {
  // A client gets little memory until its handshake is complete.
  std::size_t bytes = held() + (state_ == State::kOpen ? kReadBytes : 2 * kMaxCommandBytes);
  if (state_ == State::kOpen) {
    if (const Head head = HeadOf(); head.size > 0 && head.body <= most_bytes()) {
      bytes = std::max(bytes, head.size + static_cast<std::size_t>(head.body));
    }
  }
  return std::max(at_least, bytes);
}

std::span<char> ZmtpReader::Room() {
  const std::size_t want = wanted();
  if (want > capacity_) {
    Move(want);
  } else if (begin_ > 0) {
    std::memmove(memory_.get(), memory_.get() + begin_, held());
    end_ -= begin_;
    begin_ = 0;
  }
  return {memory_.get() + end_, capacity_ - end_};
}

void ZmtpReader::Release() {
  if (held() == 0) {
    memory_.reset();
    capacity_ = begin_ = end_ = 0;
  } else if (capacity_ > kKept && wanted(0) < capacity_ / 2) {
    Move(wanted(0));  // frees the memory that a large frame needed
  }
}

void ZmtpReader::Move(std::size_t capacity) {
  auto memory = std::make_unique_for_overwrite<char[]>(capacity);
  std::copy_n(memory_.get() + begin_, held(), memory.get());
  memory_ = std::move(memory);
  capacity_ = capacity;
  end_ -= begin_;
  begin_ = 0;
}

ZmtpReader::Next ZmtpReader::Break() {
  state_ = State::kBroken;
  return Next::kBroken;
}

ZmtpReader::Next ZmtpReader::Take() {
  if (state_ == State::kBroken) {
    return Next::kBroken;
  }
  if (state_ == State::kGreeting) {
    if (const Next next = TakeGreeting(); state_ == State::kGreeting || next != Next::kNothing) {
      return next;
    }
  }
  while (true) {
    const Head head = HeadOf();
    if (head.size == 0) {
      return Next::kNothing;
    }
    const bool command = (head.flags & kFrameCommand) != 0;
    const std::uint64_t most = command ? kMaxCommandBytes : most_bytes();
    if ((head.flags & ~(kFrameMore | kFrameLong | kFrameCommand)) != 0 || head.body > most ||
        (command && (head.flags & kFrameMore) != 0) || (state_ != State::kOpen && !command)) {
      return Break();
    }
    if (bytes().size() - head.size < head.body) {
      return Next::kNothing;
    }
    body_ = bytes().substr(head.size, static_cast<std::size_t>(head.body));
    begin_ += head.size + body_.size();
    if (const Next next = TakeFrame(head.flags); next != Next::kNothing) {
      return next;
    }
  }
}

ZmtpReader::Next ZmtpReader::TakeFrame(std::uint8_t flags) {
  switch (state_) {
    case State::kHello:
      return TakeHello();
    case State::kInitiate:
      return TakeInitiate();
    default:
      break;
  }
  CurveServer* const box = curve();
  if (box == nullptr) {
    return (flags & kFrameCommand) != 0 ? TakeCommand() : TakePart((flags & kFrameMore) != 0);
  }
  // Decrypts in place: `body_` points into this reader's own buffer.
  const std::string_view opened =
      box->Open(memory_.get() + (body_.data() - memory_.get()), body_.size());
  if (opened.empty() || (flags & (kFrameCommand | kFrameMore)) != 0) {
    return Break();
  }
  const auto sealed = static_cast<std::uint8_t>(opened.front());
  body_ = opened.substr(1);
  return (sealed & kSealedCommand) != 0 ? TakeCommand() : TakePart((sealed & kSealedMore) != 0);
}

ZmtpReader::Next ZmtpReader::TakePart(bool more) {
  const std::size_t part = parts_++;
  if (part == 0) {
    first_empty_ = body_.empty();
    discards_ = more && !first_empty_;
  } else {
    discards_ = discards_ || part > 1 || (part == 1 && more);
  }
  if (more) {
    return Next::kNothing;
  }
  parts_ = 0;
  delimited_ = part == 1;
  return discards_ ? Next::kRefused : Next::kMessage;
}

std::string ZmtpGreeting(bool has_admission) {
  return has_admission ? Greeting("", false).substr(0, kOpeningBytes)
                       : Greeting("NULL", false) + Command("READY", kRouter);
}

std::string ZmtpPing(CurveServer* curve) {
  return Command("PING", std::string_view("\0\0", 2), curve);
}

std::string ZmtpPong(std::string_view context, CurveServer* curve) {
  return Command("PONG", context, curve);
}

ZmtpReader::Next ZmtpReader::TakeGreeting() {
  const std::string_view in = bytes();
  // Bytes 1 to 8 hold a length that only versions before 3 use.
  if ((!in.empty() && in[0] != '\xff') || (in.size() > 9 && (in[9] & 1) == 0) ||
      (in.size() > kVersionAt && static_cast<std::uint8_t>(in[kVersionAt]) < 3)) {
    return Break();
  }
  if (in.size() < kGreetingBytes) {
    return Next::kNothing;
  }
  begin_ += kGreetingBytes;
  return Greet(in.substr(kMechanismAt, kMechanismBytes));
}

ZmtpReader::Next ZmtpReader::Greet(std::string_view mechanism) {
  const auto is = [mechanism](std::string_view name) {
    return mechanism.starts_with(name) &&
           mechanism.find_first_not_of('\0', name.size()) == std::string_view::npos;
  };
  if (admission_ == nullptr) {
    state_ = State::kReady;
    return is("NULL") ? Next::kNothing : Break();
  }
  if (is("CURVE")) {
    server_ = std::make_unique<CurveServer>(admission_->own);
    state_ = State::kHello;
    answer_ = Greeting("CURVE", true).substr(kOpeningBytes);
    return Next::kAnswer;
  }
  if (!is("NULL")) {
    return Break();
  }
  answer_ = Greeting("NULL", false).substr(kOpeningBytes);
  if (!admission_->plain) {
    return Deny(kUnknownKey);
  }
  answer_ += Command("READY", kRouter);
  state_ = State::kReady;
  return Next::kAnswer;
}

ZmtpReader::Next ZmtpReader::Deny(std::string_view reason) {
  state_ = State::kBroken;
  if (!admission_->says_why) {
    answer_.clear();
    return Next::kDenied;
  }
  answer_ += Command("ERROR", std::string(1, static_cast<char>(reason.size())).append(reason));
  return Next::kDenied;
}

ZmtpReader::Next ZmtpReader::TakeHello() {
  answer_.clear();
  const std::string welcome = server_->Welcome(body_);
  if (welcome.empty()) {
    return Deny(kWrongServerKey);
  }
  state_ = State::kInitiate;
  answer_ = CommandFrame(welcome);
  return Next::kAnswer;
}

ZmtpReader::Next ZmtpReader::TakeInitiate() {
  answer_.clear();
  key_ = server_->Identify(body_);
  if (!key_ || !admission_->known.contains(*key_)) {
    return Deny(kUnknownKey);
  }
  state_ = State::kOpen;
  answer_ = CommandFrame(server_->Ready(kRouter));
  return Next::kAnswer;
}

ZmtpReader::Next ZmtpReader::TakeCommand() {
  if (state_ == State::kReady) {
    if (AfterName(body_, "READY").empty()) {
      return Break();
    }
    state_ = State::kOpen;
    return Next::kNothing;
  }
  const std::string_view ping = AfterName(body_, "PING");
  if (ping.size() < 2) {
    return Next::kNothing;  // another command, which needs no answer
  }
  body_ = ping.substr(2, kMaxPingContext);  // skips its time to live
  return Next::kPing;
}

}  // namespace cairn::net
