#include "base/text/lines.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace cairn::text {
namespace {

using Lines = std::vector<std::string>;

/// The lines, and the error if there is one.
Lines Read(std::string_view bytes, std::size_t piece) {
  Lines lines;
  LineReader reader;
  while (!reader.ended()) {
    reader.Add(bytes.substr(0, piece));
    bytes.remove_prefix(std::min(piece, bytes.size()));
    while (const std::optional<Line> line = reader.Next()) {
      lines.emplace_back(line->text);
      EXPECT_EQ(line->number, lines.size());
    }
  }
  if (!reader.error().ok()) {
    lines.push_back(reader.error().message());
  }
  return lines;
}

std::string Utf16(std::u16string_view text, bool big) {
  std::string bytes;
  for (const char16_t unit : text) {
    bytes.push_back(static_cast<char>(big ? unit >> 8 : unit));
    bytes.push_back(static_cast<char>(big ? unit : unit >> 8));
  }
  return bytes;
}

TEST(LineReaderTest, EveryFormGivesTheSameLinesInPiecesOfAnySize) {
  const Lines forms = {"a ä\n\n€😀\n", "a ä\r\n\r\n€😀", "\ufeffa ä\r\r\n\n\ufeff€😀\r\n"};
  for (const std::string& form : forms) {
    for (std::size_t piece = 1; piece <= form.size(); ++piece) {
      EXPECT_EQ(Read(form, piece), (Lines{"a ä", "", "€😀"})) << form << " by " << piece;
    }
  }
}

TEST(LineReaderTest, OtherBytesStayAsTheyAre) {
  EXPECT_EQ(Read("\xff a\tb\xe9 \n", 1), Lines{"\xff a\tb\xe9 "});
  EXPECT_EQ(Read("", 1), Lines{});
}

TEST(LineReaderTest, Utf16IsRefusedWithTheCommandThatConvertsIt) {
  for (const bool big : {false, true}) {
    for (const char16_t* text : {u"a\nb", u"\ufeffa\r\n", u"\ufeff\na", u"— a"}) {
      const Lines lines = Read(Utf16(text, big), 1);
      ASSERT_EQ(lines.size(), 1U);
      EXPECT_NE(lines[0].find("iconv -f UTF-16 -t UTF-8"), std::string::npos) << lines[0];
    }
  }
}

TEST(LineReaderTest, ACarriageReturnAloneDoesNotHideLinesInAComment) {
  for (const char* text : {"# a\rput b 1\r", "# a\rput b 1\r\n"}) {
    EXPECT_EQ(Read(text, 3),
              Lines{"line 1 has a CR without LF; convert the line ends with `tr '\\r' '\\n'`"});
  }
}

TEST(LineReaderTest, ALineIsRefusedAsSoonAsItIsTooLong) {
  LineReader reader;
  reader.Add(std::string(kMaxLineBytes, 'x'));
  EXPECT_FALSE(reader.Next() || reader.ended());
  reader.Add("x");
  EXPECT_FALSE(reader.Next());
  EXPECT_EQ(reader.error().code(), Code::kUsage);
}

TEST(BareTextTest, OnlyWhatSurroundsTheLinesGoes) {
  EXPECT_EQ(TrimLines("\r\n  a  b \r\n \r\n\r\n\t# c\r\n\r\n").value(), "a  b\n\n\n# c\n");
  EXPECT_EQ(TrimLines(" \n").value(), "");
}

}  // namespace
}  // namespace cairn::text
