#include "core/replica/transfer/file_fetch.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "unit/core/paxos/chain_builder.h"
#include "unit/core/replica/transfer/served_file.h"

namespace cairn::replica {
namespace {

class FileFetchTest : public testing::Test {
 protected:
  using Kind = FileStep::Kind;
  static constexpr Micros kPatience = 300'000;

  /// Asks and answers, a tick apart. `spoil_` may change an answer, or drop it by returning false.
  void Run(FileFetch& fetch, const ServedFile& file, int rounds = 400) {
    for (; rounds > 0 && !fetch.complete(); --rounds) {
      now_ += 10'000;
      for (const Outbound& question : fetch.MakeRequests(peers_, kPatience, now_)) {
        ++asked_[question.to];
        Part part = file.Answer(std::get<FetchPart>(question.message));
        if (spoil_(question.to, part)) {
          fetch.OnPart(question.to, part, now_, &steps_);
        }
      }
    }
  }
  /// Since the last kBegin, the steps store each part of the file once, and finish it.
  void ExpectWhole(const ServedFile& file) const {
    std::map<std::size_t, std::string> parts;
    for (const FileStep& step : steps_) {
      if (step.kind == Kind::kBegin) {
        parts.clear();
      } else if (step.kind == Kind::kPart) {
        EXPECT_TRUE(parts.emplace(step.part, step.bytes).second);
        EXPECT_TRUE(step.bytes == file.BytesOf(step.part));
      }
    }
    EXPECT_EQ(parts.size(), file.index->part_count());
    ASSERT_EQ(std::ranges::count(steps_, Kind::kFinish, &FileStep::kind), 1);
    EXPECT_EQ(steps_.back().kind, Kind::kFinish);
    EXPECT_EQ(steps_.back().index->bytes(), file.index->bytes());
  }

  const BlockPtr block_ = paxos::Chain(9).back();
  std::vector<NodeId> peers_ = {2, 3};
  std::function<bool(NodeId, Part&)> spoil_ = [](NodeId, Part&) { return true; };
  Micros now_ = kSecond;
  std::map<NodeId, std::size_t> asked_;
  std::vector<FileStep> steps_;
};

TEST_F(FileFetchTest, AllPeersShareTheWork) {
  const ServedFile file(*block_, 300);
  FileFetch fetch(file.base, now_);
  Run(fetch, file);
  ExpectWhole(file);
  EXPECT_GT(asked_[2], 140U);
  EXPECT_GT(asked_[3], 140U);
  EXPECT_EQ(asked_[2] + asked_[3], 301U);
}

TEST_F(FileFetchTest, ALargeIndexComesInPieces) {
  const ServedFile file(*block_, 70, 8000);
  ASSERT_GT(file.index->bytes().size(), 2 * kIndexChunkBytes);
  FileFetch fetch(file.base, now_);
  Run(fetch, file);
  ExpectWhole(file);
  EXPECT_EQ(asked_[2] + asked_[3], 73U);
}

TEST_F(FileFetchTest, LittleIsAskedOfAPeerAtATime) {
  const ServedFile file(*block_, 40);
  FileFetch fetch(file.base, now_);
  spoil_ = [](NodeId, Part& part) { return part.of_index; };
  Run(fetch, file, 20);
  EXPECT_EQ(asked_[3], FileFetch::kMaxBytesPerPeer / file.index->PartLength(0));
  EXPECT_EQ(fetch.missing_parts(), 40U);
}

TEST_F(FileFetchTest, ASilentPeerIsPassedOver) {
  const ServedFile file(*block_, 40);
  FileFetch fetch(file.base, now_);
  spoil_ = [](NodeId from, Part&) { return from != 2; };
  Run(fetch, file);
  ExpectWhole(file);
}

TEST_F(FileFetchTest, WrongBytesAreNeverStored) {
  const ServedFile file(*block_, 20);
  FileFetch fetch(file.base, now_);
  spoil_ = [](NodeId from, Part& part) {
    part.bytes[30] ^= from == 2 ? 1 : 0;
    return true;
  };
  Run(fetch, file);
  ExpectWhole(file);
}

TEST_F(FileFetchTest, PeersWithDifferentDamageGiveAWholeFile) {
  const ServedFile file(*block_, 20);
  FileFetch fetch(file.base, now_);
  spoil_ = [](NodeId from, Part& part) {
    if (!part.of_index && part.at % 7 == from) {
      part.bytes.clear();
    }
    return true;
  };
  Run(fetch, file);
  ExpectWhole(file);
}

TEST_F(FileFetchTest, APeerWithoutTheFileIsAskedSeldom) {
  const ServedFile file(*block_, 3);
  FileFetch fetch(ServedFile(*block_, 2).base, now_);
  Run(fetch, file, 90);
  EXPECT_TRUE(steps_.empty());
  EXPECT_EQ(asked_[2], 3U);
  EXPECT_EQ(fetch.progress_at(), kSecond);
}

TEST_F(FileFetchTest, AnIndexWithWrongLengthsIsReplaced) {
  const ServedFile file(*block_, 4);
  FileFetch fetch(file.base, now_);
  spoil_ = [](NodeId from, Part& part) {
    if (from == 2 && part.of_index) {
      ++part.bytes[part.bytes.size() - 4];
    }
    return true;
  };
  Run(fetch, file);
  EXPECT_EQ(std::ranges::count(steps_, Kind::kBegin, &FileStep::kind), 2);
  ExpectWhole(file);
}

TEST_F(FileFetchTest, AnIndexBeyondItsLimitIsNotGathered) {
  const ServedFile file(*block_, 2);
  FileFetch fetch(file.base, now_);
  spoil_ = [](NodeId, Part& part) {
    EXPECT_EQ(part.at, 0U);
    part.index_bytes = checkpoint::kMaxIndexBytes + 1;
    return true;
  };
  Run(fetch, file, 50);
  EXPECT_TRUE(steps_.empty());
}

TEST_F(FileFetchTest, APeerCannotHoldTheIndexUpWithShortPiecesOrAWrongLength) {
  const ServedFile file(*block_, 70, 8000);
  for (const bool is_short : {true, false}) {
    steps_.clear();
    FileFetch fetch(file.base, now_);
    std::size_t spoiled = 0;
    spoil_ = [&](NodeId from, Part& part) {
      if (from == 2 && part.of_index) {
        part.bytes.resize(is_short ? 1 : part.bytes.size());
        part.index_bytes += is_short ? 0 : 1;
        ++spoiled;
      }
      return true;
    };
    Run(fetch, file);
    ExpectWhole(file);
    EXPECT_EQ(spoiled, is_short ? 1U : 3U);
  }
}

TEST_F(FileFetchTest, AnswersThatComeAfterThePatienceStillCount) {
  const ServedFile file(*block_, 20);
  FileFetch fetch(file.base, now_);
  std::vector<std::pair<NodeId, Part>> late;
  spoil_ = [&](NodeId from, Part& part) {
    late.emplace_back(from, part);
    return false;
  };
  for (int i = 0; i < 20 && !fetch.complete(); ++i) {
    Run(fetch, file, 100);
    for (const auto& [from, part] : std::exchange(late, {})) {
      fetch.OnPart(from, part, now_, &steps_);
    }
  }
  ExpectWhole(file);
}

TEST_F(FileFetchTest, MendingFetchesOnlyTheDamagedParts) {
  const ServedFile file(*block_, 20);
  FileFetch fetch(file.base, file.index, std::vector<std::size_t>{7, 20}, now_);
  fetch.AddDamagedParts(std::vector<std::size_t>{3, 7});
  Run(fetch, file);
  ASSERT_EQ(steps_.size(), 2U);
  for (const FileStep& step : steps_) {
    EXPECT_EQ(step.kind, Kind::kMend);
    EXPECT_TRUE(step.bytes == file.BytesOf(step.part));
  }
  EXPECT_EQ(steps_[0].part + steps_[1].part, 10U);
}

}  // namespace
}  // namespace cairn::replica
