#pragma once
// Lets a suite that uses controller-runtime's envtest run unchanged in a crash test. envtest starts
// the binary in $TEST_ASSET_ETCD, which here forwards connections to the test's cluster.

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "base/common/status.h"

namespace cairn::crashtest {

/// The hidden option of `cairn crashtest` that runs the forwarder.
inline constexpr char kForwardOption[] = "--forward-to";

/// Writes the forwarder's script into `folder`, and sets $TEST_ASSET_ETCD. Pass port 0 if the
/// cluster has several endpoints; the forwarder then refuses to start.
Status ExportEtcdForwarder(const std::string& folder, std::uint16_t etcd_port);

/// Forwards connections from the address in --listen-client-urls to `etcd_port`, and ignores etcd's
/// other flags. Returns only after --help or an error.
Status RunEtcdForwarder(std::uint16_t etcd_port, const std::vector<std::string>& flags,
                        std::ostream* out);

}  // namespace cairn::crashtest
