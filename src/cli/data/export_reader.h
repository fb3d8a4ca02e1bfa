#pragma once
// Lets `cairn batch` read the output of `cairn export`, `cairn get --json`, `etcdctl get -w json`
// and `consul kv export`, or a JSON object of keys and values. Each entry becomes a put.
//
// A format is recognized by a field that only it has, or by --values. Other entries are text if one
// of their values can't be base64. Until then they are ambiguous and must not be stored.

#include <cstdint>
#include <map>
#include <string>

#include "api/lease.h"
#include "base/common/status.h"
#include "base/text/json.h"

namespace cairn::cli {

/// kBase64 means base64 values, as in Consul. kEtcd means base64 keys and values.
enum class ValueEncoding : std::uint8_t { kUnknown, kText, kBase64, kEtcd };

class ExportReader {
 public:
  enum class Kind : std::uint8_t {
    kOther,    ///< The line is not from an export.
    kKey,      ///< The line was an entry, and has been rewritten as a put for `cairn txn`.
    kSkipped,  ///< An export's first line, its last line, or one of its leases.
  };

  /// `option` is the value of --values.
  explicit ExportReader(ValueEncoding option = ValueEncoding::kUnknown) : option_(option) {}

  /// Returns true for an object of keys and values that has no field of an operation or an error.
  [[nodiscard]] static bool IsKeyMap(const text::Json& json);
  /// Replaces such an object by a list of entries. Returns kUsage for an unsupported value.
  [[nodiscard]] static Status KeyMapToList(text::Json* json);
  /// Replaces an etcd response by the list of its entries, and leaves other JSON unchanged. Call
  /// this for each JSON value before Translate. Returns kUsage if the response is incomplete.
  [[nodiscard]] Status Unwrap(text::Json* json);
  /// Classifies a line or an element of a list, and rewrites it if it is an entry.
  [[nodiscard]] Result<Kind> Translate(text::Json* line);
  /// Returns kUsage if an export has begun and its last line is missing.
  [[nodiscard]] Status CheckComplete() const;
  /// Returns why the entries must not be stored, or null. A later entry may resolve an ambiguity.
  [[nodiscard]] const char* rejection() const;
  /// Returns the TTL of an exported lease and the id to use in this cluster, which the caller may
  /// replace. Returns null if the export does not list the lease.
  [[nodiscard]] api::LeaseGrant* FindLease(api::LeaseId exported);

 private:
  /// The encoding of the entries that have no field to identify their format.
  struct InferredEncoding {
    ValueEncoding encoding = ValueEncoding::kUnknown;
    bool is_ambiguous = false;
  };

  ValueEncoding DetectEncoding(const text::Json& entry);
  void RejectIf(bool is_wrong, const char* reason);
  Status DropConsulFields(text::Json* entry);
  Status RewriteAsPut(text::Json* entry);
  Status HandleExportMetadata(const text::Json& line);

  ValueEncoding option_;
  bool is_in_list_ = false;
  ValueEncoding list_encoding_ = ValueEncoding::kUnknown;
  InferredEncoding pairs_;      // Text, or Consul's entries without "flags".
  InferredEncoding revisions_;  // An export's entries without "lease", or etcd's entries.
  bool has_etcd_keys_ = false;
  bool has_etcd_values_ = false;
  const char* final_rejection_ = nullptr;  // No later entry resolves this rejection.
  std::map<std::string, text::Json> consul_scope_;
  bool is_in_export_ = false;
  std::uint64_t export_keys_ = 0;
  std::map<api::LeaseId, api::LeaseGrant> leases_;
};

}  // namespace cairn::cli
