#pragma once
// The key that identifies a client without a key in the chain.

#include <string>

#include "base/common/members.h"
#include "core/chain/sha256.h"

namespace cairn::chain {

/// Returns a hash of the name, so nobody has the matching secret key.
[[nodiscard]] inline LinkKey PlaceholderKey(const std::string& name) {
  return Sha256("cairn client " + name).bytes;
}

}  // namespace cairn::chain
