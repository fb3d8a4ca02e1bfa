#pragma once
// The [[client]] tables of a cluster file: who may connect, besides the nodes, and what for.

#include <string>
#include <vector>

#include "config/client.h"
#include "config/table_reader.h"
#include "config/toml.h"

namespace cairn::config {

/// Usage, with the line and what to write, if a table is wrong, or if two clients have the same name
/// or key. `taken`: the keys of the nodes, which no client may have. `has_authority`: a client may have
/// nothing but a certificate.
[[nodiscard]] Result<std::vector<Client>> ReadClients(const toml::table& root,
                                                      const TableReader& reader,
                                                      const std::vector<keys::PublicKey>& taken,
                                                      bool has_authority);

/// Stands for the key of a client whose table has none, so that the chain names it as it names the others.
/// It is a hash of the name, so nobody has its secret half.
[[nodiscard]] keys::PublicKey KeyOfName(const std::string& name);

}  // namespace cairn::config
