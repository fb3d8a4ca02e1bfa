#pragma once
// Lets a suite that uses controller-runtime's envtest run in a crash test unchanged. envtest starts the
// program that $TEST_ASSET_ETCD names. In a crash test, that program forwards connections to the test's cluster.

#include <cstdint>
#include <ostream>
#include <string>
#include <vector>

#include "base/common/status.h"

namespace cairn::cli {

/// The hidden option of `cairn crashtest` that runs the forwarder.
inline constexpr char kForwardOption[] = "--forward-to";

/// Writes the forwarder's script into the folder, and sets $TEST_ASSET_ETCD. With port 0 the forwarder refuses
/// to start, because the cluster has several endpoints.
Status ExportEtcdForwarder(const std::string& folder, std::uint16_t etcd_port);

/// Listens at the address in --listen-client-urls until the process is ended, and ignores etcd's other flags.
/// Returns only after --help or a failure.
Status RunEtcdForwarder(std::uint16_t etcd_port, const std::vector<std::string>& flags,
                        std::ostream* out);

}  // namespace cairn::cli
