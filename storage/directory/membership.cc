#include "storage/directory/membership.h"

#include <vector>

#include "base/common/return_if_error.h"
#include "storage/directory/identity.h"
#include "storage/files/files.h"
#include "storage/ledger/guard.h"
#include "storage/ledger/ledger_fragments.h"

namespace cairn::storage {
namespace {

constexpr std::size_t kMaxIdentityBytes = std::size_t{64} << 10;

/// A damaged guard proves nothing. A system error (kOther) is returned.
Result<bool> GuardProvesMembership(const std::string& path) {
  const Result<std::optional<GuardRecord>> guard = Guard::Read(path);
  if (!guard.ok()) {
    return guard.status().code() == Code::kOther ? Result<bool>(guard.status()) : false;
  }
  return guard.value() && ProvesMembership(guard.value()->head);
}

Result<bool> IdentityProvesMembership(const std::string& path) {
  const Result<std::string> text = ReadSmallFile(path, kMaxIdentityBytes);
  CAIRN_RETURN_IF_ERROR(text.status());
  const Result<Identity> identity = ParseIdentity(text.value(), path);
  return identity.ok() && identity->formed.has_value();
}

Result<bool> LedgerProvesMembership(const std::string& path) {
  const Result<LedgerFragments> fragments = LedgerFragments::Open(path, nullptr);
  CAIRN_RETURN_IF_ERROR(fragments.status());
  for (const HeadRecord& head : fragments->heads()) {
    if (ProvesMembership(head.head)) {
      return true;
    }
  }
  return false;
}

/// Any table file proves membership, because only decided blocks are applied.
Result<bool> StateProvesMembership(const std::string& path) {
  const Result<std::vector<std::string>> tables = ListFiles(path, ".sst");
  return tables.ok() ? Result<bool>(!tables->empty()) : tables.status();
}

Result<bool> FileProvesMembership(const std::string& path, const std::string& name) {
  return name.starts_with("guard")      ? GuardProvesMembership(path)
         : name.starts_with("identity") ? IdentityProvesMembership(path)
         : name.starts_with("ledger")   ? LedgerProvesMembership(path)
         : name.starts_with("state")    ? StateProvesMembership(path)
                                        : Result<bool>(false);
}

}  // namespace

bool ProvesMembership(const replica::LedgerHead& head) { return head.decided > 0 || head.tip > 1; }

Result<std::string> FindProofOfMembership(const std::string& directory) {
  std::vector<std::string> names = {"guard", "state"};
  const Result<std::vector<std::string>> quarantined = ListNames(directory + "/quarantine");
  if (!quarantined.ok() && quarantined.status().code() != Code::kNotFound) {
    return quarantined.status();
  }
  if (quarantined.ok()) {
    for (const std::string& name : quarantined.value()) {
      names.push_back("quarantine/" + name);
    }
  }
  for (const std::string& name : names) {
    const std::string path = directory + "/" + name;
    const Result<bool> proves = FileProvesMembership(path, name.substr(name.find('/') + 1));
    CAIRN_RETURN_IF_ERROR(proves.status());
    if (proves.value()) {
      return path;
    }
  }
  return std::string();
}

}  // namespace cairn::storage
