// cairn-make-base DIR [SLOT] [--file-only]: gives the directory of a stopped node a base (make_base.h).

#include <charconv>
#include <iostream>
#include <string_view>
#include <vector>

#include "tests/offline/make_base.h"

int main(int argc, char** argv) {
  std::vector<std::string_view> words(argv + 1, argv + argc);
  const bool prunes = std::erase(words, "--file-only") == 0;
  cairn::Slot slot = 0;
  const auto is_slot = [&slot](std::string_view word) {
    const char* const end = word.data() + word.size();
    return std::from_chars(word.data(), end, slot).ptr == end && slot > 0;
  };
  if (words.empty() || words.size() > 2 || (words.size() == 2 && !is_slot(words[1]))) {
    std::cerr << "usage: cairn-make-base DIR [SLOT] [--file-only]\n";
    return cairn::ExitCode(cairn::Code::kUsage);
  }
  const auto index = cairn::offline::MakeBase(std::string(words[0]), slot, prunes);
  if (!index.ok()) {
    std::cerr << "cairn-make-base: " << index.status().message() << "\n";
    return cairn::ExitCode(index.status().code());
  }
  std::cout << "base " << index.value()->slot() << " digest " << index.value()->digest().Hex()
            << "\n";
  return 0;
}
