#include "net/peers/multipart.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace cairn::net {
namespace {

using SharedFrame = std::shared_ptr<zmq::message_t>;

void ReleasePart(void* /*data*/, void* owner) { delete static_cast<SharedFrame*>(owner); }

}  // namespace

bool SendInParts(PolledSocket* socket, zmq::message_t& frame) {
  if (frame.size() <= kFramePartBytes) {
    return socket->Send(frame);
  }
  const SharedFrame whole = std::make_shared<zmq::message_t>(std::move(frame));
  // All parts are created first, because a message that has begun must be completed.
  std::vector<zmq::message_t> parts;
  try {
    for (std::size_t offset = 0; offset < whole->size(); offset += kFramePartBytes) {
      auto owner = std::make_unique<SharedFrame>(whole);
      parts.emplace_back(whole->data<char>() + offset,
                         std::min(kFramePartBytes, whole->size() - offset), &ReleasePart,
                         owner.get());
      [[maybe_unused]] const SharedFrame* const owned_by_the_part = owner.release();
    }
  } catch (const zmq::error_t&) {
    return false;
  }
  return std::ranges::all_of(
      parts, [&](zmq::message_t& part) { return socket->Send(part, &part != &parts.back()); });
}

std::optional<zmq::message_t> ReceiveParts(PolledSocket* socket, const zmq::message_t& first,
                                           bool* has_more) {
  std::vector<zmq::message_t> rest;
  std::size_t bytes = first.size();
  for (*has_more = true; *has_more;) {
    const std::size_t previous = rest.empty() ? first.size() : rest.back().size();
    if (previous != kFramePartBytes || !socket->Receive(rest.emplace_back())) {
      return std::nullopt;
    }
    *has_more = rest.back().more();
    bytes += rest.back().size();
    if (bytes > kMaxPeerFrameBytes) {
      return std::nullopt;
    }
  }
  zmq::message_t whole;
  std::uint8_t* end = InFrame(whole)(bytes);
  if (end == nullptr) {
    return std::nullopt;
  }
  end = std::copy_n(first.data<std::uint8_t>(), first.size(), end);
  for (const zmq::message_t& part : rest) {
    end = std::copy_n(part.data<std::uint8_t>(), part.size(), end);
  }
  return whole;
}

}  // namespace cairn::net
