#include "api/range.h"

namespace cairn::api {

bool NeedsReadPoint(const RangeCall& call, Revision reached) {
  return !call.stale && call.view != View::kChanges &&
         !(call.view == View::kAt && call.revision <= reached);
}

std::string EndOfPrefix(std::string prefix) {
  while (!prefix.empty() && prefix.back() == '\xff') {
    prefix.pop_back();
  }
  if (!prefix.empty()) {
    prefix.back() = static_cast<char>(static_cast<unsigned char>(prefix.back()) + 1);
  }
  return prefix;
}

}  // namespace cairn::api
