#include "cli/terminal/line_editor.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <cstdio>

#include "cli/terminal/command_line.h"

namespace cairn::terminal {
namespace {

using Words = std::vector<std::string>;

TEST(CompletionTest, WritesWhatIsCertainAndListsTheRest) {
  const Words commands = {"printBlockchain", "printKVStore", "printQueue", "failLink(", "help"};
  EXPECT_EQ(Complete("pr", commands).text, "print");
  EXPECT_EQ(Complete("pr", commands).choices.size(), 3U);
  EXPECT_EQ(Complete("PRINTB", commands).text, "printBlockchain ");
  EXPECT_TRUE(Complete("PRINTB", commands).choices.empty());
  EXPECT_EQ(Complete("f", commands).text, "failLink(");
  EXPECT_EQ(Complete("x", commands).text, "x");
  EXPECT_TRUE(Complete("x", commands).choices.empty());
  EXPECT_EQ(Complete("", commands).choices.size(), 5U);
}

/// Standard input is this file, as long as the object lives.
class Input {
 public:
  explicit Input(int fd) : before_(::dup(STDIN_FILENO)) {
    EXPECT_GE(fd, 0);
    EXPECT_EQ(::dup2(fd, STDIN_FILENO), STDIN_FILENO);
    ::close(fd);
  }
  ~Input() {
    ::dup2(before_, STDIN_FILENO);
    ::close(before_);
  }
  Input(const Input&) = delete;
  Input& operator=(const Input&) = delete;

 private:
  int before_;
};

/// A pipe into which somebody has written all that he had to say.
int PipeWith(const std::string& text) {
  std::array<int, 2> ends{};
  EXPECT_EQ(::pipe(ends.data()), 0);
  EXPECT_EQ(::write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
  ::close(ends[1]);
  return ends[0];
}

TEST(LineEditorTest, FromAPipeComeTheLinesWithoutTheirEnds) {
  const std::string long_line(50'000, 'x');  // A pipe holds 64 KiB.
  const Input input(PipeWith("  first\t\n\n" + long_line + "\r\nwithout an end"));
  LineEditor editor("never shown> ", {"help"});
  EXPECT_FALSE(editor.interactive());
  EXPECT_EQ(editor.Next(), "  first\t");
  EXPECT_EQ(editor.Next(), "");
  EXPECT_EQ(editor.Next(), long_line);
  EXPECT_EQ(editor.Next(), "without an end");
  EXPECT_EQ(editor.Next(), std::nullopt);
  EXPECT_TRUE(editor.error().ok()) << editor.error().message();
}

TEST(LineEditorTest, InputThatCannotBeReadIsNotItsEnd) {
  const Input input(::open("/", O_RDONLY | O_CLOEXEC));
  LineEditor editor("", {});
  EXPECT_EQ(editor.Next(), std::nullopt);
  EXPECT_EQ(editor.error().message(), "Is a directory");
}

TEST(LineEditorTest, WhereNobodyIsAskedForALineOnlyTheLinesBesideAreWritten) {
  const Input input(PipeWith(""));
  LineEditor editor("never shown> ", {});
  ::testing::internal::CaptureStdout();
  editor.PrintAbovePrompt([] { std::printf("beside\n"); });
  EXPECT_EQ(::testing::internal::GetCapturedStdout(), "beside\n");
}

}  // namespace
}  // namespace cairn::terminal
