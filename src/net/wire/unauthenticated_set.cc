#include "net/wire/unauthenticated_set.h"

#include <algorithm>

#include "base/common/check.h"

namespace cairn::net {

void UnauthenticatedSet::Add(Id id, const std::string& address) {
  count_ += by_address_[address].insert(id).second ? 1 : 0;
}

void UnauthenticatedSet::Remove(Id id, const std::string& address) {
  const auto found = by_address_.find(address);
  if (found == by_address_.end()) {
    return;
  }
  count_ -= found->second.erase(id);
  if (found->second.empty()) {
    by_address_.erase(found);
  }
}

UnauthenticatedSet::Id UnauthenticatedSet::NextToEvict() const {
  CAIRN_CHECK(count_ > 0, "there is an unauthenticated connection");
  const auto largest = std::ranges::max_element(
      by_address_, {}, [](const auto& entry) { return entry.second.size(); });
  return *largest->second.begin();
}

}  // namespace cairn::net
