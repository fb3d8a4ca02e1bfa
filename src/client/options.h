#pragma once
// How long a client waits, and which node it asks first.

#include "base/common/types.h"

namespace cairn::client {

struct Options {
  Micros timeout = 5'000'000;        ///< For one operation, including all retries.
  NodeId preferred = 0;              ///< The node to ask first; 0: any.
  bool only_preferred = false;       ///< Ask no other node.
  Micros try_timeout = 1'200'000;    ///< For a node to settle a request before the next is asked.
  Micros hello_timeout = 500'000;    ///< For a connected node to answer a Hello.
  Micros connect_timeout = 250'000;  ///< For a connection to be established.
};

}  // namespace cairn::client
