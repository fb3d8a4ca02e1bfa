#include "cli/proofs/proof_commands.h"

#include <charconv>
#include <ostream>
#include <set>
#include <system_error>
#include <utility>

#include "api/operation.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/proofs/archived_receipt.h"
#include "cli/proofs/proof_file.h"
#include "cli/proofs/saved_head_commands.h"
#include "cli/render/entry_text.h"
#include "client/admin.h"
#include "client/proof_client.h"
#include "core/chain/disclosure.h"
#include "core/chain/head.h"

namespace cairn::cli {
namespace {

/// Parses SLOT or SLOT:INDEX.
Result<api::ReceiptCall> ParseChainPosition(const std::string& what) {
  api::ReceiptCall call;
  const char* const end = what.data() + what.size();
  auto parsed = std::from_chars(what.data(), end, call.slot);
  if (parsed.ec == std::errc() && parsed.ptr != end && *parsed.ptr == ':') {
    parsed = std::from_chars(parsed.ptr + 1, end, call.index);
  }
  return parsed.ec == std::errc() && parsed.ptr == end
             ? Result<api::ReceiptCall>(call)
             : Status::Usage(text::Quote(what) +
                             " is not a position in the chain: write SLOT or SLOT:INDEX");
}

std::string PolicyText(const std::string& cluster_key, const Signers& signers) {
  std::string text;
  std::string names;
  for (const auto& [node, signer] : signers) {
    const chain::Verifier log{cluster_key, chain::SignatureType::kPlain, signer.key};
    text += "log " + log.Format() + "\n";
  }
  for (const auto& [node, signer] : signers) {
    const std::string name = "node" + std::to_string(node);
    text += "witness " + name + " " + chain::MakeVerifier(cluster_key, node, signer.key).Format() +
            "\n";
    names += " " + name;
  }
  return text + "group majority " + std::to_string(QuorumOf(signers.size())) + names +
         "\nquorum majority\n";
}

Status CheckHistoryIsCurrent(const client::HeadStore::CheckedProof& checked) {
  return checked.lacks_recovery
             ? Status::Integrity(
                   checked.notices +
                   "; connect to the restored cluster, or omit that --accept-recovery")
             : Status::Ok();
}

void PrintProofNotices(const Invocation& command, const client::HeadStore::CheckedProof& checked) {
  if (!checked.notices.empty() && !checked.is_incomplete) {
    *command.streams.err << checked.notices << "\n";
  }
  if (checked.first_use && !command.json) {
    *command.streams.err << "this is the first contact with this cluster: compare its key, "
                         << checked.verified.head.head.origin
                         << ", with a copy from a source that you trust\n";
  }
}

int WriteProof(const Invocation& command, const std::string& op,
               const Result<client::HeadStore::CheckedProof>& checked, const std::string& file,
               const offline::OutputKind& kind = kNewProof) {
  Status written = checked.ok() ? CheckHistoryIsCurrent(checked.value()) : checked.status();
  const std::string bytes = written.ok() ? chain::FormatProof(checked->proof) : "";
  if (written.ok() && !file.empty()) {
    written = offline::WriteOutput(file, kind, bytes);
  }
  if (!written.ok()) {
    return Reject(command, op, written);
  }
  const std::string& key = checked->verified.head.head.origin;
  std::optional<text::Json> json;
  if (command.json) {
    json = {{"op", op},
            {"ok", true},
            {"cluster_key", key},
            {file.empty() ? "proof" : "file", file.empty() ? bytes : file}};
  } else if (file.empty()) {
    *command.streams.out << bytes;
  } else {
    *command.streams.err << "the proof is in " << file
                         << "; to verify it, you need the cluster key " << key << "\n";
  }
  PrintProofNotices(command, checked.value());
  return FinishJob(command.streams, op, checked->is_incomplete ? checked->notices : "", json);
}

/// Returns kUsage if WriteProof would be unable to create the file.
Status CheckProofPath(const std::string& file) {
  const Status usable = offline::CheckOutput(file, kNewProof);
  return usable.ok() ? usable : Status::Usage("nothing was sent: " + usable.message());
}

Result<client::HeadStore::CheckedProof> WithoutOtherValues(
    const std::string& key, client::HeadStore::CheckedProof checked) {
  if (chain::HideOtherValues(key, &checked.proof) && !checked.proof.statement) {
    return Status::Usage(
        "the write is in a transaction with other values, and without its outcome only the whole "
        "transaction proves it; to disclose those values, add --whole-request");
  }
  return checked;
}

struct ReceiptArgs {
  std::string target;  // SLOT, SLOT:INDEX or "refresh".
  std::string file;
  std::string key;
  std::optional<Revision> at;
  std::string archive;
  bool hash_only = false;
  bool no_outcome = false;
  bool whole_request = false;
  TrustArgs trust;
};

/// Proves the request at `args.target` (SLOT or SLOT:INDEX), or else a write of `args.key`.
int RunReceipt(const Invocation& command, const ReceiptArgs& args,
               const chain::TrustAnchors& trusted) {
  const Result<api::ReceiptCall> call =
      args.key.empty() ? ParseChainPosition(args.target) : api::ReceiptCall{.key = args.key};
  if (const Status usable =
          call.ok() && !args.file.empty() ? CheckProofPath(args.file) : call.status();
      !usable.ok()) {
    return Reject(command, "receipt", usable);
  }
  if (args.at == Revision{0}) {
    return Reject(command, "receipt",
                  Status::Usage("revisions begin at 1; omit --at for the last write"));
  }
  api::ReceiptCall wanted = call.value();
  wanted.hash_only = args.hash_only;
  client::ProofClient proofs(command.client, trusted, args.no_outcome);
  Result<client::HeadStore::CheckedProof> checked =
      args.key.empty() ? proofs.GetReceipt(wanted)
                       : proofs.GetReceiptAt(args.key, args.at.value_or(0), args.hash_only);
  if (checked.status().code() == Code::kCompacted && !args.archive.empty()) {
    checked = ReceiptFromArchive(command.client, &proofs, args.archive, wanted);
  }
  if (args.at && checked.status().reason() == Reason::kNeedsArchive) {
    checked = Status(
        checked.status().code(),
        checked.status().message() + ". With --archive, name SLOT:INDEX instead of --of and --at");
  }
  if (checked.ok() && checked->verified.block.request_count > 1 && args.key.empty() &&
      args.target.find(':') == std::string::npos) {
    checked =
        Status::Usage("the block at slot " + args.target + " has " +
                      std::to_string(checked->verified.block.request_count) + " requests: write " +
                      args.target + ":INDEX, counted from 0, or --of KEY");
  }
  if (checked.ok() && !args.key.empty() && !args.whole_request) {
    checked = WithoutOtherValues(args.key, std::move(checked).value());
  }
  return WriteProof(command, "receipt", checked, args.file);
}

/// Replaces the file with a receipt for the same request under a newer head.
int RefreshReceipt(const Invocation& command, const ReceiptArgs& args,
                   const chain::TrustAnchors& trusted) {
  const std::string& file = args.file;
  const Result<chain::Proof> proof = ReadProof(file);
  if (!proof.ok()) {
    return Reject(command, "receipt", proof.status());
  }
  if (!proof->request) {
    return Reject(command, "receipt",
                  Status::Usage(file +
                                (proof->statement ? " is a proof of entries: `cairn get --proof`"
                                                  : " is the proof of a head: `cairn head`") +
                                " makes a newer one"));
  }
  const auto renewed =
      client::ProofClient(command.client, trusted, args.no_outcome).RefreshReceipt(proof.value());
  if (renewed.ok() && renewed->proof.header != proof->header) {
    return Reject(
        command, "receipt",
        Status::Integrity("the cluster has another block at slot " + std::to_string(proof->slot) +
                          " than " + file +
                          ": the file belongs to another cluster, a restore has lost its block, or "
                          "somebody rewrote the history; the file was not changed"));
  }
  if (renewed.ok()) {
    const Result<std::string> notice = KeepIfRefreshLoses(file, proof.value(), renewed->proof);
    if (!notice.ok()) {
      return Reject(command, "receipt", notice.status());
    }
    *command.streams.err << notice.value();
  }
  return WriteProof(command, "receipt", renewed, file, kEditedProof);
}

/// Re-enables proofs after most signing keys were lost, and prints what verifiers must accept.
int RecoverKeys(const Invocation& command) {
  const client::OperationResult result = command.client->Prove(api::HeadCall{.recover = true});
  const Result<chain::Proof> proof =
      result.ok() ? chain::ParseProof(result.value) : Status(result.code, result.message);
  if (!proof.ok()) {
    return Reject(command, "key", proof.status());
  }
  // The head is not saved, because each user must accept a recovery explicitly.
  const chain::TrustAnchors claimed = chain::ClaimedAnchors(proof.value());
  if (const Result<chain::VerifiedProof> verified = chain::CheckProof(proof.value(), claimed);
      !verified.ok()) {
    return Reject(command, "key", verified.status());
  }
  std::vector<std::string> recoveries;
  recoveries.reserve(claimed.recoveries.size());
  for (const auto& [slot, hash] : claimed.recoveries) {
    recoveries.push_back(std::to_string(slot) + ":" + hash.Hex());
  }
  if (command.json) {
    const text::Json json{{"op", "key"},
                          {"ok", true},
                          {"cluster_key", claimed.cluster_key},
                          {"recoveries", recoveries}};
    *command.streams.out << text::Dump(json) << "\n";
    return FinishOutput(command.streams, Code::kOk);
  }
  *command.streams.err << (recoveries.empty()
                               ? "the cluster can issue proofs, and needs no recovery\n"
                               : "the cluster can issue proofs; to verify new ones, add:\n");
  for (const std::string& recovery : recoveries) {
    *command.streams.out << "--accept-recovery " << recovery << "\n";
  }
  return FinishOutput(command.streams, Code::kOk);
}

enum class KeyForm : std::uint8_t { kKey, kSigners, kPolicy };

Status NoClusterKeyError(const client::NodeReport& node) {
  return Status::Unavailable("no node that answers knows the cluster key yet; node " +
                             std::to_string(node.node) + " reports: " + node.report->replica.words +
                             "; see `cairn status`, and try again");
}

int PrintClusterKey(const Invocation& command, KeyForm form) {
  const auto reports = client::AwaitReports(
      *command.client, [](const api::StatusReport& report) { return !report.cluster_key.empty(); });
  if (!reports.ok()) {
    return Reject(command, "key", reports.status());
  }
  std::set<std::string> keys;
  Signers signers;
  Slot newest = 0;
  for (const client::NodeReport& node : reports.value()) {
    if (!node.report->cluster_key.empty()) {
      keys.insert(node.report->cluster_key);
      if (node.report->replica.applied >= newest) {
        newest = node.report->replica.applied;
        signers = node.report->signers;
      }
    }
  }
  if (keys.size() != 1) {
    return Reject(command, "key",
                  keys.empty() ? NoClusterKeyError(reports->front())
                               : Status::Integrity("the nodes report different cluster keys: " +
                                                   text::JoinWords(keys)));
  }
  const std::string& key = *keys.begin();
  std::vector<std::string> lines;
  for (const auto& [node, signer] : signers) {
    lines.push_back(chain::MakeVerifier(key, node, signer.key).Format());
  }
  if (command.json) {
    *command.streams.out << text::Dump({{"cluster_key", key},
                                        {"vkeys", lines},
                                        {"policy", PolicyText(key, signers)}})
                         << "\n";
  } else if (form == KeyForm::kKey) {
    *command.streams.out << key << "\n";
  } else if (form == KeyForm::kPolicy) {
    *command.streams.out << PolicyText(key, signers);
  } else {
    for (const std::string& line : lines) {
      *command.streams.out << line << "\n";
    }
  }
  return FinishOutput(command.streams, Code::kOk);
}

int HandleReceipt(const Invocation& command, const ReceiptArgs& args) {
  const Result<chain::TrustAnchors> trusted = ParseTrust(args.trust);
  if (!trusted.ok()) {
    return Reject(command, "receipt", trusted.status());
  }
  if (args.target == "refresh") {
    return args.key.empty() && !args.file.empty()
               ? RefreshReceipt(command, args, trusted.value())
               : Reject(command, "receipt", Status::Usage("write `cairn receipt refresh FILE`"));
  }
  if (args.target.empty() == args.key.empty()) {
    return Reject(command, "receipt", Status::Usage("write SLOT, SLOT:INDEX or --of KEY"));
  }
  return RunReceipt(command, args, trusted.value());
}

struct HeadArgs {
  std::string file;
  Slot at_least = 0;
  std::optional<std::uint64_t> since_size;  // The size of an older head, in blocks.
  TrustArgs trust;
};

/// Without --since, the head continues the user's saved head and replaces it.
int HandleHead(const Invocation& command, const HeadArgs& args) {
  const Result<chain::TrustAnchors> trusted = ParseTrust(args.trust);
  if (const Status usable =
          trusted.ok() && !args.file.empty() ? CheckProofPath(args.file) : trusted.status();
      !usable.ok()) {
    return Reject(command, "head", usable);
  }
  client::ProofClient proofs(command.client, trusted.value());
  return WriteProof(command, "head",
                    args.since_size ? proofs.GetHeadSince(args.at_least, *args.since_size)
                                    : proofs.GetHead(args.at_least),
                    args.file);
}

void AddReceipt(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto args = std::make_shared<ReceiptArgs>();
  CLI::App* receipt =
      AddCommand(app, context, "receipt",
                 "Print a proof of a request that anyone can verify offline", args, HandleReceipt);
  receipt->add_option("WHAT", args->target, "SLOT, SLOT:INDEX, or `refresh` for a newer head")
      ->type_name("");
  receipt->add_option("FILE,-o,--out", args->file, "the file to create (default: standard output)")
      ->type_name("FILE");
  CLI::Option* of =
      receipt->add_option("--of", args->key, "prove the last write of KEY")->type_name("KEY");
  CLI::Option* at = AddRevisionOption(receipt, &args->at, "--at",
                                      "prove the last put or delete of KEY up to this revision")
                        ->needs(of);
  receipt->add_flag("--hash-only", args->hash_only, "leave the value out; its hash stays");
  receipt
      ->add_flag("--whole-request", args->whole_request,
                 "also disclose the other values of KEY's transaction")
      ->needs(of)
      ->excludes("--hash-only");
  receipt->add_flag("--no-outcome", args->no_outcome,
                    "prove only that the request was decided, not what it did");
  receipt->add_option("--archive", args->archive, "take a pruned block from this archive")
      ->type_name("DIR")
      ->excludes(at);
  AddNode(receipt, "--node", &context->node, "ask this node first");
  AddTrustOptions(receipt, &args->trust);
  AddAuditOptions(receipt, &args->trust);
}

void AddHead(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto args = std::make_shared<HeadArgs>();
  CLI::App* head = AddCommand(app, context, "head", "Print a signed head of the cluster's history",
                              args, HandleHead);
  head->add_option("-o,--out", args->file, "the file to create (default: standard output)")
      ->type_name("FILE");
  head->add_option("--at-least", args->at_least, "the head must cover this slot")
      ->type_name("SLOT");
  head->add_option("--since", args->since_size,
                   "add a proof that it continues a history of this size, for `cairn head check`")
      ->type_name("SIZE");
  AddNode(head, "--node", &context->node, "ask this node first");
  AddTrustOptions(head, &args->trust);
  AddAuditOptions(head, &args->trust);
  AddSavedHeadCommands(head, context->exit_code, context->streams);
}

void AddKey(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto form = std::make_shared<KeyForm>(KeyForm::kKey);
  CLI::App* key = AddCommand(app, context, "key", "Print the cluster key, which verifies proofs",
                             form, PrintClusterKey);
  CLI::Option* signers = key->add_flag_callback(
      "--vkeys", [form] { *form = KeyForm::kSigners; }, "print the keys of the members");
  key->add_flag_callback(
         "--policy", [form] { *form = KeyForm::kPolicy; },
         "print a C2SP tlog-policy that makes other verifiers require a majority")
      ->excludes(signers);
  AddCommand(key, context, "recover",
             "Restore proofs after the loss of a majority of the signing keys", RecoverKeys);
}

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

int PutWithReceipt(const Invocation& command, const std::string& key, const PutReceiptArgs& args,
                   const std::function<int()>& put) {
  const Result<chain::TrustAnchors> trusted = ParseTrust(args.trust);
  const Status usable = trusted.ok() ? CheckProofPath(args.file) : trusted.status();
  if (!usable.ok()) {
    return Reject(command, "put", usable);
  }
  if (const int failed = put(); failed != 0) {
    if (!command.json) {
      *command.streams.err << "no receipt was saved\n";
    }
    return failed;
  }
  const auto checked = client::ProofClient(command.client, trusted.value(), args.no_outcome)
                           .GetReceipt(command.client->last_write());
  const int saved =
      ExitCodeAfterWrite(command.streams, true, WriteProof(command, "receipt", checked, args.file));
  if (saved != 0) {
    *command.streams.err << "to get the receipt later, run `cairn receipt --of " << text::Quote(key)
                         << " -o FILE`\n";
  }
  return saved;
}

void AddProofCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  AddReceipt(app, context);
  AddHead(app, context);
  AddKey(app, context);
}

}  // namespace cairn::cli
