#pragma once
// Parses the [[client]] tables of a cluster file: who may connect, and with what rights.

#include <string>
#include <vector>

#include "config/client.h"
#include "config/table_reader.h"
#include "config/toml.h"

namespace cairn::config {

/// Returns kUsage if a table is invalid, two clients share a name, key or token, or a client has
/// one of `node_keys`. With `has_authority`, a certificate can replace a client's key or token.
[[nodiscard]] Result<std::vector<Client>> ReadClients(const toml::table& root,
                                                      const TableReader& reader,
                                                      const std::vector<keys::PublicKey>& node_keys,
                                                      bool has_authority);

/// Returns the key that identifies a keyless client in the chain. It is a hash of the name, so
/// nobody has the matching secret key.
[[nodiscard]] keys::PublicKey PlaceholderKey(const std::string& name);

}  // namespace cairn::config
