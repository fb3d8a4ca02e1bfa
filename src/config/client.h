#pragma once
// A client that may connect, as described by a [[client]] table of the cluster file.

#include <array>
#include <utility>

#include "api/caller.h"
#include "base/keys/key.h"

namespace cairn::config {

struct Client {
  keys::PublicKey key;
  api::FileClient caller;
};

/// Maps the TOML name of each prefix list to its field in api::FileClient.
inline constexpr std::array kPrefixLists = {
    std::pair("prefixes", &api::FileClient::prefixes),
    std::pair("read_prefixes", &api::FileClient::read_prefixes),
    std::pair("append_prefixes", &api::FileClient::append_prefixes)};

}  // namespace cairn::config
