#include "cli/server/json_log.h"

#include <spdlog/details/log_msg.h>

#include <bit>
#include <chrono>
#include <string>
#include <string_view>

#include "base/text/json.h"
#include "base/text/text.h"

namespace cairn::cli {
namespace {

/// Returns text such as "2024-05-01T12:00:00.000123Z".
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
  const std::uint32_t peers = static_cast<std::uint32_t>(message.source.line) & ~(1U << node_);
  if (std::has_single_bit(peers)) {
    json["peer"] = std::countr_zero(peers);
  }
  const std::string line = text::Dump(json) + "\n";
  to.append(line.data(), line.data() + line.size());
}

}  // namespace cairn::cli
