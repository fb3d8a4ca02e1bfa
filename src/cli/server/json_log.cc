#include "cli/server/json_log.h"

#include <spdlog/details/log_msg.h>

#include <chrono>
#include <string>
#include <string_view>

#include "base/text/json.h"
#include "base/text/text.h"

namespace cairn::cli {
namespace {

/// The other node that the line is about: the only one that it names. 0: none, or several.
NodeId PeerIn(std::string_view line, NodeId self) {
  constexpr std::string_view kNode = "node ";
  NodeId peer = 0;
  for (std::size_t at = line.find(kNode); at != std::string_view::npos;
       at = line.find(kNode, at + 1)) {
    const std::string_view rest = line.substr(at + kNode.size());
    const NodeId named =
        !rest.empty() && rest[0] >= '1' && rest[0] <= '9' ? static_cast<NodeId>(rest[0] - '0') : 0;
    if (named != 0 && named != self) {
      if (peer != 0 && peer != named) {
        return 0;
      }
      peer = named;
    }
  }
  return peer;
}

/// As RFC 3339 has it: "2024-05-01T12:00:00.000123Z".
std::string TimeOf(const spdlog::details::log_msg& message) {
  const auto micros =
      std::chrono::duration_cast<std::chrono::microseconds>(message.time.time_since_epoch());
  std::string time = text::TimeText(static_cast<Micros>(micros.count()));
  time.replace(time.find(' '), 1, "T");
  return time.replace(time.find(' '), std::string::npos, "Z");
}

}  // namespace

void JsonFormatter::format(const spdlog::details::log_msg& message, spdlog::memory_buf_t& to) {
  const std::string_view words(message.payload.data(), message.payload.size());
  const auto level = spdlog::level::to_string_view(message.level);
  text::Json json{{"time", TimeOf(message)},
                  {"level", std::string_view(level.data(), level.size())},
                  {"node", node_},
                  {"message", words}};
  if (state_->round != 0) {
    json["ballot"] = std::to_string(state_->round) + "." + std::to_string(state_->ballot_node);
    json["slot"] = state_->slot.load();
  }
  if (state_->leader != 0) {
    json["leader"] = state_->leader.load();
  }
  if (const NodeId peer = PeerIn(words, node_); peer != 0) {
    json["peer"] = peer;
  }
  const std::string line = text::Dump(json) + "\n";
  to.append(line.data(), line.data() + line.size());
}

}  // namespace cairn::cli
