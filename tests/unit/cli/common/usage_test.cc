#include "cli/common/usage.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "cli/render/render.h"
#include "unit/cli/command_fixture.h"

namespace cairn::cli {
namespace {

using UsageTest = CommandFixture;

TEST_F(UsageTest, AMistypedVerbIsNamedWithTheNearestOne) {
  EXPECT_EQ(Run({"stauts"}), 2);
  EXPECT_EQ(err_,
            "cairn: there is no command \"stauts\"; did you mean status? `cairn help` lists the "
            "commands\n");
  EXPECT_EQ(Run({"fault", "failLnk", "1", "2"}), 2);
  EXPECT_EQ(
      err_,
      "cairn fault: there is no command \"failLnk\"; did you mean failLink? `cairn help fault` "
      "lists the commands\n");
  EXPECT_EQ(Run({"xyzzyx-9", "k", "v"}), 2);
  EXPECT_EQ(err_, "cairn: there is no command \"xyzzyx-9\"; `cairn help` lists the commands\n");
}

TEST_F(UsageTest, WithJsonWrongWordsAreAnsweredWithOneJsonObject) {
  const std::vector<std::vector<std::string>> wrong = {
      {"stauts", "--json"},
      {"put", "k", "--json"},
      {"put", "--json=true"},
      {"put", "--json=1", "--", "--json=false"},
      {"--json"},
      {"put", "k", "v", "--timeout", "x", "--json"},
      {"chain", "--from", "no", "--json"},
      {"fault", "--json"},
      {"put", "k", "v", "w", "--json"}};
  for (const std::vector<std::string>& words : wrong) {
    EXPECT_EQ(Run(words), 2);
    EXPECT_EQ(err_, "");
    const text::Json json = text::Json::parse(out_);
    EXPECT_EQ(json["ok"], false) << out_;
    EXPECT_EQ(json["error"], "usage") << out_;
    EXPECT_FALSE(json["message"].get<std::string>().empty());
  }
}

TEST_F(UsageTest, TheOpOfAnErrorIsTheLastVerbBeforeAnOption) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases = {
      {{"backup", "verify", "--json"}, "verify"},
      {{"backup", "--json", "verify"}, "backup"},
      {{"fault", "--json", "failLink"}, "fault"},
      {{"--json", "put"}, "put"}};
  for (const auto& [words, op] : cases) {
    EXPECT_EQ(Run(words), 2);
    EXPECT_EQ(text::Json::parse(out_)["op"], op) << out_;
  }
}

TEST_F(UsageTest, WordsThatDoNotAskForJsonAreAnsweredInPlainText) {
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"put", "--json=false"}, {"put", "--", "--json"}}) {
    EXPECT_EQ(Run(words), 2);
    EXPECT_EQ(out_, "");
    EXPECT_NE(err_, "");
  }
}

TEST_F(UsageTest, AWordOfAnotherProgramLeadsToItsVerb) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases = {
      {{"rm", "k"}, "did you mean del?"},
      {{"member", "rm", "2"}, "did you mean remove?"},
      {{"failLink", "1", "2"}, "did you mean fault failLink?"},
      {{"--timeout", "5s", "stauts"}, "did you mean status?"},
      {{"help", "lease", "create"}, "did you mean grant?"}};
  for (const auto& [words, meant] : cases) {
    EXPECT_EQ(Run(words), 2);
    EXPECT_NE(err_.find(meant), std::string::npos) << err_;
  }
}

TEST_F(UsageTest, EachKindOfMistakeHasItsSentence) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"put", "cairn put: KEY and VALUE are missing"},
      {"compact", "cairn compact: REVISION is missing"},
      {"lease", "cairn lease: a command is missing: grant, keep-alive, ttl, revoke or list"},
      {"--timeout 5", "cairn: a command is missing"},
      {"put k v w", R"(cairn put: unexpected argument "w")"},
      {"get k --prefx", R"(cairn get: unknown option "--prefx"; did you mean --prefix?)"},
      {"put k -x",
       R"(cairn put: unknown option "-x", and VALUE is missing; write -- before an argument )"
       "that begins with a dash"},
      {"get k --node", "cairn get: --node needs a value: --node N"},
      {"get k --node 1 --node 2", "cairn get: --node is given more than once"},
      {"put k v --ttl 1500ms", "cairn put: --ttl: a lease lasts whole seconds, from 1s to 365d"},
      {"backup --json=0 verify", "cairn backup verify: FILE is missing"},
      {"lease grant soon",
       R"(cairn lease grant: TIME: "soon" is not a duration; write seconds, or a time such as 5s, )"
       "10m or 1h30m"}};
  for (const auto& [line, sentence] : cases) {
    EXPECT_EQ(Run(CLI::detail::split(line, ' ')), 2) << line;
    EXPECT_EQ(err_.substr(0, err_.find('\n')), sentence);
  }
  EXPECT_EQ(Run({"put", "k"}), 2);
  EXPECT_EQ(err_,
            "cairn put: VALUE is missing\nUsage: cairn put KEY VALUE [OPTIONS]\n"
            "`cairn help put` shows the options and examples.\n");
}

TEST_F(UsageTest, TheParsersOwnMessagesNameTheOptionAndEchoNoSecret) {
  for (const char* line : {"get k --node 10", "export --at 0", "chain --from x", "get k --stale",
                           "get k --raw=maybe", "get k --keys-only --count", "bench --op x"}) {
    const std::vector<std::string> words = CLI::detail::split(line, ' ');
    const std::string option = *std::ranges::find_if(
        words, [](const std::string& word) { return word.starts_with("--"); });
    EXPECT_EQ(Run(words), 2) << line;
    EXPECT_LT(err_.find(option.substr(0, option.find('='))), err_.find('\n')) << err_;
  }
  for (const char* option : {"--node", "--from"}) {
    EXPECT_EQ(Run({"chain", option, std::string(64, 'a')}), 2);
    EXPECT_EQ(err_.find("aaaa"), std::string::npos) << err_;
    EXPECT_EQ(Run({"chain", option, "\x1b[2J"}), 2);
    EXPECT_EQ(err_.find('\x1b'), std::string::npos) << err_;
  }
}

TEST_F(UsageTest, HelpIsNoError) {
  EXPECT_EQ(Run({"--help"}), 0);
  EXPECT_NE(out_.find("put"), std::string::npos);
  EXPECT_EQ(Run({"put", "--help", "--json"}), 0);
  EXPECT_NE(out_.find("KEY"), std::string::npos);
}

}  // namespace
}  // namespace cairn::cli
