#include "storage/directory/signing_seed.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <optional>
#include <system_error>

#include "base/common/coding.h"
#include "base/common/return_if_error.h"
#include "storage/files/files.h"
#include "storage/files/quarantine.h"
#include "storage/ledger/schema.h"

namespace cairn::storage {
namespace {

constexpr std::uint8_t kKeyFileVersion = 1;
constexpr std::size_t kMaxKeyFileBytes = 4096;
constexpr std::array<const char*, 2> kKeyFiles = {"key", "key.copy"};

std::string EncodeSigningKeyFile(const chain::SignerSeed& seed, Incarnation incarnation) {
  Writer w;
  w.U8(kKeyFileVersion).U64(incarnation).Raw(ViewOf(seed));
  w.Raw(Checksum(w.bytes()));
  return w.Take();
}

struct KeyFile {
  bool damaged = false;
  std::optional<chain::SignerSeed> seed = {};  // Unset if missing or of another incarnation.
};

Result<KeyFile> ReadKeyFile(const DataDirectory& directory, const char* name) {
  const std::string path = directory.Sub(name);
  std::error_code error;
  if (std::filesystem::file_size(path, error) > kMaxKeyFileBytes && !error) {
    return KeyFile{.damaged = true};
  }
  const Result<std::string> bytes = ReadSmallFile(path, kMaxKeyFileBytes);
  if (!bytes.ok()) {
    return bytes.status().code() == Code::kNotFound ? Result<KeyFile>(KeyFile{}) : bytes.status();
  }
  Reader r(bytes.value());
  r.U8();
  const Incarnation incarnation = r.U64();
  const chain::SignerSeed seed = r.Digest().bytes;
  if (bytes.value() != EncodeSigningKeyFile(seed, incarnation)) {
    return KeyFile{.damaged = true};
  }
  return incarnation == directory.identity().incarnation ? KeyFile{.seed = seed} : KeyFile{};
}

Result<chain::SignerSeed> GenerateSigningSeed() {
  chain::SignerSeed seed{};
  for (std::size_t offset = 0; offset < seed.size(); offset += sizeof(std::uint64_t)) {
    const Result<std::uint64_t> random = DrawIncarnation();
    CAIRN_RETURN_IF_ERROR(random.status());
    Writer w;
    w.U64(random.value());
    std::ranges::copy(w.bytes(), seed.begin() + static_cast<std::ptrdiff_t>(offset));
  }
  return seed;
}

}  // namespace

Result<chain::SignerSeed> LoadOrCreateSigningSeed(
    const DataDirectory& directory, const std::function<void(const std::string&)>& log) {
  std::array<KeyFile, kKeyFiles.size()> files;
  std::optional<chain::SignerSeed> found;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const Result<KeyFile> file = ReadKeyFile(directory, kKeyFiles[i]);
    CAIRN_RETURN_IF_ERROR(file.status());
    files[i] = file.value();
    found = found ? found : files[i].seed;
  }
  Result<chain::SignerSeed> seed =
      found ? Result<chain::SignerSeed>(*found) : GenerateSigningSeed();
  for (std::size_t i = 0; i < files.size() && seed.ok(); ++i) {
    const std::string path = directory.Sub(kKeyFiles[i]);
    if (files[i].damaged) {
      const Result<std::string> moved = MoveToQuarantine(directory.path(), kKeyFiles[i]);
      CAIRN_RETURN_IF_ERROR(moved.status());
      if (log) {
        log("the signing key in " + path + " is damaged. It was moved to " + moved.value() +
            (found ? " and is restored from its copy"
                   : ", and the node has a new key, for which the other nodes must vouch"));
      }
    }
    if (files[i].seed != seed.value()) {
      const Status written =
          ReplaceFile(path, EncodeSigningKeyFile(seed.value(), directory.identity().incarnation));
      CAIRN_RETURN_IF_ERROR(written);
    }
  }
  return seed;
}

Status DeleteSigningSeed(const DataDirectory& directory) {
  CAIRN_RETURN_IF_ERROR(DeleteDurably(directory.Sub(kKeyFiles[0])));
  return DeleteDurably(directory.Sub(kKeyFiles[1]));
}

Status CheckSigningSeed(const DataDirectory& directory) {
  for (const char* name : kKeyFiles) {
    const Result<KeyFile> file = ReadKeyFile(directory, name);
    CAIRN_RETURN_IF_ERROR(file.status());
    if (file->damaged) {
      return Status::Integrity("the signing key in " + directory.Sub(name) +
                               " is damaged. Start the node, which restores it from its copy, or "
                               "else makes a new one.");
    }
  }
  return Status::Ok();
}

}  // namespace cairn::storage
