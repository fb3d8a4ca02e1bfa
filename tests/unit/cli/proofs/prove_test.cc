#include "cli/proofs/prove.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <sstream>

#include "cli/proofs/proof_file.h"
#include "cli/proofs/saved_head_commands.h"
#include "client/head_store.h"
#include "client/link/cluster_pin.h"
#include "core/chain/fork.h"
#include "storage/files/files.h"
#include "tests/unit/base/common/contains.h"
#include "tests/unit/core/chain/proof_stage.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::cli {
namespace {

using chain::ProofStage;

/// A folder with proof files, as a person keeps them.
class ProveVerbTest : public testing::Test {
 protected:
  struct Said {
    int code = -1;
    std::string out;
    std::string err;
  };

  static const ProofStage& Stage() {
    static const ProofStage stage;
    return stage;
  }

  std::string Keep(const std::string& name, const std::string& bytes) {
    const std::string path = directory_.Sub(name);
    EXPECT_TRUE(storage::ReplaceFile(path, bytes).ok());
    return path;
  }
  std::string KeepReceipt(const std::string& head, bool shown = true) {
    return Keep(
        "receipt",
        FormatProof(ProveRequest(Stage().archive(), Stage().At(20), 3, shown, head).value()));
  }
  std::string KeepHead(const ProofStage& stage, std::uint64_t size, std::uint64_t older) {
    return Keep("head" + std::to_string(size) + "." + std::to_string(older),
                FormatProof(ProveHead(stage.archive(), stage.At(size - 1), older,
                                      stage.HeadOf(size, {1, 4, 5}))
                                .value()));
  }

  static Said Run(std::vector<std::string> words, bool with_key = true) {
    if (with_key) {
      words.insert(words.end(), {"--cluster-key", Stage().trusted().cluster_key});
    }
    std::ostringstream out;
    std::ostringstream err;
    Streams streams = RealStreams();
    streams.out = &out;
    streams.err = &err;
    Said said;
    CLI::App app;
    AddProve(&app, &said.code, streams);
    AddSavedHeadCommands(app.add_subcommand("head"), &said.code, streams);
    app.parse(std::vector<std::string>(words.rbegin(), words.rend()));
    said.out = out.str();
    said.err = err.str();
    return said;
  }

 private:
  storage::TempDirectory directory_;
};

TEST_F(ProveVerbTest, AReceiptThatHoldsSaysWhatItShows) {
  const std::string path = KeepReceipt(Stage().HeadOf(40, {1, 4, 5}));
  const Said said = Run({"prove", "verify", path});
  EXPECT_EQ(said.code, 0) << said.err;
  EXPECT_TRUE(Contains(said.out, "put \"key 3\" = \"value\"")) << said.out;
  EXPECT_TRUE(Contains(said.out, "slot 20, ")) << said.out;
  EXPECT_TRUE(Contains(said.out, "40 blocks, signed by nodes 1, 4 and 5 of 5 members")) << said.out;
  EXPECT_TRUE(Contains(Run({"prove", "verify", "--json", path}).out, R"("key":"key 3")"));
}

TEST(HeadTextTest, OneMemberIsSingular) {
  chain::VerifiedProof proven;
  proven.head.signed_at[1] = 1;
  proven.signers[1] = {};
  EXPECT_TRUE(Contains(HeadText(proven), "signed by node 1 of 1 member, ")) << HeadText(proven);
}

TEST_F(ProveVerbTest, AReceiptIsOfTheKeyValueSlotAndTimeThatAreDemanded) {
  const std::string path = KeepReceipt(Stage().HeadOf(40, {1, 4, 5}), false);
  const std::string value = Keep("value", "value");
  const std::string other = Keep("other", "other");
  EXPECT_EQ(Run({"prove", "verify", path, "--key", "key 3", "--value", value, "--slot", "20"}).code,
            0);
  EXPECT_EQ(Run({"prove", "verify", path, "--value", other}).code, 6);
  EXPECT_EQ(Run({"prove", "verify", path, "--key", "key 4"}).code, 6);
  EXPECT_EQ(Run({"prove", "verify", path, "--slot", "21"}).code, 6);
  EXPECT_EQ(Run({"prove", "verify", path, "--max-age", "60"}).code, 6);
  EXPECT_EQ(Run({"prove", "verify", path, "--witness", "x"}).code, 2);
  EXPECT_TRUE(Contains(Run({"prove", "verify", path}).out, "a value that is not shown"));
}

TEST_F(ProveVerbTest, AWrongFileHasOneSentence) {
  chain::Proof proof = ReadProof(KeepReceipt(Stage().HeadOf(40, {1, 4, 5}))).value();
  proof.head = Stage().HeadOf(40, {1, 4});
  const std::string path = Keep("few", FormatProof(proof));
  const Said said = Run({"prove", "verify", path});
  EXPECT_EQ(said.code, 6);
  EXPECT_EQ(said.err, "cairn prove verify: " + path +
                          ": 2 of 5 members signed the head of 40 blocks, and 3 must\n");
  EXPECT_EQ(Run({"prove", "verify", path}, false).code, 2);
  EXPECT_EQ(Run({"prove", "verify", path + "x"}).code, 2);
}

TEST_F(ProveVerbTest, AProofIsComparedWithTheHeadThatTheUserRemembers) {
  const std::string state = Keep("state", "") + ".d";
  ::setenv("XDG_STATE_HOME", state.c_str(), 1);
  const std::string known = KeepHead(Stage(), 30, 0);
  const ProofFile file = OpenProof(known, Stage().trusted()).value();
  const client::HeadStore memory(client::StateDirectory("heads"));
  ASSERT_TRUE(memory.Update(file.proof, file.verified).ok());
  EXPECT_TRUE(Contains(Run({"prove", "verify", known}).out, "agrees with the head of 30 blocks"));
  EXPECT_TRUE(
      Contains(Run({"prove", "verify", KeepHead(Stage(), 38, 0)}).out, "not compared with"));
  const Said forked = Run({"prove", "verify", KeepHead(ProofStage("rewritten"), 30, 0)});
  EXPECT_EQ(forked.code, 6);
  EXPECT_TRUE(Contains(forked.err, "somebody rewrote the history; the evidence is in " + state))
      << forked.err;
  ::unsetenv("XDG_STATE_HOME");
}

TEST_F(ProveVerbTest, ShowPrintsTheKeyThatAPersonCompares) {
  const Said said = Run({"prove", "show", KeepReceipt(Stage().HeadOf(40, {1, 4, 5}))}, false);
  EXPECT_EQ(said.code, 0) << said.err;
  EXPECT_TRUE(Contains(said.out, Stage().trusted().cluster_key)) << said.out;
}

TEST_F(ProveVerbTest, HeadsContinueEachOtherOrAreEvidenceOfAFork) {
  const std::string old = KeepHead(Stage(), 30, 0);
  const std::string evidence = Keep("evidence", "");
  EXPECT_EQ(Run({"head", "check", old, KeepHead(Stage(), 38, 30)}).code, 0);
  EXPECT_EQ(Run({"head", "check", old, KeepHead(Stage(), 38, 0)}).code, 2);
  const ProofStage rewritten("rewritten");
  const Said said = Run({"head", "check", old, KeepHead(rewritten, 38, 30), "--out", evidence});
  EXPECT_EQ(said.code, 6);
  EXPECT_TRUE(Contains(said.err, "nodes 1, 4 and 5 signed both")) << said.err;
  EXPECT_TRUE(Contains(Run({"head", "check", old, KeepHead(rewritten, 38, 30), "--out", old}).err,
                       "replaces no file"));
  const Said judged = Run({"head", "evidence", evidence});
  EXPECT_EQ(judged.code, 0) << judged.err;
  const chain::Proof head = ReadProof(old).value();
  EXPECT_EQ(Run({"head", "evidence", Keep("none", chain::FormatFork({head, head}))}).code, 6);
}

TEST_F(ProveVerbTest, AWitnessGetsAHeadAndItsSignatureIsJoined) {
  const std::string path = KeepHead(Stage(), 38, 30);
  const chain::Proof before = ReadProof(path).value();
  const Said body = Run({"head", "witness", path, "--old", "30"}, false);
  EXPECT_EQ(body.code, 0) << body.err;
  EXPECT_EQ(body.out.find("old 30\n"), 0U) << body.out;
  EXPECT_TRUE(body.out.ends_with("\n\n" + before.head)) << body.out;
  EXPECT_EQ(Run({"head", "witness", path, "--old", "29"}, false).code, 2);

  const chain::SignerSeed seed = chain::SeedOf("witness");
  const chain::Verifier witness{"example.org/w", chain::SignatureType::kCosignature,
                                chain::DerivePublicKey(seed)};
  const chain::Head head = chain::ParseHead(chain::ParseNote(before.head)->text).value();
  const std::string line =
      chain::FormatNote({"", {chain::MakeCosignatureLine(witness, chain::Cosign(head, seed, 7))}})
          .substr(1);
  EXPECT_EQ(Run({"prove", "verify", path, "--witness", witness.Format()}).code, 6);
  EXPECT_EQ(Run({"head", "join", path, Keep("line", line)}, false).code, 0);
  EXPECT_EQ(Run({"prove", "verify", path, "--witness", witness.Format()}).code, 0);
}

}  // namespace
}  // namespace cairn::cli
