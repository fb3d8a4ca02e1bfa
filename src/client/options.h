#pragma once
// The timeouts of a client, and its choice of node.

#include "base/common/types.h"

namespace cairn::client {

struct Options {
  Micros timeout = 5'000'000;        ///< For one operation, including all retries.
  NodeId preferred = 0;              ///< The node to try first; 0 means any.
  bool only_preferred = false;       ///< Try no other node.
  Micros try_timeout = 1'200'000;    ///< For a node to settle a request before the next is tried.
  Micros hello_timeout = 500'000;    ///< For a connected node to answer a Hello.
  Micros connect_timeout = 250'000;  ///< For a connection to be established.
};

}  // namespace cairn::client
