#include "offline/quorum_loss_recovery.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "base/common/status.h"
#include "storage/directory/open_or_salvage.h"
#include "tests/unit/offline/survivor_fixture.h"

namespace cairn::offline {
namespace {

using testing::SurvivorTest;

class RecoverTest : public SurvivorTest {
 protected:
  int Run(RecoverOptions command, const std::string& typed = "") {
    std::istringstream in(typed);
    std::ostringstream out;
    std::ostringstream err;
    const int code = RunRecover(command, in, out, err);
    out_ = out.str();
    err_ = err.str();
    return code;
  }
  void ExpectSays(const std::string& text, const std::string& part) {
    EXPECT_NE(text.find(part), std::string::npos) << part << " | " << text;
  }

  std::string out_;
  std::string err_;
};

TEST_F(RecoverTest, ItSaysWhatStandsThereAndWhatMayBeLostBeforeItAsks) {
  Write(2, {.round = 7, .tip = 6, .decided = 4});
  EXPECT_EQ(Run({{Path(2)}, "", {}, false}, "test\n"), 0) << err_;
  for (const std::string part :
       {"cluster \"test\" of nodes 1, 2 and 3", "node           2, incarnation ",
        "last block     slot 6, of 1970-01-01 00:00:00.001006 UTC", "ballot 7.1 (promised: 8.2)",
        "up to slot 4; the 2 blocks above may be, and are kept, as decided", "What may be lost",
        "What must never be done afterwards", "Type the name of the cluster"}) {
    ExpectSays(err_, part);
  }
  ExpectSays(out_, "at slot 7, the block that names the new incarnations");
  ExpectSays(out_, "  mv -T " + Path(2) + " " + Path(2) + ".before-recovery\n  mv -T " +
                       dir_.Sub("recovered/node2") + " " + Path(2) + "\n");
  // A directory that is lost needs not be moved away.
  EXPECT_EQ(out_.find("mv -T " + Path(1) + " "), std::string::npos) << out_;
}

TEST_F(RecoverTest, AClusterFileNamesOtherNodesOfTheSameCluster) {
  Write(2, {.round = 7, .tip = 6, .decided = 6});
  const std::string node = "[[node]]\nid = 5\nhost = '127.0.0.1'\nclient_port = 1\npeer_port = 2\n";
  const RecoverOptions command{{Path(2)}, "", "test", true, {}, dir_.Sub("cluster.toml")};
  storage::WriteFile(command.config, "[cluster]\nname = 'other'\n" + node);
  EXPECT_EQ(Run(command), 2);
  ExpectSays(out_, "Name the file of that cluster");
  storage::WriteFile(command.config, "[cluster]\nname = 'test'\n" + node);
  ASSERT_EQ(Run(command), 0) << out_;
  ExpectSays(err_, "The new cluster has other members: node 5.");
  const auto nodes = nlohmann::json::parse(out_)["nodes"];
  ASSERT_EQ(nodes.size(), 1U);
  EXPECT_EQ(nodes[0]["id"], 5);
}

TEST_F(RecoverTest, OnlyVotersMakeTheMajorityThatNeedsNoRecovery) {
  ChangeMembers();
  for (const NodeId node : {1U, 2U, 3U, 4U}) {
    Write(node, {.round = 7, .tip = 9, .decided = 9});
  }
  EXPECT_EQ(Run({{Path(1), Path(3), Path(4)}, "", {}, false}), 2);
  ExpectSays(err_, "cluster \"test\" of nodes 1, 2 and 4");
  EXPECT_EQ(err_.find("STOP"), std::string::npos) << err_;
  EXPECT_EQ(Run({{Path(1), Path(2)}, "", {}, false}), 2);
  ExpectSays(err_, "STOP: directories of 2 of 2 nodes");
}

TEST_F(RecoverTest, AnotherNameChangesNothing) {
  Write(2, {.round = 7, .tip = 6, .decided = 4});
  for (const std::string typed : {"", "\n", "Test\n", "test \n", "y\n"}) {
    EXPECT_EQ(Run({{Path(2)}, "", {}, false}, typed), 2);
    ExpectSays(err_, "nothing was changed");
    EXPECT_EQ(out_, "");
  }
  EXPECT_EQ(Run({{Path(2)}, "", "other", false}, "test\n"), 2);
  EXPECT_EQ(err_.find("Type the name"), std::string::npos);
  EXPECT_FALSE(std::filesystem::exists(dir_.Sub("recovered")));
  EXPECT_FALSE(std::filesystem::exists(dir_.Sub("recovered.partial")));
}

TEST_F(RecoverTest, WhatCantBeDoneIsSaidBeforeTheNameIsAsked) {
  Write(2, {.round = 7, .tip = 6, .decided = 4});
  storage::WriteFile(dir_.Sub("recovered"), "precious");
  EXPECT_EQ(Run({{Path(2)}, "", {}, false}, "test\n"), 2);
  EXPECT_EQ(err_.find("Type the name"), std::string::npos);
  ExpectSays(err_, dir_.Sub("recovered") + " already exists");
}

TEST_F(RecoverTest, OfSeveralTheChosenOneIsNamed) {
  Write(1, {.round = 3, .tip = 6, .decided = 4});
  Write(3, {.round = 4, .tip = 5, .decided = 4});
  EXPECT_EQ(Run({{Path(1), Path(3)}, dir_.Sub("out"), "test", false}), 0) << err_;
  ExpectSays(err_, "chosen: " + Path(3));
  ExpectSays(err_, "STOP: directories of 2 of 3 nodes are here");
  EXPECT_TRUE(std::filesystem::exists(dir_.Sub("out/node1/guard")));
}

TEST_F(RecoverTest, TheJsonNamesEveryDirectoryWithItsCommands) {
  Write(2, {.round = 7, .tip = 6, .decided = 4});
  EXPECT_EQ(Run({{Path(2)}, "", "test", true}), 0) << err_;
  const auto json = nlohmann::json::parse(out_);
  EXPECT_EQ(json["ok"], true);
  EXPECT_EQ(json["survivor"], Path(2));
  EXPECT_EQ(json["decided"], 4);
  EXPECT_EQ(json["tip"], 6);
  EXPECT_EQ(json["slot"], 7);
  ASSERT_EQ(json["nodes"].size(), 3U);
  EXPECT_EQ(json["nodes"][0]["directory"], dir_.Sub("recovered/node1"));
  EXPECT_EQ(json["nodes"][0]["commands"].size(), 1U);
  EXPECT_EQ(json["nodes"][1]["commands"].size(), 2U);
  EXPECT_EQ(Run({{Path(2)}, "", "test", true}), 2);
  EXPECT_EQ(nlohmann::json::parse(out_)["error"], "usage");
}

TEST_F(RecoverTest, ALedgerBehindItsGuardIsTakenAlsoAfterAStartHasPutItAside) {
  Write(2, {.round = 7, .tip = 5, .decided = 4});
  std::filesystem::copy(Path(2) + "/ledger", dir_.Sub("copy"));
  Write(2, {.round = 7, .tip = 6, .decided = 5});
  std::filesystem::remove_all(Path(2) + "/ledger");
  std::filesystem::rename(dir_.Sub("copy"), Path(2) + "/ledger");
  for (const std::string ledger : {"ledger", "quarantine/ledger-1"}) {
    ASSERT_EQ(Run({{Path(2)}, dir_.Sub("out/" + ledger), "test", true}), 0) << out_;
    const auto json = nlohmann::json::parse(out_);
    EXPECT_EQ(json["ledger"], Path(2) + "/" + ledger);
    EXPECT_EQ(json["tip"], 5);
    EXPECT_EQ(json["missing"]["last"], 6);
    ExpectSays(err_, "MISSING: slots 6..6");
    auto directory = storage::DataDirectory::Open(Path(2), chain_[0]->hash, "test", 2).value();
    ASSERT_TRUE(storage::OpenOrSalvage(&directory, chain_[0], {}, [](const std::string&) {}).ok());
  }
}

TEST_F(RecoverTest, BlocksAboveALostOneAreGivenUpOnlyOnRequest) {
  Write(2, {.round = 7, .tip = 6, .decided = 6});
  Lose(2, 4, 4);
  EXPECT_EQ(Run({{Path(2)}, "", "test", false}), 6);
  ExpectSays(err_, "--up-to 3 discards");
  EXPECT_EQ(Run({{Path(2)}, "", "test", false, 3}), 0) << err_;
  ExpectSays(err_, "MISSING: slots 4..6");
  ExpectSays(out_, "up to slot 3 and");
}

TEST_F(RecoverTest, NamesThatAShellWouldReadOtherwiseAreQuoted) {
  Write(2, {.round = 7, .tip = 6, .decided = 6});
  EXPECT_EQ(Run({{Path(2)}, dir_.Sub("it's $HOME"), "test", false}), 0) << err_;
  ExpectSays(out_, "mv -T '" + dir_.Sub("it'\\''s $HOME/node1") + "' ");
}

}  // namespace
}  // namespace cairn::offline
