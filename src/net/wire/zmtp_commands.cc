// The commands of ZMTP: introductions, pings, and their answers.

#include "net/wire/zmtp.h"

namespace cairn::net {
namespace {

constexpr std::size_t kGreetingBytes = 64;
constexpr std::size_t kVersionAt = 10;
constexpr std::size_t kMechanismAt = 12;
constexpr std::size_t kMechanismBytes = 20;
constexpr std::size_t kAsServerAt = 32;
// With an admission, the rest of the greeting follows when the other side has said its mechanism.
constexpr std::size_t kOpeningBytes = kVersionAt + 1;
constexpr std::size_t kMaxPingContext = 16;
// As RFC 27 numbers the reasons of a refusal: the key is unknown; the hello can't be read.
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
  frame[0] = 0;  // outside of the seal it looks like any message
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
  // The length between these two bytes is for versions before 3.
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
