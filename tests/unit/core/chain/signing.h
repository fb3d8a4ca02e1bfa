#pragma once
// Keys for tests: that of a name is always the same.

#include <string>
#include <string_view>

#include "base/common/signers.h"
#include "core/chain/ed25519.h"
#include "core/chain/sha256.h"

namespace cairn::chain {

inline SignerSeed SeedOf(std::string_view name) { return Sha256({"test key", name}).bytes; }

/// Node n has the key of the name "n".
inline Signers SignersOf(NodeId nodes) {
  Signers signers;
  for (NodeId node = 1; node <= nodes; ++node) {
    signers[node] = {1000 + node, DerivePublicKey(SeedOf(std::to_string(node)))};
  }
  return signers;
}

}  // namespace cairn::chain
