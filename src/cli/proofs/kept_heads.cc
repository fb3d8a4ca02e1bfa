#include "cli/proofs/kept_heads.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "base/common/coding.h"
#include "base/text/json.h"
#include "base/text/mistake.h"
#include "base/text/text.h"
#include "cli/proofs/proof_file.h"
#include "config/file_edit.h"
#include "core/chain/demands.h"
#include "core/chain/fork.h"
#include "core/chain/known_head.h"
#include "core/chain/note.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kMaxForkBytes = 3 * chain::kMaxProofBytes;  // Fits two proofs in base64.

struct HeadWords {
  std::string file;
  std::string other;
  std::string out;
  std::uint64_t old_size = 0;
  TrustWords trust;
  bool json = false;
};

struct Answer {
  Status status;
  std::string text;                        ///< Plain output, without a final newline.
  text::Json json = text::Json::object();  ///< Fields besides ok, error and message.
};

std::string Blocks(const chain::Proven& proven) {
  return text::CountText(proven.head.head.size) + " blocks";
}

/// Prints the result as text or JSON, and returns the exit code.
int Say(const Streams& streams, const HeadWords& words, const std::string& verb,
        const Answer& answer) {
  const Status& status = answer.status;
  if (words.json) {
    text::Json json{{"ok", status.ok()}};
    json["error"] =
        status.ok() ? text::Json(nullptr) : text::Json(std::string(CodeName(status.code())));
    json.update(answer.json);
    json["message"] = status.ok() ? answer.text : status.message();
    *streams.out << text::Dump(json) << "\n";
  } else if (status.ok()) {
    *streams.out << answer.text << "\n";
  } else {
    *streams.err << "cairn head " << verb << ": " << status.message() << "\n";
  }
  return Written(streams, status.code());
}

std::string ForkText(const chain::Proven& older, const chain::Proven& newer) {
  const std::vector<NodeId> both = chain::SignersOfBoth(older, newer);
  return "two histories of one cluster: the head of " + Blocks(older) + " and that of " +
         Blocks(newer) + " exclude each other" +
         (both.empty() ? "; no member signed both with one key"
                       : "; " + text::NodesText(both) + " signed both");
}

text::Json ForkJson(const chain::Proven& older, const chain::Proven& newer) {
  return {{"older", older.head.head.size},
          {"newer", newer.head.head.size},
          {"signed_both", chain::SignersOfBoth(older, newer)}};
}

Answer SayFork(const ProofFile& older, const ProofFile& newer, const std::string& out) {
  std::string text = ForkText(older.proven, newer.proven);
  if (out.empty()) {
    text += "; add -o FILE to keep the evidence";
  } else {
    const Status written = SaveNewProof(out, chain::FormatFork({older.proof, newer.proof}));
    text += written.ok() ? "; the evidence is in " + out : "; " + written.message();
  }
  return {Status::Integrity(text), "", ForkJson(older.proven, newer.proven)};
}

Answer CheckHeads(const HeadWords& words) {
  const Result<chain::Trusted> trusted = TrustedOf(words.trust);
  if (!trusted.ok()) {
    return {trusted.status(), ""};
  }
  Result<ProofFile> older = OpenProof(words.file, trusted.value());
  Result<ProofFile> newer = OpenProof(words.other, trusted.value());
  for (const auto* file : {&older, &newer}) {
    if (!file->ok()) {
      return {Status(file->status().code(),
                     (file == &older ? words.file : words.other) + ": " + file->status().message()),
              ""};
    }
  }
  if (older->proven.head.head.size > newer->proven.head.head.size) {
    std::swap(older, newer);
  }
  const text::Json sizes = {{"older", older->proven.head.head.size},
                            {"newer", newer->proven.head.head.size}};
  chain::Proven later = newer->proven;
  Status keys = chain::CheckAgainstKnownHead(older->proven, newer->proof, &later);
  keys = keys.ok() && later.abandoned != 0 ? chain::CheckNotRecovered(later) : keys;
  switch (chain::Compare(older->proven, newer->proven)) {
    case chain::Kinship::kSame:
      return {keys, "both are the head of " + Blocks(older->proven), sizes};
    case chain::Kinship::kContinues:
      return {
          keys,
          "the history of " + Blocks(newer->proven) + " continues that of " + Blocks(older->proven),
          sizes};
    case chain::Kinship::kForked:
      return SayFork(older.value(), newer.value(), words.out);
    case chain::Kinship::kUnknown:
      break;
  }
  const std::string size = std::to_string(older->proven.head.head.size);
  return {Status::Usage("the newer file does not show what its history was at " + size +
                        " blocks; `cairn head --since " + size +
                        " -o FILE` asks the cluster for a head that does"),
          "", sizes};
}

Answer CheckEvidence(const HeadWords& words) {
  const Result<chain::Trusted> trusted = TrustedOf(words.trust);
  if (!trusted.ok()) {
    return {trusted.status(), ""};
  }
  const Result<std::string> bytes = ReadSignedText(words.file, kMaxForkBytes);
  if (!bytes.ok()) {
    return {bytes.status(), ""};
  }
  const Result<chain::Fork> fork = chain::ParseFork(bytes.value());
  if (!fork.ok()) {
    return {fork.status(), ""};
  }
  const Result<chain::Proven> older = chain::CheckProof(fork->older, trusted.value());
  const Result<chain::Proven> newer = chain::CheckProof(fork->newer, trusted.value());
  if (!older.ok() || !newer.ok()) {
    return {older.ok() ? newer.status() : older.status(), ""};
  }
  if (older->head.head.size > newer->head.head.size ||
      chain::Compare(older.value(), newer.value()) != chain::Kinship::kForked) {
    return {Status::Integrity("the two heads in this file do not exclude each other"), ""};
  }
  return {Status::Ok(), "this holds: " + ForkText(older.value(), newer.value()),
          ForkJson(older.value(), newer.value())};
}

/// Builds the body of an add-checkpoint request (C2SP tlog-witness).
Answer BodyForWitness(const HeadWords& words) {
  const Result<chain::Proof> proof = ReadProof(words.file);
  if (!proof.ok()) {
    return {proof.status(), ""};
  }
  if (words.old_size != 0 && proof->older.size != words.old_size) {
    const std::string size = std::to_string(words.old_size);
    return {Status::Usage("the file does not show what the history was at " + size +
                          " blocks; `cairn head --since " + size +
                          " -o FILE` asks the cluster for a head that does"),
            ""};
  }
  std::string body = "old " + std::to_string(words.old_size) + "\n";
  if (words.old_size != 0) {
    for (const Hash& hash : proof->older.path) {
      body += text::Base64(ViewOf(hash.bytes)) + "\n";
    }
  }
  body += "\n" + proof->head;
  // PrintSavedHeadResult adds the final newline.
  return {Status::Ok(), body.substr(0, body.size() - 1), {{"request", body}}};
}

/// Verifies a proof file against the keys that the file itself names.
Status CheckFile(const std::string& bytes) {
  const Result<chain::Proof> proof = chain::ParseProof(bytes);
  return proof.ok() ? chain::CheckProof(proof.value(), chain::ClaimedBy(proof.value())).status()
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

Answer JoinSignatures(const HeadWords& words) {
  const auto refuse = [&words](const std::string& what, const Status& why) {
    return Answer{text::WithClause(Status(why.code(), what + ": " + why.message()),
                                   words.file + " was not changed"),
                  ""};
  };
  Result<chain::Proof> proof = ReadProof(words.file);
  const Status before = proof.ok() ? CheckFile(chain::FormatProof(proof.value())) : proof.status();
  if (!before.ok()) {
    return refuse(words.file, before);
  }
  const auto signatures = ReadSignatures(words.other);
  if (!signatures.ok()) {
    return refuse(words.other, signatures.status());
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
  if (const Status after = CheckFile(bytes); !after.ok()) {
    return refuse("the proof would not verify with these signatures", after);
  }
  const Status written = config::SaveText(storage::AbsolutePath(words.file), bytes);
  return {written,
          names.empty() ? words.file + " already has these signatures"
                        : words.file + " has the signature of " +
                              text::Printable(text::JoinWords(names)) + " now",
          {{"added", names}}};
}

}  // namespace

void AddKeptHeads(CLI::App* head, int* exit_code, const Streams& streams) {
  std::shared_ptr<HeadWords> words;
  const auto add = [&](const std::string& name, const char* what, Answer (*run)(const HeadWords&)) {
    // The parser fills in $CAIRN_CLUSTER_KEY for all commands, which would replace a shared flag.
    words = std::make_shared<HeadWords>();
    CLI::App* verb = head->add_subcommand(name, what);
    verb->add_flag("--json", words->json, "print JSON");
    verb->callback([=] { *exit_code = Say(streams, *words, name, run(*words)); });
    return verb;
  };
  CLI::App* check = add(
      "check", "Check whether one saved head continues another; exit code 6 if not", CheckHeads);
  check->add_option("OLD", words->file, "the older proof file")->required()->type_name("FILE");
  check->add_option("NEW", words->other, "the newer proof file")->required()->type_name("FILE");
  check->add_option("-o,--out", words->out, "where to write the evidence of a fork")
      ->type_name("FILE");
  AddTrust(check, &words->trust);
  CLI::App* evidence =
      add("evidence", "Check the evidence that somebody signed two histories", CheckEvidence);
  evidence->add_option("FILE", words->file, "what `cairn head check -o` wrote")->required();
  AddTrust(evidence, &words->trust);
  CLI::App* witness = add("witness", "Print a head as an add-checkpoint request for a C2SP witness",
                          BodyForWitness);
  witness->add_option("FILE", words->file, "the proof file")->required();
  witness->add_option("--old", words->old_size, "the size that the witness knows (0: none)")
      ->type_name("SIZE");
  CLI::App* join =
      add("join", "Add the signatures that a witness returned to a proof file", JoinSignatures);
  join->add_option("FILE", words->file, "the proof file")->required();
  join->add_option("LINES", words->other, "the file with the signatures")
      ->required()
      ->type_name("FILE");
}

}  // namespace cairn::cli
