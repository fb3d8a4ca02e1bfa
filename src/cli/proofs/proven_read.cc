#include "cli/proofs/proven_read.h"

#include <ostream>
#include <utility>

#include "api/operation.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/proofs/proof_commands.h"
#include "cli/render/entry_text.h"
#include "client/proof_client.h"

namespace cairn::cli {
namespace {

/// Prints the entries of a proof as `cairn get` does.
void PrintProvenEntries(const Invocation& command, const ProvenReadArgs& args,
                        const client::HeadStore::CheckedProof& part) {
  const auto& values = part.proof.statement->values;
  const std::vector<chain::StatementEntry>& entries = part.verified.statement->entries;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const api::Entry entry{entries[i].key, values ? (*values)[i] : ""};
    *command.streams.out << (args.is_range() || !values ? EntryText(entry, values.has_value())
                             : args.raw
                                 ? entry.value
                                 : FormatValueForOutput(command.streams, entry.value) + "\n");
  }
}

void PrintProvenChanges(const Invocation& command, const client::HeadStore::CheckedProof& part) {
  const auto& values = part.proof.statement->values;
  const std::vector<chain::StatementEvent>& events = part.verified.statement->events;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const chain::StatementEvent& event = events[i];
    const std::string author = config::AuthorText(command.client->cluster(), event.author);
    *command.streams.out << "revision " << event.revision << "  " << text::TimeText(event.time)
                         << (author.empty() ? "" : "  " + author)
                         << (event.is_delete ? "  del " : "  put ")
                         << EntryText({event.key, values ? (*values)[i] : ""},
                                      values && !event.is_delete);
  }
}

Status CheckGetWithProof(const ProvenReadArgs& args) {
  if (args.at == Revision{0}) {
    return Status::Usage("revisions begin at 1; omit --at for the newest one");
  }
  if (args.key.size() > kMaxKeyBytes || !args.is_range()) {
    CAIRN_RETURN_IF_ERROR(api::CheckKey(args.key));
  }
  if (!args.end.empty() && (args.end <= args.key || args.end.size() > kMaxKeyBytes)) {
    return Status::Usage("--to takes a key that comes after KEY");
  }
  CAIRN_RETURN_IF_ERROR(args.file == "-"
                            ? Status::Usage("--proof takes the name of a file, not standard output")
                            : CheckProofPath(args.file));
  // A part left by an earlier run would be mistaken for a part of this proof.
  return CheckProofPath(args.file + ".part2");
}

struct SavedParts {
  std::vector<std::string> files;
  std::size_t count = 0;
  Revision first = 0;
  Revision revision = 0;
  std::string cluster_key;
  std::string audit;  // With --after, the parts so far.

  [[nodiscard]] std::string NextFile(const ProvenReadArgs& args) const {
    return args.file + (files.empty() ? "" : ".part" + std::to_string(files.size() + 1));
  }
};

/// With --after, all parts go into one file, which is saved with the last part.
Status SavePart(const ProvenReadArgs& args, const client::HeadStore::CheckedProof& part,
                SavedParts* parts) {
  const chain::Statement& statement = *part.verified.statement;
  CAIRN_RETURN_IF_ERROR(CheckHistoryIsCurrent(part));
  parts->audit += chain::FormatProof(part.proof);
  if (parts->audit.size() > chain::kMaxAuditBytes) {
    return {Code::kTooLarge,
            "the proof exceeds the 256 MiB of one file: add --hash-only, or ask for fewer keys or "
            "revisions"};
  }
  if (args.trust.after.empty() ||
      (statement.next_key.empty() && statement.next_position.revision == 0)) {
    const std::string file = parts->NextFile(args);
    CAIRN_RETURN_IF_ERROR(offline::WriteOutput(file, kNewProof, std::exchange(parts->audit, {})));
    parts->files.push_back(file);
  }
  parts->first = parts->first == 0 ? statement.question.begin.revision : parts->first;
  parts->count += statement.entries.size() + statement.events.size();
  parts->revision = statement.question.revision;
  parts->cluster_key = part.verified.head.head.origin;
  return Status::Ok();
}

int ReportSaved(const Invocation& command, const char* op, bool is_history, bool is_absent,
                const SavedParts& parts) {
  if (command.json) {
    text::Json json{{"op", op},
                    {"ok", !is_absent},
                    {"error", is_absent ? text::Json(CodeName(Code::kNotFound)) : text::Json()},
                    {"cluster_key", parts.cluster_key},
                    {"files", parts.files},
                    {"revision", parts.revision},
                    {"count", parts.count}};
    if (is_history) {
      json["from_revision"] = parts.first;
    }
    *command.streams.out << text::Dump(json) << "\n";
  } else {
    *command.streams.err << (!is_absent   ? ""
                             : is_history ? "the key has no changes; "
                                          : "there is no such key; ")
                         << "the proof for revision"
                         << (is_history && parts.first <= parts.revision
                                 ? "s " + std::to_string(parts.first) + " to "
                                 : " ")
                         << parts.revision << " is in " << parts.files.front()
                         << (parts.files.size() == 1
                                 ? ""
                                 : " and its further parts up to " + parts.files.back())
                         << "; to verify it, you need the cluster key " << parts.cluster_key
                         << "\n";
  }
  return FinishOutput(command.streams, is_absent ? Code::kNotFound : Code::kOk);
}

}  // namespace

int GetWithProof(const Invocation& command, const ProvenReadArgs& args, bool is_history) {
  const char* const op = is_history ? "history" : "get";
  const Result<chain::TrustAnchors> trusted = ParseTrust(args.trust);
  if (const Status usable = trusted.ok() ? CheckGetWithProof(args) : trusted.status();
      !usable.ok()) {
    return Reject(command, op, usable);
  }
  SavedParts parts;
  const auto save = [&](const client::HeadStore::CheckedProof& part) {
    Status saved = SavePart(args, part, &parts);
    if (saved.ok()) {
      PrintProofNotices(command, part);
    }
    if (saved.ok() && !command.json) {
      is_history ? PrintProvenChanges(command, part) : PrintProvenEntries(command, args, part);
    }
    return saved;
  };
  const Status status = client::ProofClient(command.client, trusted.value())
                            .GetEntries({args.key, args.span_end(), args.at.value_or(0),
                                         args.hash_only, is_history, args.from},
                                        save);
  if (!status.ok()) {
    return Reject(command, op,
                  parts.files.empty()
                      ? status
                      : Status(status.code(), status.message() + "; the proof ends early, with " +
                                                  parts.files.back()));
  }
  return ReportSaved(command, op, is_history, parts.count == 0 && !args.is_range(), parts);
}

}  // namespace cairn::cli
