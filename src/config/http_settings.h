#pragma once
// Reads the settings of a cluster file that concern HTTP.

#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/keys/tls_files.h"
#include "config/table_reader.h"

namespace cairn::config {

/// Returns the paths in `http_cert` and `http_key`, which are empty if the table has neither.
/// Relative paths start at `folder`, the cluster file's folder.
[[nodiscard]] Result<keys::TlsFiles> ReadTlsFiles(const toml::table& table,
                                                  const std::string& table_name,
                                                  const TableReader& reader,
                                                  const std::string& folder);

/// Returns the path in `http_client_ca`, or an empty string if the table has none.
[[nodiscard]] Result<std::string> ReadClientCaPath(const toml::table& table,
                                                   const TableReader& reader,
                                                   const std::string& folder);

/// Returns a node's `http_urls` as a browser normalizes them: scheme and host in lower case, and no
/// default port or trailing slash.
[[nodiscard]] Result<std::vector<std::string>> ReadHttpUrls(const toml::table& table,
                                                            const TableReader& reader);

/// Explains why the node's http_port or etcd_port is not allowed on a non-loopback address.
[[nodiscard]] std::string DescribeUnprotectedPort(NodeId node, bool is_http_port);

}  // namespace cairn::config
