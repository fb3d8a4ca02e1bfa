#include "base/keys/key_file.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstring>

#include "base/common/printable.h"
#include "base/system/file.h"
#include "base/text/lines.h"
#include "base/text/text.h"

namespace cairn::keys {
namespace {

constexpr std::size_t kMaxNameBytes = 64;
constexpr std::size_t kMaxFileBytes = 4096;
constexpr std::string_view kVersionLine = "cairn-key 1";

std::string SecretToBase64(const SecretKey& key) {
  return text::Base64({reinterpret_cast<const char*>(key.bytes.data()), key.bytes.size()});
}

/// Reads the lines that are not blank or comments. They may be secret, so no error may quote them.
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : reader_(bytes) {}

  /// Returns an empty string at the end of the file.
  std::string_view NextLine() {
    for (++line_number_; const std::optional<text::Line> line = reader_.Next(); ++line_number_) {
      if (!text::Trim(line->text).empty() && !text::IsComment(line->text)) {
        return text::Trim(line->text);
      }
    }
    return {};
  }
  /// Returns the value if the next line is "field value", otherwise an empty string.
  std::string_view ReadField(std::string_view field) {
    const std::string_view line = NextLine();
    const std::size_t space = std::min(line.find_first_of(" \t"), line.size());
    return line.substr(0, space) == field ? text::Trim(line.substr(space)) : std::string_view();
  }
  [[nodiscard]] bool AtEnd() { return NextLine().empty() && reader_.error().ok(); }
  [[nodiscard]] const Status& error() const { return reader_.error(); }
  [[nodiscard]] std::size_t line_number() const { return line_number_; }

 private:
  text::LineReader reader_;
  std::size_t line_number_ = 0;
};

/// Returns false unless the next line holds this field with a valid key.
bool ReadPublicKey(std::string_view field, FieldReader* fields, PublicKey* key) {
  const std::optional<PublicKey> parsed = ParsePublicKey(fields->ReadField(field));
  *key = parsed.value_or(PublicKey());
  return parsed.has_value();
}

bool ReadSecretKey(std::string_view field, FieldReader* fields, SecretKey* key) {
  PublicKey parsed;
  const bool ok = ReadPublicKey(field, fields, &parsed);
  key->bytes = parsed.bytes;
  sodium_memzero(parsed.bytes.data(), parsed.bytes.size());
  return ok;
}

/// Checks the public keys against the secret keys. With a mismatch, peers would reject the key
/// without any explanation.
bool KeyPairsMatch(const KeyFile& keys) {
  PublicKey link;
  crypto_scalarmult_base(link.bytes.data(), keys.link.secret.bytes.data());
  PublicKey signing;
  std::array<std::uint8_t, crypto_sign_SECRETKEYBYTES> unused;
  crypto_sign_seed_keypair(signing.bytes.data(), unused.data(), keys.signing_seed.bytes.data());
  sodium_memzero(unused.data(), unused.size());
  return link == keys.link.public_key && signing == keys.signing_public;
}

Result<KeyFile> ParseKeyFile(std::string_view text, const std::string& path) {
  KeyFile keys;
  FieldReader fields(text);
  if (fields.NextLine() != kVersionLine) {
    return Status::Usage(path + " is not a key file of version 1" +
                         (fields.error().ok() ? "; `cairn keys new NAME` creates one"
                                              : ": " + fields.error().message()));
  }
  keys.name = fields.ReadField("name");
  const bool complete =
      CheckName(keys.name).ok() && ReadPublicKey("link-public", &fields, &keys.link.public_key) &&
      ReadSecretKey("link-secret", &fields, &keys.link.secret) &&
      ReadPublicKey("signing-public", &fields, &keys.signing_public) &&
      ReadSecretKey("signing-secret", &fields, &keys.signing_seed) && fields.AtEnd();
  if (!complete || !KeyPairsMatch(keys)) {
    return Status::Usage("the key file " + path + " is damaged" +
                         (complete ? "" : " in line " + std::to_string(fields.line_number())) +
                         "; restore it from a copy, or make a new key with `cairn keys "
                         "new NAME` and put its public half into the cluster file");
  }
  return keys;
}

bool IsOwnedByUserOrRoot(const struct stat& info) {
  return info.st_uid == ::geteuid() || info.st_uid == 0;
}

/// Also accepts 0440, the mode of systemd credentials and Kubernetes secrets. No umask yields that
/// mode, so the group access is deliberate, whereas a copy gets 0640 by accident.
bool IsPrivate(mode_t mode) { return (mode & 077) == 0 || (mode & 0777) == 0440; }

Status CheckAccess(int file, const std::string& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) == 0 && S_ISLNK(info.st_mode) && !IsOwnedByUserOrRoot(info)) {
    return Status::Usage("the key file " + path +
                         " is a symbolic link that another user has made; name the file itself");
  }
  if (::fstat(file, &info) != 0 || !S_ISREG(info.st_mode)) {
    return Status::Usage(path + " is not a regular file; name a key file with --key");
  }
  if (!IsOwnedByUserOrRoot(info)) {
    return Status::Usage(
        "the key file " + path +
        " belongs to another user, who could read it; copy it, so that it is yours");
  }
  if (!IsPrivate(info.st_mode)) {
    return Status::Usage("others can read or write the key file " + path +
                         "; run chmod 600 on it, and if others may have read it, make a new key");
  }
  return Status::Ok();
}

}  // namespace

Status CheckName(std::string_view name) {
  const auto allowed = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '-' || c == '_' ||
           c == '@';
  };
  return !name.empty() && name.size() <= kMaxNameBytes && std::ranges::all_of(name, allowed)
             ? Status::Ok()
             : Status::Usage(
                   "the name of a key must have 1 to 64 letters, digits, '.', '-', '_' and '@'");
}

Status CheckNewName(std::string_view name) {
  return MayBeSecret(name)
             ? Status::Usage(
                   "the name looks like a token or a key; give the name of a client, such as app")
             : CheckName(name);
}

KeyFile NewKeyFile(const std::string& name) {
  KeyFile keys{name, NewLinkKeys(), {}, {}};
  randombytes_buf(keys.signing_seed.bytes.data(), keys.signing_seed.bytes.size());
  std::array<std::uint8_t, crypto_sign_SECRETKEYBYTES> unused;
  crypto_sign_seed_keypair(keys.signing_public.bytes.data(), unused.data(),
                           keys.signing_seed.bytes.data());
  sodium_memzero(unused.data(), unused.size());
  return keys;
}

Result<KeyFile> LoadKeyFile(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0 && MayBeSecret(path)) {
    return Status::Usage(std::string("can't open the key file ") + kHiddenSecret +
                         "; --key and CAIRN_KEY take the path of a key file, not its content");
  }
  if (file < 0 && errno == ENOENT) {
    return Status::Usage("there is no key file " + path +
                         "; `cairn keys new NAME` makes a key, and --key FILE names another file");
  }
  if (file < 0) {
    return Status::Usage("can't read the key file " + path + ": " + std::strerror(errno) +
                         "; name another one with --key FILE");
  }
  const Status access = CheckAccess(file, path);
  Result<std::string> text =
      access.ok() ? system::ReadAll(file, kMaxFileBytes) : Result<std::string>(access);
  ::close(file);
  if (!text.ok()) {
    return access.ok()
               ? Status::Usage("can't read the key file " + path + ": " + text.status().message())
               : access;
  }
  Result<KeyFile> keys = ParseKeyFile(text.value(), path);
  std::string wiped = std::move(text).value();
  sodium_memzero(wiped.data(), wiped.size());
  return keys;
}

Status SaveKeyFile(const std::string& path, const KeyFile& keys) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  if (file < 0) {
    return Status::Usage(errno == EEXIST
                             ? path +
                                   " exists, and a key that is overwritten is lost for ever; "
                                   "name another file, or remove it yourself"
                             : "can't create the key file " + path + ": " + std::strerror(errno));
  }
  std::string text = std::string(kVersionLine) + "\nname " + keys.name + "\nlink-public " +
                     keys.link.public_key.ToBase64() + "\nlink-secret " +
                     SecretToBase64(keys.link.secret) + "\nsigning-public " +
                     keys.signing_public.ToBase64() + "\nsigning-secret " +
                     SecretToBase64(keys.signing_seed) + "\n";
  const bool complete =
      ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
      ::fsync(file) == 0;
  const int error = errno;
  ::close(file);
  sodium_memzero(text.data(), text.size());
  if (!complete) {
    ::unlink(path.c_str());
    return Status::Other("can't write the key file " + path + ": " + std::strerror(error));
  }
  system::SyncParentDirectory(path);
  return Status::Ok();
}

}  // namespace cairn::keys
