#include "cli/proofs/saved_head_commands.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "base/common/coding.h"
#include "base/text/input_error.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/proofs/proof_file.h"
#include "core/chain/demands.h"
#include "core/chain/fork.h"
#include "core/chain/known_head.h"
#include "core/chain/note.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kMaxForkBytes = 3 * chain::kMaxProofBytes;  // Fits two proofs in base64.

struct SavedHeadArgs {
  std::string file;
  std::string other;
  std::string out;
  std::uint64_t old_size = 0;
  TrustArgs trust;
  bool json = false;
};

struct SavedHeadResult {
  Status status;
  std::string text;                        ///< Plain output, without a final newline.
  text::Json json = text::Json::object();  ///< Fields besides ok, error and message.
};

std::string HeadSizeText(const chain::VerifiedProof& verified) {
  return text::CountText(verified.head.head.size) + " blocks";
}

/// Prints the result as text or JSON, and returns the exit code.
int PrintSavedHeadResult(const Streams& streams, const SavedHeadArgs& args,
                         const std::string& command, const SavedHeadResult& result) {
  const Status& status = result.status;
  if (args.json) {
    text::Json json{{"ok", status.ok()}};
    json["error"] =
        status.ok() ? text::Json(nullptr) : text::Json(std::string(CodeName(status.code())));
    json.update(result.json);
    json["message"] = status.ok() ? result.text : status.message();
    *streams.out << text::Dump(json) << "\n";
  } else if (status.ok()) {
    *streams.out << result.text << "\n";
  } else {
    *streams.err << "cairn head " << command << ": " << status.message() << "\n";
  }
  return FinishOutput(streams, status.code());
}

std::string ForkText(const chain::VerifiedProof& older, const chain::VerifiedProof& newer) {
  const std::vector<NodeId> both = chain::CommonSigners(older, newer);
  return "two histories of one cluster: the head of " + HeadSizeText(older) + " and that of " +
         HeadSizeText(newer) + " exclude each other" +
         (both.empty() ? "; no member signed both with one key"
                       : "; " + text::NodesText(both) + " signed both");
}

text::Json ForkJson(const chain::VerifiedProof& older, const chain::VerifiedProof& newer) {
  return {{"older", older.head.head.size},
          {"newer", newer.head.head.size},
          {"signed_both", chain::CommonSigners(older, newer)}};
}

SavedHeadResult ReportFork(const ProofFile& older, const ProofFile& newer, const std::string& out) {
  std::string text = ForkText(older.verified, newer.verified);
  if (out.empty()) {
    text += "; add -o FILE to keep the evidence";
  } else {
    const Status written =
        offline::WriteOutput(out, kNewProof, chain::FormatFork({older.proof, newer.proof}));
    text += written.ok() ? "; the evidence is in " + out : "; " + written.message();
  }
  return {Status::Integrity(text), "", ForkJson(older.verified, newer.verified)};
}

SavedHeadResult CheckHeads(const SavedHeadArgs& args) {
  const Result<chain::TrustAnchors> trusted = ResolveTrust(args.trust);
  if (!trusted.ok()) {
    return {trusted.status(), ""};
  }
  Result<ProofFile> older = OpenProof(args.file, trusted.value());
  Result<ProofFile> newer = OpenProof(args.other, trusted.value());
  for (const auto* file : {&older, &newer}) {
    if (!file->ok()) {
      return {Status(file->status().code(),
                     (file == &older ? args.file : args.other) + ": " + file->status().message()),
              ""};
    }
  }
  if (older->verified.head.head.size > newer->verified.head.head.size) {
    std::swap(older, newer);
  }
  const text::Json sizes = {{"older", older->verified.head.head.size},
                            {"newer", newer->verified.head.head.size}};
  chain::VerifiedProof later = newer->verified;
  Status keys = chain::CheckAgainstKnownHead(older->verified, newer->proof, &later);
  keys = keys.ok() && later.abandoned_at != 0 ? chain::CheckNotRecovered(later) : keys;
  switch (chain::CompareHeads(older->verified, newer->verified)) {
    case chain::HeadRelation::kSame:
      return {keys, "both are the head of " + HeadSizeText(older->verified), sizes};
    case chain::HeadRelation::kExtends:
      return {keys,
              "the history of " + HeadSizeText(newer->verified) + " continues that of " +
                  HeadSizeText(older->verified),
              sizes};
    case chain::HeadRelation::kForked:
      return ReportFork(older.value(), newer.value(), args.out);
    case chain::HeadRelation::kUnknown:
      break;
  }
  const std::string size = std::to_string(older->verified.head.head.size);
  return {Status::Usage("the newer file does not show what its history was at " + size +
                        " blocks; `cairn head --since " + size +
                        " -o FILE` asks the cluster for a head that does"),
          "", sizes};
}

SavedHeadResult CheckEvidence(const SavedHeadArgs& args) {
  const Result<chain::TrustAnchors> trusted = ResolveTrust(args.trust);
  if (!trusted.ok()) {
    return {trusted.status(), ""};
  }
  const Result<std::string> bytes = ReadSignedText(args.file, kMaxForkBytes);
  if (!bytes.ok()) {
    return {bytes.status(), ""};
  }
  const Result<chain::ForkEvidence> fork = chain::ParseFork(bytes.value());
  if (!fork.ok()) {
    return {fork.status(), ""};
  }
  const Result<chain::VerifiedProof> older = chain::CheckProof(fork->older, trusted.value());
  const Result<chain::VerifiedProof> newer = chain::CheckProof(fork->newer, trusted.value());
  if (!older.ok() || !newer.ok()) {
    return {older.ok() ? newer.status() : older.status(), ""};
  }
  if (older->head.head.size > newer->head.head.size ||
      chain::CompareHeads(older.value(), newer.value()) != chain::HeadRelation::kForked) {
    return {Status::Integrity("the two heads in this file do not exclude each other"), ""};
  }
  return {Status::Ok(), "this holds: " + ForkText(older.value(), newer.value()),
          ForkJson(older.value(), newer.value())};
}

/// Builds the body of an add-checkpoint request (C2SP tlog-witness).
SavedHeadResult BuildWitnessRequest(const SavedHeadArgs& args) {
  const Result<chain::Proof> proof = ReadProof(args.file);
  if (!proof.ok()) {
    return {proof.status(), ""};
  }
  if (args.old_size != 0 && proof->older.size != args.old_size) {
    const std::string size = std::to_string(args.old_size);
    return {Status::Usage("the file does not show what the history was at " + size +
                          " blocks; `cairn head --since " + size +
                          " -o FILE` asks the cluster for a head that does"),
            ""};
  }
  std::string body = "old " + std::to_string(args.old_size) + "\n";
  if (args.old_size != 0) {
    for (const Hash& hash : proof->older.path) {
      body += text::Base64(ViewOf(hash.bytes)) + "\n";
    }
  }
  body += "\n" + proof->head;
  // PrintSavedHeadResult adds the final newline.
  return {Status::Ok(), body.substr(0, body.size() - 1), {{"request", body}}};
}

/// Verifies a proof file against the keys that the file itself names.
Status CheckProofBytes(const std::string& bytes) {
  const Result<chain::Proof> proof = chain::ParseProof(bytes);
  return proof.ok()
             ? chain::CheckProof(proof.value(), chain::ClaimedAnchors(proof.value())).status()
             : proof.status();
}

Result<std::vector<chain::NoteSignature>> ReadSignatures(const std::string& path) {
  const Result<std::string> lines = ReadSignedText(path, chain::kMaxProofBytes);
  if (lines.ok() && lines->empty()) {
    return Status::Usage("the file is empty; ask the witness again");
  }
  Result<std::vector<chain::NoteSignature>> signatures =
      lines.ok() ? chain::ParseSignatures(lines.value()) : lines.status();
  for (std::size_t i = 0; signatures.ok() && i < signatures->size(); ++i) {
    if (const Status form = chain::CheckSignatureForm(signatures->at(i)); !form.ok()) {
      return Status::Integrity("line " + std::to_string(i + 1) + ": " + form.message());
    }
  }
  return signatures;
}

SavedHeadResult JoinSignatures(const SavedHeadArgs& args) {
  const auto refuse = [&args](const std::string& what, const Status& reason) {
    return SavedHeadResult{text::AppendClause(Status(reason.code(), what + ": " + reason.message()),
                                              args.file + " was not changed"),
                           ""};
  };
  Result<chain::Proof> proof = ReadProof(args.file);
  const Status before =
      proof.ok() ? CheckProofBytes(chain::FormatProof(proof.value())) : proof.status();
  if (!before.ok()) {
    return refuse(args.file, before);
  }
  const auto signatures = ReadSignatures(args.other);
  if (!signatures.ok()) {
    return refuse(args.other, signatures.status());
  }
  chain::Note joined = chain::ParseNote(proof->head).value();
  std::vector<std::string> names;
  for (const chain::NoteSignature& signature : signatures.value()) {
    if (std::ranges::find(joined.signatures, signature) == joined.signatures.end()) {
      joined.signatures.push_back(signature);
      names.push_back(signature.name);
    }
  }
  chain::Proof with_lines = std::move(proof).value();
  with_lines.head = chain::FormatNote(joined);
  const std::string bytes = chain::FormatProof(with_lines);
  if (const Status after = CheckProofBytes(bytes); !after.ok()) {
    return refuse("the proof would not verify with these signatures", after);
  }
  const Status written = offline::WriteOutput(args.file, kEditedProof, bytes);
  return {written,
          names.empty() ? args.file + " already has these signatures"
                        : args.file + " has the signature of " +
                              text::EscapeForTerminal(text::JoinWords(names)) + " now",
          {{"added", names}}};
}

}  // namespace

void AddSavedHeadCommands(CLI::App* head, int* exit_code, const Streams& streams) {
  std::shared_ptr<SavedHeadArgs> args;
  const auto add = [&](const std::string& name, const char* what,
                       SavedHeadResult (*run)(const SavedHeadArgs&)) {
    // The parser fills in $CAIRN_CLUSTER_KEY for all commands, which would replace a shared flag.
    args = std::make_shared<SavedHeadArgs>();
    CLI::App* command = head->add_subcommand(name, what);
    command->add_flag("--json", args->json, "print JSON");
    command->callback([=] { *exit_code = PrintSavedHeadResult(streams, *args, name, run(*args)); });
    return command;
  };
  CLI::App* check = add(
      "check", "Check whether one saved head continues another; exit code 6 if not", CheckHeads);
  check->add_option("OLD", args->file, "the older proof file")->required()->type_name("FILE");
  check->add_option("NEW", args->other, "the newer proof file")->required()->type_name("FILE");
  check->add_option("-o,--out", args->out, "where to write the evidence of a fork")
      ->type_name("FILE");
  AddTrustOptions(check, &args->trust);
  CLI::App* evidence =
      add("evidence", "Check the evidence that somebody signed two histories", CheckEvidence);
  evidence->add_option("FILE", args->file, "what `cairn head check -o` wrote")->required();
  AddTrustOptions(evidence, &args->trust);
  CLI::App* witness = add("witness", "Print a head as an add-checkpoint request for a C2SP witness",
                          BuildWitnessRequest);
  witness->add_option("FILE", args->file, "the proof file")->required();
  witness->add_option("--old", args->old_size, "the size that the witness knows (0: none)")
      ->type_name("SIZE");
  CLI::App* join =
      add("join", "Add the signatures that a witness returned to a proof file", JoinSignatures);
  join->add_option("FILE", args->file, "the proof file")->required();
  join->add_option("LINES", args->other, "the file with the signatures")
      ->required()
      ->type_name("FILE");
}

}  // namespace cairn::cli
