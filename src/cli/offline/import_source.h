#pragma once
// The state from which `cairn import` makes a cluster (import.h), whatever file it comes from. A source
// checks its own format, and that it is whole. ImportRows checks what it says.

#include <cstdint>
#include <string>
#include <variant>

#include "api/lease.h"
#include "api/range.h"
#include "base/common/status.h"

namespace cairn::offline {

struct GivenLease {
  api::LeaseId id = 0;
  std::uint64_t seconds = 0;
};

/// A key or its value is beyond the limit, so the source has not read them.
struct OversizedKey {
  std::string front = {};  ///< The key, or its first bytes.
  std::uint64_t key_bytes = 0;
  std::uint64_t value_bytes = 0;
};

class ImportSource {
 public:
  struct End {};
  /// Of an entry, the import takes key, value, revision, created, version and lease.
  using Item = std::variant<End, GivenLease, api::Entry, OversizedKey>;

  virtual ~ImportSource() = default;

  /// The revision of the store. It is called once, before Next.
  [[nodiscard]] virtual Result<Revision> Begin() = 0;
  /// Keys may come in any order, but a lease comes before its keys. End: the source is whole.
  [[nodiscard]] virtual Result<Item> Next() = 0;
  /// Where the last item stands, for a person: "line 7".
  [[nodiscard]] virtual std::string Where() const = 0;
  /// The bytes of the source; 0: not known.
  [[nodiscard]] virtual std::uint64_t bytes() const = 0;
  [[nodiscard]] virtual std::uint64_t read_bytes() const = 0;
};

}  // namespace cairn::offline
