#pragma once
// A key file holds the identity of one node or client. Anyone who can read it can impersonate its
// owner, so its mode must be 0600, 0400 or 0440. It is text with one field per line:
//
//   cairn-key 1                 the format's version
//   name node1
//   link-public …               Curve25519 (base/keys/key.h), for links
//   link-secret …
//   signing-public …            Ed25519 (RFC 8032), for signed heads
//   signing-secret …            its seed
//
// Keys are 32 bytes each, in base64 (RFC 4648).

#include <string>
#include <string_view>

#include "base/common/status.h"
#include "base/keys/key.h"

namespace cairn::keys {

struct KeyFile {
  std::string name;
  LinkKeys link;
  PublicKey signing_public;
  SecretKey signing_seed;
};

/// Generates new keys under the given name.
[[nodiscard]] KeyFile NewKeyFile(const std::string& name);
/// Returns kUsage unless the name consists of 1 to 64 letters, digits, '.', '-', '_' and '@'.
[[nodiscard]] Status CheckName(std::string_view name);
/// Like CheckName, but also rejects a name that looks like a token: names appear in files and logs.
[[nodiscard]] Status CheckNewName(std::string_view name);

/// Reads a key file. Returns kUsage if the file is missing, malformed or accessible to others, or
/// if the file or a symbolic link at `path` belongs to neither this user nor root.
[[nodiscard]] Result<KeyFile> LoadKeyFile(const std::string& path);
/// Creates the file with mode 0600. Returns kUsage if it exists: a lost key can't be recreated.
[[nodiscard]] Status SaveKeyFile(const std::string& path, const KeyFile& keys);

}  // namespace cairn::keys
