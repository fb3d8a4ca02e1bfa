#include "net/codec/legacy_texts.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>

#include "api/erasure.h"
#include "api/situation.h"
#include "base/common/version.h"
#include "net/codec/client_codec.h"
#include "proto/client.pb.h"
#include "unit/net/random_messages.h"

namespace cairn::net {
namespace {

using api::NoteCode;

/// Encodes the reply, lets `edit` change it on the wire, and decodes it.
template <typename Body, typename Edit>
Body Transmitted(const Body& body, const Edit& edit) {
  wire::ReplyEnvelope envelope;
  EXPECT_TRUE(
      envelope.ParseFromString(testing::ReplyFrame({.cluster = {}, .node = 1}, 1, {body}).value()));
  edit(*envelope.mutable_replies(0));
  const std::string frame = envelope.SerializeAsString();
  ReplyDecoder decoder;
  EXPECT_TRUE(decoder.Open(frame).ok());
  return std::get<Body>(decoder.Next().value().body);
}

Reason ReasonFromReleasedNode(Code code, const std::string& message) {
  return Transmitted(api::AnswerOf({code, message}),
                     [](wire::Reply& reply) { reply.mutable_answer()->clear_reason(); })
      .reason;
}

api::StatusReport ReportWithNote(const std::string& note) {
  api::StatusReport report;
  report.replica.node = 1;
  report.notes = {"verifies the blocks from before its start: 1 of 2", note};
  return report;
}

api::CodedNotes CodesFromReleasedNode(const std::string& note) {
  return Transmitted(ReportWithNote(note),
                     [](wire::Reply& reply) { reply.mutable_status()->clear_coded_notes(); })
      .coded_notes;
}

// Releases 0.1 and 0.2 send none of these answers.
TEST(LegacyTextsTest, AnswersOfReleasedNodesGetTheirReason) {
  for (const std::string unknown : {"the version of its program" /* 0.3, 0.4 */, "its release"}) {
    EXPECT_EQ(
        ReasonFromReleasedNode(
            Code::kUnavailable,
            "node 3 is not connected to the leader, so " + unknown +
                " is unknown: start it, or leave it out with --without 3; nothing was changed"),
        Reason::kUpgradeRefused);
  }
  for (const std::string binary :
       {"a program that speaks it" /* 0.3, 0.4 */, "a release that supports it"}) {
    EXPECT_EQ(ReasonFromReleasedNode(Code::kUsage,
                                     "a value of more than 1 MiB needs cluster version 2. Run " +
                                         binary + " on every node, then: cairn upgrade"),
              Reason::kNeedsVersion);
  }
  EXPECT_EQ(ReasonFromReleasedNode(
                Code::kCompacted,
                "the request at slot 7 is pruned, so it gets no new receipt without --archive DIR; "
                "`cairn receipt refresh FILE` renews one that was made before"),
            Reason::kNeedsArchive);
  EXPECT_EQ(ReasonFromReleasedNode(Code::kCompacted,
                                   "the request at slot 7 is pruned with its hash, so it gets no "
                                   "new receipt; one that was made before still verifies"),
            Reason::kNone);
  EXPECT_EQ(
      ReasonFromReleasedNode(Code::kUsage, "the key \"a needs cluster version 2\" is put twice"),
      Reason::kNone);
}

TEST(LegacyTextsTest, NotesOfReleasedNodesGetTheirCode) {
  for (const auto& [code, note] :
       {std::pair{NoteCode::kDelay, "its messages are delayed: to node 2 50 ms (delay 0 ends it)"},
        {NoteCode::kHoldAccepted, "holds back each Accepted (release ends it)"},
        {NoteCode::kHoldPromise, "holds back each Promise (release ends it)"},
        {NoteCode::kHoldDecided, "holds back what it knows as decided (release ends it)"},
        {NoteCode::kPause, "is paused (resume ends it)"},
        {NoteCode::kCrashBefore, "dies before its next commit (crash off ends it)"},
        {NoteCode::kCrashAfter, "dies after its next commit (crash off ends it)"},
        {NoteCode::kSlowDisk, "each commit takes 9 ms longer (slowDisk 0 ends it)"},
        {NoteCode::kFullDisk, "treats its disk as full (fullDisk off ends it)"},
        {NoteCode::kLostProofs, "NO PROOFS: a receipt needs 2 of the 3 keys that verifiers know"},
        // Only 0.5:
        {NoteCode::kCrashBefore, "dies before it commits write 3 (crash off ends it)"},
        // Only 0.2:
        {NoteCode::kDelay, "what it says is delayed: to node 2 50 ms (delay 0 ends it)"},
        {NoteCode::kSlowDisk, "each commit is made to take 9 ms longer (slowDisk 0 ends it)"},
        {NoteCode::kFullDisk, "is made to take its disk for full (fullDisk off ends it)"}}) {
    EXPECT_EQ(CodesFromReleasedNode(note), (api::CodedNotes{{code, note}}));
  }
  EXPECT_EQ(CodesFromReleasedNode("is erasing pruned values from /d/state"),
            (api::CodedNotes{{NoteCode::kErasing, "/d/state"}}));
  EXPECT_EQ(CodesFromReleasedNode("may still have pruned values in /d/quarantine"),
            (api::CodedNotes{{NoteCode::kLeftovers, "/d/quarantine"}}));
}

TEST(LegacyTextsTest, TheTextOfANewerNodeIsIgnoredAndUnknownValuesAreHarmless) {
  const api::Answer answer = api::AnswerOf(NeedsVersion("it", 2));
  for (const auto& [sent, decoded] : {std::pair{0U, 0U}, {200U, 200U}, {258U, 0U}}) {
    const auto set = [value = sent](wire::Reply& reply) {
      reply.mutable_answer()->set_reason(value);
    };
    EXPECT_EQ(static_cast<std::uint32_t>(Transmitted(answer, set).reason), decoded);
  }
  api::StatusReport report = ReportWithNote("is paused (resume ends it)");
  report.AddNote(NoteCode{200}, "a note of a later release");
  EXPECT_EQ(Transmitted(report, [](wire::Reply&) {}).coded_notes, report.coded_notes);
}

// The other phrases are pinned in upgrade_test.cc, stops_test.cc and pruned_backup_test.py.
TEST(LegacyTextsTest, NodesKeepThePhrasesThatReleasedClientsMatch) {
  EXPECT_EQ(LegacyReasonOf(Code::kUsage, NeedsVersion("it", 2).message()), Reason::kNeedsVersion);
  EXPECT_TRUE(api::Describe(api::LostProofs{{1}, {2, 3}, {}}).starts_with("NO PROOFS: "));
  EXPECT_EQ(api::kErasingNote, "is erasing pruned values from ");
  EXPECT_EQ(api::kLeftoverNote, "may still have pruned values in ");
}

}  // namespace
}  // namespace cairn::net
