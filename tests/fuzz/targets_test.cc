// The fuzzers' targets with their samples, cut and changed a little: a moment of what scripts/fuzz.sh
// does for hours. Inputs that it found lie in tests/fuzz/found.

#include "tests/fuzz/targets.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <random>

#include "tests/source_tree.h"

namespace cairn::fuzz {
namespace {

TEST(FuzzTargetsTest, NoChangedSampleEndsTheProcess) {
  std::mt19937_64 random(1);
  for (const Target& target : Targets()) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      for (const std::string& sample : target.samples(seed)) {
        target.run(sample);
        target.run(std::string_view(sample).substr(0, random() % sample.size()));
        std::string changed = sample;
        for (int i = 0; i < 20; ++i) {
          changed[random() % changed.size()] = static_cast<char>(random());
          target.run(changed);
        }
      }
    }
  }
}

TEST(FuzzTargetsTest, WhatWasFoundOnceIsHarmlessNow) {
  const std::filesystem::path found = SourcePath("tests/fuzz/found");
  for (const auto& entry : std::filesystem::directory_iterator(found)) {
    std::ifstream file(entry.path(), std::ios::binary);
    const std::string bytes(std::istreambuf_iterator<char>(file), {});
    for (const Target& target : Targets()) {
      target.run(bytes);
    }
  }
}

}  // namespace
}  // namespace cairn::fuzz
