#pragma once
// Adds settings and tables to a cluster file, and keeps its comments and layout.

#include <map>
#include <string>

#include "base/common/status.h"
#include "base/common/types.h"
#include "base/system/file.h"
#include "config/toml.h"

namespace cairn::config {

/// Blocks until no other command edits the cluster file. The lock lasts while the descriptor is open.
[[nodiscard]] system::FileDescriptor LockClusterFile(const std::string& path);

/// Collects changes in memory until Save. Each setter replaces the value if the table has one. It returns
/// kUsage if the table is missing or is written inline. `value` is a string without its quotes.
class ClusterEditor {
 public:
  /// Reads the file. Call this first.
  Status Open(const std::string& path);

  Status SetInCluster(const std::string& key, const std::string& value);
  Status SetInNode(NodeId id, const std::string& key, const std::string& value);
  Status SetInClient(const std::string& name, const std::string& key, const std::string& value);
  /// Adds whole tables at the end of the file.
  void Append(const std::string& tables) { appended_ += tables; }

  [[nodiscard]] bool has_changes() const {
    return !inserted_.empty() || !replaced_.empty() || !appended_.empty();
  }
  /// Replaces the file in one step. Nothing changes if the result is not a valid cluster file.
  [[nodiscard]] Status Save() const;

 private:
  Status Set(const toml::table* table, const std::string& key, const std::string& value);

  std::string path_;
  std::string bytes_;
  toml::table root_;
  std::map<std::size_t, std::string> inserted_;  // New lines, by the line that they follow.
  // The position of each old value and its new text, by its first line.
  std::map<std::size_t, std::pair<toml::source_region, std::string>> replaced_;
  std::string appended_;
};

}  // namespace cairn::config
