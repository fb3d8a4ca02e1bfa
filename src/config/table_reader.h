#pragma once
// Reads values from the TOML tables of a cluster file. Each error gives the file, the line, the
// problem and what to write instead.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/common/printable.h"
#include "base/common/status.h"
#include "base/keys/key.h"
#include "config/toml.h"

namespace cairn::config {

/// Quotes and escapes the text for an error message. Returns kHiddenSecret if it may be a secret.
[[nodiscard]] std::string Quoted(std::string_view text);
/// Describes the value's type for error messages, such as "a whole number".
[[nodiscard]] std::string DescribeType(const toml::node& node);

/// Returns the value if it has type T. Integers and booleans may also be written in quotes.
template <typename T>
[[nodiscard]] std::optional<T> ValueAs(const toml::node& node) {
  return node.value_exact<T>();
}
template <>
std::optional<std::int64_t> ValueAs(const toml::node& node);
template <>
std::optional<bool> ValueAs(const toml::node& node);

class TableReader {
 public:
  /// `bytes` is the file's content, from which errors quote lines.
  explicit TableReader(std::string path, std::string bytes = {})
      : path_(std::move(path)), bytes_(std::move(bytes)) {}

  [[nodiscard]] Status ErrorAt(const toml::node& where, const std::string& message) const {
    return ErrorAt(where.source().begin.line, message, where.source().begin.column);
  }
  [[nodiscard]] Status ErrorAt(std::size_t line, const std::string& message,
                               std::size_t column = 1) const;

  /// Returns kUsage, and suggests the nearest known key, if the table has an unknown key.
  [[nodiscard]] Status CheckKeys(const toml::table& table, const std::string& table_name,
                                 const std::vector<std::string>& known) const;

  /// Returns the value of `key`, or kUsage with the example `expected` if it is missing or invalid.
  template <typename T>
  Result<T> Require(const toml::table& table, const std::string& table_name, const char* key,
                    const std::string& expected) const {
    const toml::node* node = table.get(key);
    if (node == nullptr) {
      return ErrorAt(
          table, table_name + " has no key " + Quoted(key) + "; write " + key + " = " + expected);
    }
    const auto value = ValueAs<T>(*node);
    if (!value) {
      return ErrorAt(*node, "the value of " + Quoted(key) + " is " + DescribeType(*node) +
                                "; write " + key + " = " + expected);
    }
    if (HasKeyContent(node->value_or(std::string_view()))) {
      return ErrorAt(node->source().begin.line, Quoted(key) + ": " + kMisplacedSecret);
    }
    return *value;
  }

  /// Returns the public key in the table's `key` setting, or nullopt if there is none.
  [[nodiscard]] Result<std::optional<keys::PublicKey>> ReadKey(const toml::table& table,
                                                               const std::string& table_name) const;

 private:
  std::string path_;
  std::string bytes_;
};

}  // namespace cairn::config
