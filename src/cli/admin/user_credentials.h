#pragma once
// Creates the credentials for `cairn user add` and `cairn user renew`. Secrets are saved before the
// request is sent, so that an unknown outcome loses none.

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

#include "api/users.h"
#include "cli/common/invocation.h"

namespace cairn::cli {

struct CredentialArgs {
  std::vector<std::string> kinds;  ///< "key", "token", "password" or "certificate".
  std::string public_key;
  std::vector<std::string> certificate_files;
  std::string key_file;
};
void AddCredentialOptions(CLI::App* app, CredentialArgs* args);

struct NewCredentials {
  api::Credentials stored;
  std::string token;               ///< Empty unless one was created.
  std::vector<std::string> files;  ///< The files that were created.

  /// Deletes the files, after the cluster has refused the credentials.
  void Discard() const;
};
/// Creates a key if `args` asks for nothing. Overwrites no file, and leaves none behind on failure.
[[nodiscard]] Result<NewCredentials> CreateCredentials(const Invocation& command,
                                                       const std::string& user,
                                                       const CredentialArgs& args);

}  // namespace cairn::cli
