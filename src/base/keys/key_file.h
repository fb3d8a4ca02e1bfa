#pragma once
// A key file: the identity of one node or client. Who can read it can speak as its owner, so only
// the owner may read it (mode 0600 or 0400), or also its group (0440). Text, one field a line:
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

/// A new identity. The name has 1 to 64 letters, digits, '.', '-', '_' and '@'.
[[nodiscard]] KeyFile NewKeyFile(const std::string& name);
/// Usage if it is no such name.
[[nodiscard]] Status CheckName(std::string_view name);
/// Also refuses a name that looks like a token, because names are written to files and logs.
[[nodiscard]] Status CheckNewName(std::string_view name);

/// Reads a key file. Usage, with what to do, if it does not exist, is no key file, or is open to
/// others, or if it or a symbolic link in its place belongs neither to this user nor to root.
[[nodiscard]] Result<KeyFile> LoadKeyFile(const std::string& path);
/// Creates the file with mode 0600. Usage if there is one already: a lost key can't be made again.
[[nodiscard]] Status SaveKeyFile(const std::string& path, const KeyFile& keys);

}  // namespace cairn::keys
