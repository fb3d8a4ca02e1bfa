#pragma once
// Adds settings and tables to a cluster file, and keeps its comments and layout.

#include <map>
#include <string>
#include <vector>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/system/file.h"
#include "config/toml.h"

namespace cairn::config {

/// Blocks until no other command edits the cluster file. Closing the descriptor releases the lock.
[[nodiscard]] system::FileDescriptor LockClusterFile(const std::string& path);

/// Buffers changes until Save. Each setter adds or replaces a string `value`, given without quotes.
/// Setters return kUsage if the table is missing, inline or written with dotted keys.
class ClusterEditor {
 public:
  /// Reads the file. Call this first.
  Status Open(const std::string& path);

  Status SetInCluster(const std::string& key, const std::string& value);
  Status SetInNode(NodeId id, const std::string& key, const std::string& value);
  Status SetInClient(const std::string& name, const std::string& key, const std::string& value);
  /// Sets the key to a list of these strings.
  Status SetListInClient(const std::string& name, const std::string& key,
                         const std::vector<std::string>& values);
  /// Adds whole tables at the end of the file.
  void Append(const std::string& tables) { appended_ += tables; }

  [[nodiscard]] bool has_changes() const {
    return !inserted_.empty() || !replaced_.empty() || !appended_.empty();
  }
  /// Replaces the file atomically. Changes nothing if the result is not a valid cluster file.
  [[nodiscard]] Status Save() const;

 private:
  /// `text` is the value in TOML. If empty, `value` is written as a string.
  Status Set(const toml::table* table, const std::string& key, const std::string& value,
             std::string text = {});

  std::string path_;
  std::string bytes_;
  toml::table root_;
  std::map<std::size_t, std::string> inserted_;  // New lines, keyed by the line they follow.
  // The position and new text of each replaced value, keyed by its first line.
  std::map<std::size_t, std::pair<toml::source_region, std::string>> replaced_;
  std::string appended_;
};

}  // namespace cairn::config
