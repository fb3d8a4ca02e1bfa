#include "net/wire/admission.h"

namespace cairn::net {

std::string DescribeDenial(const std::string& remote, const std::string& port,
                           const std::optional<keys::PublicKey>& key) {
  return "refused a connection from " + remote + " to the " + port + ": " +
         (key ? "its key " + key->ToBase64() + " is not in the cluster file, and no user has it"
              : "it has no key, or takes this node's key for another one");
}

}  // namespace cairn::net
