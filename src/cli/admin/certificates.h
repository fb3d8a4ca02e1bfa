#pragma once
// `cairn keys certs`: makes an authority and certificates (config/give_certificates.h).

#include <CLI/CLI.hpp>

#include "api/permission.h"
#include "cli/streams.h"

namespace cairn::cli {

/// Adds the verb below `cairn keys`. The pointers must stay valid until the parsing ends.
void AddCertificates(CLI::App* keys, int* exit_code, const Streams& streams);
/// Adds the options that fill the lists of prefixes in `limits`. They need the option `client`.
void AddPrefixOptions(CLI::App* command, api::Caller* limits, CLI::Option* client);

}  // namespace cairn::cli
