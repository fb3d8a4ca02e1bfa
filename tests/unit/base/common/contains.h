#pragma once
// Whether a sentence for a person says something.

#include <string>
#include <string_view>

#include "base/common/status.h"

namespace cairn {

inline bool Contains(std::string_view text, std::string_view part) {
  return text.find(part) != std::string_view::npos;
}
inline bool Contains(const Status& status, std::string_view part) {
  return Contains(status.message(), part);
}

}  // namespace cairn
