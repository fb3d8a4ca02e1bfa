#include "net/wire/strangers.h"

#include <algorithm>

#include "base/common/check.h"

namespace cairn::net {

void Strangers::Add(Id id, const std::string& address) {
  count_ += by_address_[address].insert(id).second ? 1 : 0;
}

void Strangers::Remove(Id id, const std::string& address) {
  const auto place = by_address_.find(address);
  if (place == by_address_.end()) {
    return;
  }
  count_ -= place->second.erase(id);
  if (place->second.empty()) {
    by_address_.erase(place);
  }
}

Strangers::Id Strangers::First() const {
  CAIRN_CHECK(count_ > 0, "there is a stranger");
  const auto most = std::ranges::max_element(by_address_, {},
                                             [](const auto& entry) { return entry.second.size(); });
  return *most->second.begin();
}

}  // namespace cairn::net
