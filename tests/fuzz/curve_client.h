#pragma once
// The client's side of a CurveZMQ handshake (rfc.zeromq.org/spec/26), with which the fuzzer gets past
// the seals: it seals whatever it is given. All functions but Vouch return a whole ZMTP frame.

#include <sodium.h>

#include <string>
#include <string_view>

#include "base/common/check.h"
#include "base/keys/key.h"

namespace cairn::fuzz {

class CurveClient {
 public:
  CurveClient(const keys::LinkKeys& own, const keys::PublicKey& server)
      : own_(own), server_(server) {}

  std::string Hello() {
    std::string hello = "\5HELLO\1";
    hello.resize(80);
    return Frame(
        4, hello + Text(session_.public_key) + Sealed("CurveZMQHELLO---", std::string(64, '\0')));
  }
  void TakeWelcome(std::string_view frame) {
    const std::string nonce = "WELCOME-" + std::string(frame.substr(10, 16));
    const std::string_view box = frame.substr(26);
    std::string content(box.size() - crypto_box_MACBYTES, '\0');
    CAIRN_CHECK(crypto_box_open_easy(Bytes(content), Bytes(box), box.size(), Bytes(nonce),
                                     server_.bytes.data(), session_.secret.bytes.data()) == 0,
                "the server's WELCOME opens");
    std::copy_n(content.begin(), other_.bytes.size(), other_.bytes.begin());
    cookie_ = content.substr(other_.bytes.size());
  }
  /// What an honest INITIATE holds before its metadata.
  [[nodiscard]] std::string Vouch() const {
    const std::string nonce(16, 'n');
    return Text(own_.public_key) + nonce +
           Box("VOUCH---" + nonce, Text(session_.public_key) + Text(server_), own_.secret);
  }
  std::string Initiate(std::string_view content) {
    return Frame(4, "\10INITIATE" + cookie_ + Sealed("CurveZMQINITIATE", content));
  }
  /// `content` begins with the flags.
  std::string Message(std::string_view content) {
    return Frame(0, "\7MESSAGE" + Sealed("CurveZMQMESSAGEC", content));
  }

 private:
  static std::uint8_t* Bytes(std::string& text) {
    return reinterpret_cast<std::uint8_t*>(text.data());
  }
  static const std::uint8_t* Bytes(std::string_view text) {
    return reinterpret_cast<const std::uint8_t*>(text.data());
  }
  static std::string Text(const keys::PublicKey& key) {
    return {key.bytes.begin(), key.bytes.end()};
  }
  static std::string BigEndian(std::uint64_t number) {
    std::string bytes;
    for (int shift = 56; shift >= 0; shift -= 8) {
      bytes += static_cast<char>(number >> shift);
    }
    return bytes;
  }
  static std::string Frame(char flags, const std::string& body) {
    return body.size() < 256 ? std::string{flags, static_cast<char>(body.size())} + body
                             : static_cast<char>(flags | 2) + BigEndian(body.size()) + body;
  }
  [[nodiscard]] std::string Box(std::string_view nonce, std::string_view content,
                                const keys::SecretKey& secret) const {
    std::string box(content.size() + crypto_box_MACBYTES, '\0');
    CAIRN_CHECK(crypto_box_easy(Bytes(box), Bytes(content), content.size(), Bytes(nonce),
                                other_.bytes.data(), secret.bytes.data()) == 0,
                "the server's key is one");
    return box;
  }
  /// The next number, and the box of the content.
  std::string Sealed(const std::string& prefix, std::string_view content) {
    const std::string number = BigEndian(++sent_);
    return number + Box(prefix + number, content, session_.secret);
  }

  keys::LinkKeys own_;
  keys::PublicKey server_;
  keys::PublicKey other_ = server_;  // from WELCOME on, the server's key of this connection
  keys::LinkKeys session_ = keys::NewLinkKeys();
  std::string cookie_;
  std::uint64_t sent_ = 0;
};

}  // namespace cairn::fuzz
