#include "cli/admin/user_credentials.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/keys/authority.h"
#include "base/keys/key_file.h"
#include "base/keys/pem.h"
#include "base/password/password.h"
#include "base/text/text.h"
#include "config/issue_certificates.h"
#include "core/chain/sha256.h"
#include "offline/output_file.h"

namespace cairn::cli {
namespace {

Result<std::string> ReadPassword(const Invocation& command) {
  if (command.streams.console_client == nullptr && ::isatty(STDIN_FILENO) == 1) {
    const auto ask = [](const char* prompt) {
      const char* const typed = ::getpass(prompt);
      return std::string(typed == nullptr ? "" : typed);
    };
    const std::string password = ask("Password: ");
    return password == ask("Repeat the password: ")
               ? Result<std::string>(password)
               : Status::Usage("the two passwords differ; type the same one twice");
  }
  const Result<std::string> input = ReadInput(command, "the password");
  CAIRN_RETURN_IF_ERROR(input.status());
  std::string_view line = input.value();
  line.remove_prefix(line.starts_with("\xef\xbb\xbf") ? 3 : 0);
  line = line.substr(0, line.find_last_not_of("\r\n") + 1);
  return line.find_first_of("\r\n") == std::string_view::npos
             ? Result<std::string>(std::string(line))
             : Status::Usage("standard input has several lines; give only the password");
}

Status CreatePassword(const Invocation& command, api::Credentials* stored) {
  const Result<std::string> typed = ReadPassword(command);
  CAIRN_RETURN_IF_ERROR(typed.ok() ? password::CheckPassword(typed.value()) : typed.status());
  const password::PasswordHashes hashes = password::HashPassword(typed.value());
  stored->password_hash = hashes.hash;
  stored->login_salt = hashes.login_salt;
  stored->token_hash = hashes.token_hash;
  return Status::Ok();
}

Status CreateUserKey(const std::string& user, const CredentialArgs& args, NewCredentials* created) {
  if (!args.public_key.empty()) {
    const std::optional<keys::PublicKey> key = keys::ParsePublicKey(args.public_key);
    created->stored.key = key.value_or(keys::PublicKey{}).bytes;
    return created->stored.key != LinkKey{}
               ? Status::Ok()
               : Status::Usage("--public-key takes the key that `cairn keys show FILE` prints");
  }
  const bool is_plain = keys::CheckName(user).ok();
  if (!is_plain && args.key_file.empty()) {
    return Status::Usage("this name can't be part of a file name; name the key file with --out");
  }
  const std::string path = args.key_file.empty() ? user + ".key" : args.key_file;
  const keys::KeyFile key = keys::NewKeyFile(is_plain ? user : "user");
  CAIRN_RETURN_IF_ERROR(keys::SaveKeyFile(path, key));
  created->files.push_back(path);
  created->stored.key = key.link.public_key.bytes;
  return Status::Ok();
}

Status PinCertificate(const std::string& user, const std::string& source,
                      const Result<std::string>& pem, api::Credentials* stored) {
  const auto identities = pem.ok() ? keys::ReadIdentities(pem.value()) : pem.status();
  if (!identities.ok()) {
    return Status::Usage(source + ": " + identities.status().message());
  }
  for (const auto& [common_name, key_hash] : identities.value()) {
    if (const std::string name = api::CertificateName(common_name, key_hash); name != user) {
      return Status::Usage(source + " has the certificate of " + text::Quote(name, name.size()) +
                           "; give the user that name, or name another certificate");
    }
    stored->certificates.push_back(key_hash);
  }
  return Status::Ok();
}

Status CreateUserCertificate(const config::Cluster& cluster, const std::string& user,
                             NewCredentials* created) {
  const Result<keys::CertifiedKey> issued = config::IssueUserCertificate(cluster, user);
  CAIRN_RETURN_IF_ERROR(issued.status());
  for (const auto& [path, text, mode] : {std::tuple(user + "-key.pem", issued->key, 0600),
                                         std::tuple(user + ".pem", issued->certificate, 0644)}) {
    CAIRN_RETURN_IF_ERROR(
        offline::WriteOutput(path, {.name = "a certificate", .mode = mode}, text));
    created->files.push_back(path);
  }
  return PinCertificate(user, user + ".pem", issued->certificate, &created->stored);
}

Status FillCredentials(const Invocation& command, const std::string& user,
                       const CredentialArgs& args, NewCredentials* created) {
  const auto wants = [&args](const char* kind) { return std::ranges::count(args.kinds, kind) > 0; };
  if (wants("token") && wants("password")) {
    return Status::Usage("a user has a token or a password, not both; choose one");
  }
  if (wants("token")) {
    created->token = keys::NewToken();
    created->stored.token_hash = chain::Sha256(created->token);
  }
  CAIRN_RETURN_IF_ERROR(wants("password") ? CreatePassword(command, &created->stored)
                                          : Status::Ok());
  for (const std::string& path : args.certificate_files) {
    CAIRN_RETURN_IF_ERROR(PinCertificate(user, path, keys::ReadPem(path), &created->stored));
  }
  if (wants("certificate")) {
    CAIRN_RETURN_IF_ERROR(CreateUserCertificate(command.client->cluster(), user, created));
  }
  const bool is_default =
      args.kinds.empty() && args.certificate_files.empty() && user != api::kAnyCertificate;
  return wants("key") || is_default || !args.public_key.empty() || !args.key_file.empty()
             ? CreateUserKey(user, args, created)
             : Status::Ok();
}

}  // namespace

void AddCredentialOptions(CLI::App* app, CredentialArgs* args) {
  app->add_option("--with", args->kinds,
                  "the credentials, separated by commas: key (default), token, password (from "
                  "standard input) or certificate")
      ->check(CLI::IsMember({"key", "token", "password", "certificate"}).description(""))
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("KIND");
  CLI::Option* const out =
      app->add_option("--out", args->key_file, "the new key file (default: NAME.key)")
          ->type_name("FILE");
  app->add_option("--public-key", args->public_key, "use this key instead of creating one")
      ->type_name("KEY")
      ->excludes(out);
  app->add_option("--certificate", args->certificate_files,
                  "accept the key of this existing certificate; repeatable")
      ->allow_extra_args(false)
      ->type_name("FILE");
}

void NewCredentials::Discard() const {
  for (const std::string& path : files) {
    ::unlink(path.c_str());
  }
}

Result<NewCredentials> CreateCredentials(const Invocation& command, const std::string& user,
                                         const CredentialArgs& args) {
  NewCredentials created;
  if (Status status = FillCredentials(command, user, args, &created); !status.ok()) {
    created.Discard();
    return status;
  }
  return created;
}

}  // namespace cairn::cli
