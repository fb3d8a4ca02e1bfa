#pragma once
// The interface through which `cairn import` (import.h) reads keys and leases from any file format.
// A source checks syntax and completeness; RowImporter validates the content.

#include <cstdint>
#include <string>
#include <variant>

#include "api/lease.h"
#include "api/range.h"
#include "api/users.h"
#include "base/common/status.h"

namespace cairn::offline {

struct ImportedLease {
  api::LeaseId id = 0;
  std::uint64_t seconds = 0;
};

/// An entry whose key or value exceeds the size limit, and was therefore not read in full.
struct OversizedKey {
  std::string key_prefix = {};  ///< The key, or its first bytes.
  std::uint64_t key_bytes = 0;
  std::uint64_t value_bytes = 0;
};

/// The users and roles of a source, not validated yet.
struct SourceUsers {
  api::Users users = {};
  bool is_enabled = false;  ///< The source has enforced them.
};

class ImportSource {
 public:
  struct End {};
  /// The import uses an entry's key, value, revision, created, version and lease.
  using Item = std::variant<End, ImportedLease, api::Entry, OversizedKey>;

  virtual ~ImportSource() = default;

  /// Returns the store's revision. Call it once, before Next.
  [[nodiscard]] virtual Result<Revision> Begin() = 0;
  /// Returns End if the source is complete. Keys come in any order, but each after its lease.
  [[nodiscard]] virtual Result<Item> Next() = 0;
  /// Requires: Begin has succeeded.
  [[nodiscard]] virtual SourceUsers users() const { return {}; }
  /// Returns the position of the last item for error messages, such as "line 7".
  [[nodiscard]] virtual std::string Location() const = 0;
  /// Returns the size of the source, or 0 if unknown.
  [[nodiscard]] virtual std::uint64_t bytes() const = 0;
  [[nodiscard]] virtual std::uint64_t read_bytes() const = 0;
};

}  // namespace cairn::offline
