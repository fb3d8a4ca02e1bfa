#include "config/cluster_editor.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/common/return_if_error.h"
#include "base/text/lines.h"
#include "config/file_edit.h"
#include "config/members_file.h"
#include "config/table_reader.h"

namespace cairn::config {
namespace {

/// Returns the table in the array `list` whose `key` has this value, or null.
template <typename T>
const toml::table* FindTableWith(const toml::table& root, const char* list, const char* key,
                                 const T& value) {
  for (std::size_t i = 0; root[list][i]; ++i) {
    const toml::node* const written = root[list][i][key].node();
    if (written != nullptr && ValueAs<T>(*written) == value) {
      return root[list][i].as_table();
    }
  }
  return nullptr;
}

}  // namespace

system::FileDescriptor LockClusterFile(const std::string& path) {
  // Lock the folder rather than the file, because an edit replaces the file.
  const std::string folder = std::filesystem::path(path).parent_path() / ".";
  system::FileDescriptor lock(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (lock.valid()) {
    (void)::flock(lock.get(), LOCK_EX);
  }
  return lock;
}

Status ClusterEditor::Open(const std::string& path) {
  Result<std::string> bytes = ReadTextFile(path);
  Result<toml::table> root =
      bytes.ok() ? ParseToml(bytes.value(), path) : Result<toml::table>(bytes.status());
  CAIRN_RETURN_IF_ERROR(root.status());
  path_ = path;
  bytes_ = std::move(bytes).value();
  root_ = std::move(root).value();
  return Status::Ok();
}

Status ClusterEditor::SetInCluster(const std::string& key, const std::string& value) {
  return Set(root_["cluster"].as_table(), key, value);
}

Status ClusterEditor::SetInNode(NodeId id, const std::string& key, const std::string& value) {
  return Set(FindTableWith(root_, "node", "id", std::int64_t{id}), key, value);
}

Status ClusterEditor::SetInClient(const std::string& name, const std::string& key,
                                  const std::string& value) {
  return Set(FindTableWith(root_, "client", "name", name), key, value);
}

Status ClusterEditor::SetListInClient(const std::string& name, const std::string& key,
                                      const std::vector<std::string>& values) {
  return Set(FindTableWith(root_, "client", "name", name), key, {}, TomlList(values));
}

Status ClusterEditor::Set(const toml::table* table, const std::string& key,
                          const std::string& value, std::string text) {
  text = text.empty() ? TomlString(value) : text;
  // A table that is written with dotted keys begins in the line of its first value.
  const auto has_header = [table] {
    return std::all_of(table->begin(), table->end(), [table](const auto& entry) {
      return entry.second.source().begin.line > table->source().begin.line;
    });
  };
  if (table == nullptr || table->is_inline() || !has_header()) {
    return Status::Usage(path_ +
                         " must have a table [cluster], and a table [[node]] for each node and "
                         "[[client]] for each client");
  }
  if (const toml::node* const old = table->get(key)) {
    if (old->value_exact<std::string>() != value) {
      replaced_[old->source().begin.line] = {old->source(), text};
    }
    return Status::Ok();
  }
  std::size_t line = 0;
  for (const auto& [name, other] : *table) {
    line = std::max<std::size_t>(line, other.source().end.line);
  }
  inserted_[line] += key + " = " + text + "\n";
  return Status::Ok();
}

Status ClusterEditor::Save() const {
  if (!has_changes()) {
    return Status::Ok();
  }
  std::string text;
  toml::source_position resume{};  // The end of the last replaced value.
  text::LineReader reader(bytes_);
  while (const std::optional<text::Line> line = reader.Next()) {
    if (const auto old = replaced_.find(line->number); old != replaced_.end()) {
      const auto& [region, value] = old->second;
      text.append(line->text.substr(0, OffsetOfColumn(line->text, region.begin.column)))
          .append(value);
      resume = region.end;
    }
    if (line->number >= resume.line) {
      const std::size_t column = line->number == resume.line ? resume.column : 1;
      text.append(line->text.substr(OffsetOfColumn(line->text, column))).append("\n");
    }
    if (const auto added = inserted_.find(line->number); added != inserted_.end()) {
      text += added->second;
    }
  }
  return ReplaceClusterFile(path_, text + appended_, "");
}

}  // namespace cairn::config
