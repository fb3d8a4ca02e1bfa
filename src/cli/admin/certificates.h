#pragma once
// `cairn keys certs`: creates a certificate authority and TLS certificates for nodes and clients
// (config/issue_certificates.h).

#include <CLI/CLI.hpp>

#include "api/permission.h"
#include "cli/streams.h"

namespace cairn::cli {

/// Adds the subcommand to `cairn keys`. The pointers must stay valid until parsing ends.
void AddCertificates(CLI::App* keys, int* exit_code, const Streams& streams);
/// Adds the options that fill the prefix lists in `limits`. Each requires the option `client`.
void AddPrefixOptions(CLI::App* app, api::Caller* limits, CLI::Option* client);

}  // namespace cairn::cli
