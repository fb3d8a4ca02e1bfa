#pragma once
// Reads the settings of a cluster file that concern HTTP.

#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/keys/tls_files.h"
#include "config/table_reader.h"

namespace cairn::config {

/// The certificate and its key; none if the table names none. `folder` is that of the cluster file.
[[nodiscard]] Result<keys::TlsFiles> ReadTlsFiles(const toml::table& table, const std::string& name,
                                                  const TableReader& reader,
                                                  const std::string& folder);

/// The path in `http_client_ca`; empty if the table has none.
[[nodiscard]] Result<std::string> ReadClientAuthority(const toml::table& table,
                                                      const TableReader& reader,
                                                      const std::string& folder);

/// The `http_urls` of a node, as a browser spells them: scheme and host in lower case, without a standard
/// port and a last slash.
[[nodiscard]] Result<std::vector<std::string>> ReadHttpUrls(const toml::table& table,
                                                            const TableReader& reader);

/// Explains why the node's http_port, or else its etcd_port, is refused beyond loopback.
[[nodiscard]] std::string UnprotectedPortText(NodeId node, bool is_http_port);

}  // namespace cairn::config
