#pragma once
// Lets `cairn batch` read the output of `cairn export`, `cairn get --json`, `etcdctl get -w json` and
// `consul kv export`, and an object of keys and values: each key becomes a put with its value and lease.

#include <cstdint>
#include <set>
#include <string>

#include "base/common/status.h"
#include "base/text/json.h"

namespace cairn::cli {

/// The form of the value in a pair, which is an object with no fields but "key", "value" and "flags".
enum class ValueForm : std::uint8_t { kDetect, kText, kBase64 };

class ExportReader {
 public:
  enum class Kind : std::uint8_t {
    kOther,    ///< The line is not from an export.
    kKey,      ///< The line was a key, and is now a put as `cairn txn` takes it.
    kSkipped,  ///< The first line, a lease, or the last line.
  };

  explicit ExportReader(ValueForm form = ValueForm::kDetect) : form_(form) {}

  /// Returns true for an object of keys and values that can't be an operation, even a mistyped one.
  [[nodiscard]] static bool IsKeyMap(const text::Json& json);
  /// Replaces an object of keys and values by a list of pairs. Returns kUsage for an unsupported value.
  [[nodiscard]] Status ListKeyMap(text::Json* json);
  /// Replaces a whole response of etcd by the list of its keys, and leaves other JSON unchanged.
  /// Call this for each JSON value before Translate. Returns kUsage if a list's form is ambiguous.
  [[nodiscard]] Status Unwrap(text::Json* json);
  /// Classifies a line, and rewrites it if it is a key. Returns kUsage if the line begins an export
  /// of a newer format, if the previous export has not ended, or if the line is ambiguous.
  [[nodiscard]] Result<Kind> Translate(text::Json* line);
  /// Returns kUsage if an export has begun and its last line is missing.
  [[nodiscard]] Status CheckComplete() const;
  /// Returns kUsage while etcd's keys have come without any value. They must not be stored yet.
  [[nodiscard]] Status CheckValues() const;
  [[nodiscard]] bool has_etcd_keys() const { return has_etcd_keys_; }
  [[nodiscard]] const std::set<std::string>& warnings() const { return warnings_; }

 private:
  Status RewritePair(text::Json* line);
  /// Rewrites a key of etcd or Consul as a key of an export.
  Status RewriteForeignKey(text::Json* line);
  void RewriteEtcdKey(text::Json* line);

  ValueForm form_;
  std::set<std::string> warnings_;
  bool is_in_list_ = false;
  bool has_flags_ = false;  // A pair of this list, or an earlier line, has Consul's "flags".
  bool has_etcd_keys_ = false;
  bool has_etcd_values_ = false;
  bool is_open_ = false;
};

}  // namespace cairn::cli
