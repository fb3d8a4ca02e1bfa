#pragma once
// The unauthenticated connections of a port, grouped by source address. When there are too many,
// the port evicts the oldest connection of the address that has the most, so that a flood from one
// address does not affect the others. This class only keeps the ids; it has no sockets.

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace cairn::net {

class UnauthenticatedSet {
 public:
  using Id = std::uint64_t;  // Newer connections must have higher ids.

  void Add(Id id, const std::string& address);
  /// No effect if the connection is not in the set.
  void Remove(Id id, const std::string& address);
  [[nodiscard]] std::size_t count() const { return count_; }
  /// Returns the connection to evict. Requires: the set is not empty.
  [[nodiscard]] Id NextToEvict() const;

 private:
  std::map<std::string, std::set<Id>> by_address_;
  std::size_t count_ = 0;
};

}  // namespace cairn::net
