#include "config/table_reader.h"

#include <algorithm>
#include <charconv>

#include "base/common/return_if_error.h"
#include "base/text/input_error.h"
#include "base/text/lines.h"
#include "base/text/nearest.h"
#include "base/text/text.h"

namespace cairn::config {
namespace {

std::string JoinQuoted(const std::vector<std::string>& words) {
  std::string text;
  for (const std::string& word : words) {
    text += (text.empty() ? "" : ", ") + Quoted(word);
  }
  return text;
}

}  // namespace

std::string Quoted(std::string_view text) {
  return MayHoldSecret(text) ? kHiddenSecret : "\"" + text::EscapeForTerminal(text) + "\"";
}

std::string DescribeType(const toml::node& node) {
  switch (node.type()) {
    case toml::node_type::string:
      return "a quoted string";
    case toml::node_type::integer:
      return "a whole number";
    case toml::node_type::floating_point:
      return "a decimal number";
    case toml::node_type::boolean:
      return "true or false";
    case toml::node_type::array:
      return "a list";
    case toml::node_type::table:
      return "a table";
    default:
      return "a date or time";
  }
}

template <>
std::optional<std::int64_t> ValueAs(const toml::node& node) {
  if (!node.is_string()) {
    return node.value_exact<std::int64_t>();
  }
  const std::string_view digits = text::Trim(node.as_string()->get());
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return error == std::errc() && end == digits.data() + digits.size() ? std::optional(number)
                                                                      : std::nullopt;
}

template <>
std::optional<bool> ValueAs(const toml::node& node) {
  if (!node.is_string()) {
    return node.value_exact<bool>();
  }
  const std::string word = text::Lower(text::Trim(node.as_string()->get()));
  return word == "true" || word == "false" ? std::optional(word == "true") : std::nullopt;
}

Status TableReader::ErrorAt(std::size_t line, const std::string& message,
                            std::size_t column) const {
  const std::string line_suffix = line == 0 ? "" : ":" + std::to_string(line);
  return Status::Usage(path_ + line_suffix + ": " + message + FileExcerpt(bytes_, line, column));
}

Status TableReader::CheckKeys(const toml::table& table, const std::string& table_name,
                              const std::vector<std::string>& known) const {
  for (const auto& [key, value] : table) {
    if (std::find(known.begin(), known.end(), key.str()) != known.end()) {
      continue;
    }
    const std::string nearest = text::Nearest(key.str(), known);
    const std::string hint = nearest.empty() ? "known here: " + JoinQuoted(known)
                                             : "did you mean " + Quoted(nearest) + "?";
    return ErrorAt(key.source().begin.line,
                   "unknown key " + Quoted(key.str()) + " in " + table_name + "; " + hint,
                   key.source().begin.column);
  }
  return Status::Ok();
}

Result<std::optional<keys::PublicKey>> TableReader::ReadKey(const toml::table& table,
                                                            const std::string& table_name) const {
  if (table.get("key") == nullptr) {
    return std::optional<keys::PublicKey>();
  }
  const std::string expected = "\"…\", as `cairn keys show FILE` prints it";
  const Result<std::string> text = Require<std::string>(table, table_name, "key", expected);
  CAIRN_RETURN_IF_ERROR(text.status());
  const std::optional<keys::PublicKey> key = keys::ParsePublicKey(text.value());
  if (!key) {
    return ErrorAt(*table.get("key"),
                   Quoted(text.value()) + " is not a public key; write key = " + expected);
  }
  return key;
}

}  // namespace cairn::config
