#pragma once
// A client that may connect, as described by a [[client]] table of the cluster file.

#include <array>
#include <utility>

#include "api/permission.h"
#include "base/keys/key.h"

namespace cairn::config {

struct Client {
  keys::PublicKey key;
  api::Caller caller;
};

/// Maps the TOML name of each prefix list to its field in api::Caller.
inline constexpr std::array kPrefixLists = {
    std::pair("prefixes", &api::Caller::prefixes),
    std::pair("read_prefixes", &api::Caller::read_prefixes),
    std::pair("append_prefixes", &api::Caller::append_prefixes)};

}  // namespace cairn::config
