#include "core/chain/note.h"

#include <gtest/gtest.h>

#include "core/chain/ed25519.h"

namespace cairn::chain {
namespace {

// Published with C2SP's signed-note.
constexpr std::string_view kSigner =
    "example.com/foo+530d903a+AekyeRrm56hApGFkyQR4ZCbV54Id2LKaANYcrnKv3U2k";
constexpr std::string_view kNote =
    "This is an example message.\n\n— example.com/foo "
    "Uw2QOkn8srV1yJGh2VYRlL1Tnagv1YEq6TfXppzi2ONncAlTgK7Ztg1ERYNZXsYjOBH3mFXmRKuwHjG1Yu72IneyaQM="
    "\n";

TEST(NoteTest, ReadsWhatOtherProgramsSign) {
  const std::optional<Verifier> signer = ParseVerifier(kSigner);
  ASSERT_TRUE(signer);
  EXPECT_EQ(signer->Format(), kSigner);
  const Result<Note> note = ParseNote(kNote);
  ASSERT_TRUE(note.ok()) << note.status().message();
  ASSERT_EQ(note->signatures.size(), 1U);
  const std::string& payload = note->signatures[0].payload;
  EXPECT_EQ(payload.substr(0, 4), signer->KeyId());
  EXPECT_TRUE(IsSignedBy(signer->key, note->text, std::string_view(payload).substr(4)));
  EXPECT_EQ(FormatNote(note.value()), kNote);
}

TEST(NoteTest, WhatIsCutOffOrWrittenInAnotherWayIsNoNote) {
  const std::size_t text = kNote.find("\n\n") + 2;
  for (std::size_t length = 0; length < kNote.size(); ++length) {
    EXPECT_EQ(ParseNote(kNote.substr(0, length)).ok(), length == text) << length;
  }
  const std::string note(kNote);
  EXPECT_FALSE(ParseNote(note + "\n").ok());
  EXPECT_FALSE(ParseNote(note + "- a AAAA\n").ok());
  EXPECT_FALSE(ParseNote(note + "— a AAB=\n").ok());
  EXPECT_FALSE(ParseNote(note + "— \xff AAAA\n").ok());
  EXPECT_FALSE(ParseNote(note + "— " + std::string(kMaxSignatureBytes, 'a') + " AAAA\n").ok());
}

TEST(NoteTest, AVerifierHasOneForm) {
  std::string text(kSigner);
  EXPECT_FALSE(ParseVerifier(""));
  EXPECT_FALSE(ParseVerifier("a+b"));
  EXPECT_FALSE(ParseVerifier(text + "="));
  text[text.find('+') + 1] = '6';  // another key id
  EXPECT_FALSE(ParseVerifier(text));
}

}  // namespace
}  // namespace cairn::chain
