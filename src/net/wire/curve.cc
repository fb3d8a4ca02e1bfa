#include "net/wire/curve.h"

#include <sodium.h>

#include <algorithm>

namespace cairn::net {
namespace {

using std::string_view_literals::operator""sv;

constexpr std::size_t kMac = crypto_box_MACBYTES;
constexpr std::size_t kShortNonce = 8;
constexpr std::size_t kLongNonce = 16;
// HELLO: name, version, padding, client's key, nonce, box of zeros.
constexpr std::size_t kHelloBytes = 200;
constexpr std::size_t kHelloKey = 80;
constexpr std::size_t kHelloNonce = 112;
constexpr std::size_t kHelloBox = 120;
constexpr std::size_t kZeros = 64;
constexpr std::size_t kCookie = 96;
// INITIATE: name, cookie, nonce, box of key, vouch and metadata.
constexpr std::size_t kInitiateNonce = 9 + kCookie;
constexpr std::size_t kInitiateBox = kInitiateNonce + kShortNonce;
constexpr std::size_t kVouchBox = 32 + kLongNonce;
constexpr std::size_t kMetadataBox = kVouchBox + 64 + kMac;

using Nonce = std::array<std::uint8_t, crypto_box_NONCEBYTES>;

const std::uint8_t* Bytes(std::string_view bytes) {
  return reinterpret_cast<const std::uint8_t*>(bytes.data());
}
std::string_view Text(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

/// `prefix` and `rest` have 24 bytes together.
Nonce MakeNonce(std::string_view prefix, std::string_view rest) {
  Nonce nonce;
  std::copy(rest.begin(), rest.end(), std::copy(prefix.begin(), prefix.end(), nonce.begin()));
  return nonce;
}

std::string EncodeShortNonce(std::uint64_t number) {
  std::string bytes(kShortNonce, '\0');
  for (std::size_t i = kShortNonce; i > 0; number >>= 8) {
    bytes[--i] = static_cast<char>(number);
  }
  return bytes;
}

std::uint64_t DecodeShortNonce(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char c : bytes) {
    number = number << 8 | static_cast<std::uint8_t>(c);
  }
  return number;
}

}  // namespace

void CurveServer::Seal(std::uint8_t* message, std::size_t bytes) {
  const std::string number = EncodeShortNonce(++sent_);
  std::uint8_t* const mac =
      std::ranges::copy(number, std::ranges::copy("\7MESSAGE"sv, message).out).out;
  std::uint8_t* const content = mac + kMac;
  crypto_box_detached_afternm(content, mac, content, bytes + 1,
                              MakeNonce("CurveZMQMESSAGES", number).data(), shared_.bytes.data());
}

std::string_view CurveServer::Open(char* message, std::size_t size) {
  const std::string_view sealed(message, size);
  if (size < kSealBytes || !sealed.starts_with("\7MESSAGE"sv)) {
    return {};
  }
  const std::string_view number = sealed.substr(8, kShortNonce);
  auto* const mac = reinterpret_cast<std::uint8_t*>(message) + 8 + kShortNonce;
  std::uint8_t* const content = mac + kMac;
  const std::size_t bytes = size - (kSealBytes - 1);
  if (DecodeShortNonce(number) <= received_ ||
      crypto_box_open_detached_afternm(content, content, mac, bytes,
                                       MakeNonce("CurveZMQMESSAGEC", number).data(),
                                       shared_.bytes.data()) != 0) {
    return {};
  }
  received_ = DecodeShortNonce(number);
  return Text(content, bytes);
}

std::string CurveServer::Welcome(std::string_view hello) {
  if (hello.size() != kHelloBytes || !hello.starts_with("\5HELLO\1"sv)) {
    return {};
  }
  std::copy_n(hello.begin() + kHelloKey, client_ephemeral_key_.size(),
              client_ephemeral_key_.begin());
  const Nonce nonce = MakeNonce("CurveZMQHELLO---", hello.substr(kHelloNonce, kShortNonce));
  std::array<std::uint8_t, kZeros> zeros;
  if (crypto_box_open_easy(zeros.data(), Bytes(hello) + kHelloBox, kZeros + kMac, nonce.data(),
                           client_ephemeral_key_.data(), own_.secret.bytes.data()) != 0) {
    return {};
  }
  session_ = keys::NewLinkKeys();
  if (crypto_box_beforenm(shared_.bytes.data(), client_ephemeral_key_.data(),
                          session_.secret.bytes.data()) != 0) {
    return {};  // A weak client key would make the shared key predictable.
  }
  // The cookie is left empty, because this server keeps its state until INITIATE.
  std::array<std::uint8_t, 32 + kCookie> content{};
  std::ranges::copy(session_.public_key.bytes, content.begin());
  std::string random(kLongNonce, '\0');
  randombytes_buf(random.data(), random.size());
  std::array<std::uint8_t, content.size() + kMac> box;
  if (crypto_box_easy(box.data(), content.data(), content.size(),
                      MakeNonce("WELCOME-", random).data(), client_ephemeral_key_.data(),
                      own_.secret.bytes.data()) != 0) {
    return {};
  }
  return "\7WELCOME" + random + std::string(Text(box.data(), box.size()));
}

std::optional<keys::PublicKey> CurveServer::Identify(std::string_view initiate) {
  if (initiate.size() < kInitiateBox + kMetadataBox + kMac ||
      !initiate.starts_with("\10INITIATE"sv)) {
    return std::nullopt;
  }
  const std::string_view box = initiate.substr(kInitiateBox);
  const std::string_view number = initiate.substr(kInitiateNonce, kShortNonce);
  std::string content(box.size() - kMac, '\0');
  auto* const open = reinterpret_cast<std::uint8_t*>(content.data());
  if (crypto_box_open_easy_afternm(open, Bytes(box), box.size(),
                                   MakeNonce("CurveZMQINITIATE", number).data(),
                                   shared_.bytes.data()) != 0) {
    return std::nullopt;
  }
  received_ = DecodeShortNonce(number);
  keys::PublicKey client;
  std::copy_n(open, client.bytes.size(), client.bytes.begin());
  // The vouch binds the client's permanent key to its ephemeral key and to this server, so that a
  // server can't impersonate its client elsewhere.
  std::array<std::uint8_t, 64> vouch;
  const Nonce nonce = MakeNonce("VOUCH---", Text(open + 32, kLongNonce));
  const bool is_valid =
      crypto_box_open_easy(vouch.data(), open + kVouchBox, vouch.size() + kMac, nonce.data(),
                           client.bytes.data(), session_.secret.bytes.data()) == 0 &&
      std::equal(client_ephemeral_key_.begin(), client_ephemeral_key_.end(), vouch.begin()) &&
      std::equal(own_.public_key.bytes.begin(), own_.public_key.bytes.end(), vouch.begin() + 32);
  return is_valid ? std::optional(client) : std::nullopt;
}

std::string CurveServer::Ready(std::string_view metadata) {
  const std::string number = EncodeShortNonce(++sent_);
  std::string box(metadata.size() + kMac, '\0');
  const int sealed = crypto_box_easy_afternm(
      reinterpret_cast<std::uint8_t*>(box.data()), Bytes(metadata), metadata.size(),
      MakeNonce("CurveZMQREADY---", number).data(), shared_.bytes.data());
  return sealed == 0 ? "\5READY" + number + box : std::string();
}

}  // namespace cairn::net
