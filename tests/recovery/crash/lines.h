#pragma once
// Files of JSON objects, one a line.

#include <charconv>
#include <istream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/common/status.h"

namespace cairn::crash {

using Json = nlohmann::ordered_json;

/// Parses each line as a T, or returns an error that names the line.
template <typename T>
Result<std::vector<T>> ReadLines(std::istream& lines, const char* what, T (*parse)(const Json&)) {
  std::vector<T> all;
  std::string line;
  while (std::getline(lines, line)) {
    try {
      all.push_back(parse(Json::parse(line)));
    } catch (const Json::exception& error) {
      return Status::Usage("line " + std::to_string(all.size() + 1) + " is no " + what + ": " +
                           error.what());
    }
  }
  return all;
}

/// Ids are printed as hexadecimal numbers.
inline std::uint64_t FromHex(const std::string& digits) {
  std::uint64_t number = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
  return number;
}

}  // namespace cairn::crash
