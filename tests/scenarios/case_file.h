#pragma once
// The file format of a scenario, in the style of data-driven tests:
//
//     # A comment in whole sentences, anywhere between two blocks.
//
//     one command per line
//     another command
//     ----
//     the output of the commands, up to an empty line
//
// The file can be written back with new outputs; comments and commands stay as they are.

#include <filesystem>
#include <string>
#include <vector>

#include "base/common/status.h"

namespace cairn::scenarios {

struct CaseBlock {
  std::size_t line = 0;             ///< Of the first command, counted from 1.
  std::vector<std::string> before;  ///< The comments and empty lines before the block, unchanged.
  std::vector<std::string> commands;
  std::vector<std::string> output;
};

struct CaseFile {
  std::vector<CaseBlock> blocks;
  std::vector<std::string> after;  ///< The lines after the last block.
};

[[nodiscard]] Result<CaseFile> ParseCase(const std::string& text);
[[nodiscard]] std::string RenderCase(const CaseFile& file);
[[nodiscard]] Result<std::string> ReadText(const std::filesystem::path& path);
[[nodiscard]] Status WriteText(const std::filesystem::path& path, const std::string& text);
[[nodiscard]] std::vector<std::string> LinesOf(const std::string& text);

}  // namespace cairn::scenarios
