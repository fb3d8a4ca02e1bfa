#pragma once
// The text of the identity file: "key = value" lines that a person can read, and a line with their
// checksum, because one wrong digit would make a node speak as another one.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/common/status.h"
#include "base/common/types.h"

namespace cairn::storage {

struct Identity {
  std::uint32_t format = 1;
  Hash cluster;  ///< The hash of the genesis block.
  std::string cluster_name;
  NodeId node = 0;
  Incarnation incarnation = 0;
  /// The hash of block 1, once it is decided. This node then belongs to that cluster, and
  /// never takes part in forming another one (membership.h). Zeros: the hash is not known.
  std::optional<Hash> formed;

  friend bool operator==(const Identity&, const Identity&) = default;
};

inline constexpr std::uint32_t kIdentityFormat = 1;

/// Requires: the cluster's name has no control characters.
[[nodiscard]] std::string FormatIdentity(const Identity& identity);
/// `path` is for the messages. Integrity if the text does not match its checksum line, which ends
/// every format; Usage if it matches and the format is newer.
[[nodiscard]] Result<Identity> ParseIdentity(std::string_view text, const std::string& path);

/// Random, never 0.
[[nodiscard]] Result<Incarnation> DrawIncarnation();

}  // namespace cairn::storage
