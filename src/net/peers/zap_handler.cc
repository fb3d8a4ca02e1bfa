#include "net/peers/zap_handler.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace cairn::net {
namespace {

constexpr int kMaxZapRequestsPerCall = 64;
// A request's frames are: version, id, domain, address, routing id, mechanism, and a CURVE key.
constexpr std::size_t kRequestId = 1;
constexpr std::size_t kRequestAddress = 3;
constexpr std::size_t kRequestKey = 6;

}  // namespace

ZapHandler::ZapHandler(SocketSet* sockets, DeniedCallback on_denied)
    : socket_(sockets, zmq::socket_t(sockets->context(), zmq::socket_type::rep)),
      on_denied_(std::move(on_denied)) {
  socket_.get().set(zmq::sockopt::linger, 0);
  socket_.get().bind("inproc://zeromq.zap.01");
}

void ZapHandler::SetAdmittedKeys(const std::optional<Owners>& owners) {
  admits_all_ = !owners;
  owners_.clear();
  for (const auto& [key, node] : owners.value_or(Owners{})) {
    owners_.emplace(key.ToBase64(), node);
  }
}

NodeId ZapHandler::OwnerOf(std::string_view user) const {
  const auto owner = owners_.find(user);
  return owner == owners_.end() ? 0 : owner->second;
}

void ZapHandler::HandleRequests(const std::function<bool()>& should_refuse) {
  zmq::message_t frame;
  for (int i = 0; i < kMaxZapRequestsPerCall && socket_.Receive(frame); ++i) {
    std::vector<std::string> request = {frame.to_string()};
    while (frame.more() && socket_.Receive(frame)) {
      request.push_back(frame.to_string());
    }
    request.resize(kRequestKey + 1);
    const std::optional<std::string> user =
        should_refuse() ? std::nullopt
                        : Authenticate(request[kRequestAddress], request[kRequestKey]);
    // A reply's frames are: version, id, status code, status text, User-Id, metadata.
    const std::array<std::string, 6> reply = {"1.0", request[kRequestId], user ? "200" : "400",
                                              "",    user.value_or(""),   ""};
    for (const std::string& part : reply) {
      frame.rebuild(part.data(), part.size());
      (void)socket_.Send(frame, &part != &reply.back());
    }
  }
}

std::optional<std::string> ZapHandler::Authenticate(const std::string& address,
                                                    const std::string& credential) const {
  if (admits_all_) {
    return "";
  }
  keys::PublicKey key;
  if (credential.size() != key.bytes.size()) {
    return std::nullopt;  // The handshake began on a ROUTER that had no keys.
  }
  std::ranges::copy(credential, key.bytes.begin());
  if (OwnerOf(key.ToBase64()) == 0) {
    on_denied_(address, key);
    return std::nullopt;
  }
  return key.ToBase64();
}

}  // namespace cairn::net
