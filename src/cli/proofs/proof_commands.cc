#include "cli/proofs/proof_commands.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <filesystem>
#include <ostream>
#include <set>
#include <system_error>
#include <utility>

#include "api/operation.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/text/text.h"
#include "cli/proofs/archived_receipt.h"
#include "cli/proofs/kept_heads.h"
#include "cli/proofs/proof_file.h"
#include "cli/render/entry_text.h"
#include "client/admin.h"
#include "client/proof_client.h"
#include "config/file_edit.h"
#include "core/chain/disclosure.h"
#include "core/chain/head.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

constexpr int kExitIncompleteProof = 8;

/// Parses SLOT or SLOT:INDEX.
Result<api::ReceiptCall> ParsePlace(const std::string& what) {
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
    text += "log " + log.Text() + "\n";
  }
  for (const auto& [node, signer] : signers) {
    const std::string name = "node" + std::to_string(node);
    text +=
        "witness " + name + " " + chain::VerifierOf(cluster_key, node, signer.key).Text() + "\n";
    names += " " + name;
  }
  return text + "group majority " + std::to_string(QuorumOf(signers.size())) + names +
         "\nquorum majority\n";
}

bool FileExists(const std::string& file) {
  std::error_code ignored;
  return std::filesystem::exists(storage::AbsolutePath(file), ignored);
}

Status CheckCurrent(const client::HeadMemory::Met& met) {
  return met.lacks_recovery
             ? Status::Integrity(
                   met.news + "; connect to the restored cluster, or omit that --accept-recovery")
             : Status::Ok();
}

void PrintNews(const Invocation& verb, const client::HeadMemory::Met& met) {
  if (!met.news.empty()) {
    *verb.streams.err << met.news << "\n";
  }
  if (met.first_use && !verb.json) {
    *verb.streams.err << "this is the first contact with this cluster: compare its key, "
                      << met.proven.head.head.origin
                      << ", with a copy from a source that you trust\n";
  }
}

int WriteProof(const Invocation& verb, const std::string& op,
               const Result<client::HeadMemory::Met>& met, const std::string& file,
               bool replaces = false) {
  Status written = met.ok() ? CheckCurrent(met.value()) : met.status();
  const std::string bytes = written.ok() ? chain::FormatProof(met->proof) : "";
  if (written.ok() && !file.empty()) {
    written =
        replaces ? config::SaveText(storage::AbsolutePath(file), bytes) : SaveNewProof(file, bytes);
  }
  if (!written.ok()) {
    return Reject(verb, op, written);
  }
  const std::string& key = met->proven.head.head.origin;
  if (verb.json) {
    text::Json json{{"op", op}, {"ok", !met->is_incomplete}, {"cluster_key", key}};
    json[file.empty() ? "proof" : "file"] = file.empty() ? bytes : file;
    if (met->is_incomplete) {
      json.update({{"error", CodeName(Code::kOther)}, {"message", met->news}});
    }
    *verb.streams.out << text::Dump(json) << "\n";
  } else if (file.empty()) {
    *verb.streams.out << bytes;
  } else {
    *verb.streams.err << "the proof is in " << file << "; to verify it, you need the cluster key "
                      << key << "\n";
  }
  PrintNews(verb, met.value());
  const int code = Written(verb.streams, Code::kOk);
  return code == 0 && met->is_incomplete ? kExitIncompleteProof : code;
}

/// Returns kUsage if WriteProof would be unable to create the file.
Status CheckProofPath(const std::string& file, const char* what) {
  const std::string path = storage::AbsolutePath(file);
  const auto unusable = [&path, what](const std::string& why) {
    return Status::Usage("can't save the " + std::string(what) + " as " + path + ": " + why +
                         "; name another file; nothing was sent");
  };
  if (const Status unused = CheckUnused(file); !unused.ok()) {
    return Status::Usage(unused.message() + "; nothing was sent");
  }
  const std::string draft = config::DraftName(path);
  const storage::FileDescriptor probe(
      ::open(draft.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!probe.valid()) {
    return unusable(storage::ErrnoText(errno));
  }
  ::unlink(draft.c_str());
  return Status::Ok();
}

Result<client::HeadMemory::Met> WithoutOtherValues(const std::string& key,
                                                   client::HeadMemory::Met met) {
  if (chain::HideOtherValues(key, &met.proof) && !met.proof.statement) {
    return Status::Usage(
        "the write is in a transaction with other values, and without its outcome only the whole "
        "transaction proves it; to disclose those values, add --whole-request");
  }
  return met;
}

/// Proves the request at `args.what` (SLOT or SLOT:INDEX), or else a write of `args.key`.
int RunReceipt(const Invocation& verb, const Words& words, const chain::Trusted& trusted) {
  const Result<api::ReceiptCall> call =
      words.key.empty() ? ParsePlace(words.what) : api::ReceiptCall{.key = words.key};
  if (!call.ok()) {
    return Reject(verb, "receipt", call.status());
  }
  if (words.at == Revision{0}) {
    return Reject(verb, "receipt",
                  Status::Usage("revisions begin at 1; omit --at for the last write"));
  }
  api::ReceiptCall wanted = call.value();
  wanted.hash_only = words.hash_only;
  client::ProofClient proofs(verb.client, trusted, words.no_outcome);
  Result<client::HeadMemory::Met> met =
      words.key.empty() ? proofs.Receipt(wanted)
                        : proofs.ReceiptAt(words.key, words.at.value_or(0), words.hash_only);
  if (met.status().code() == Code::kCompacted && !words.archive.empty()) {
    met = ReceiptFromArchive(verb.client, &proofs, words.archive, wanted);
  }
  if (words.at && met.status().reason() == Reason::kNeedsArchive) {
    met = Status(
        met.status().code(),
        met.status().message() + ". With --archive, name SLOT:INDEX instead of --of and --at");
  }
  if (met.ok() && met->proven.block.request_count > 1 && words.key.empty() &&
      words.what.find(':') == std::string::npos) {
    met = Status::Usage("the block at slot " + words.what + " has " +
                        std::to_string(met->proven.block.request_count) + " requests: write " +
                        words.what + ":INDEX, counted from 0, or --of KEY");
  }
  if (met.ok() && !words.key.empty() && !words.whole_request) {
    met = WithoutOtherValues(words.key, std::move(met).value());
  }
  return WriteProof(verb, "receipt", met, words.file);
}

/// Replaces the file with a receipt for the same request under a newer head.
int RefreshReceipt(const Invocation& verb, const Words& words, const chain::Trusted& trusted) {
  const std::string& file = words.file;
  const Result<chain::Proof> proof = ReadProof(file);
  if (!proof.ok()) {
    return Reject(verb, "receipt", proof.status());
  }
  if (!proof->request) {
    return Reject(verb, "receipt",
                  Status::Usage(file +
                                (proof->statement ? " is a proof of entries: `cairn get --proof`"
                                                  : " is the proof of a head: `cairn head`") +
                                " makes a newer one"));
  }
  const auto renewed =
      client::ProofClient(verb.client, trusted, words.no_outcome).Refresh(proof.value());
  if (renewed.ok() && renewed->proof.header != proof->header) {
    return Reject(
        verb, "receipt",
        Status::Integrity("the cluster has another block at slot " + std::to_string(proof->slot) +
                          " than " + file +
                          ": the file belongs to another cluster, a restore has lost its block, or "
                          "somebody rewrote the history; the file was not changed"));
  }
  if (renewed.ok() && proof->statement && !renewed->proof.statement) {
    const std::string kept = file + ".outcome";
    const Result<chain::Proof> earlier = ReadProof(kept);
    const bool is_free = !FileExists(kept) || (earlier.ok() && earlier.value() == proof.value());
    const Status saved =
        is_free
            ? config::SaveText(storage::AbsolutePath(kept), chain::FormatProof(proof.value()))
            : Status::Usage(
                  "the new receipt would lack the outcome, and the earlier one can't be kept as " +
                  kept + ", which exists: move that file away");
    if (!saved.ok()) {
      return Reject(verb, "receipt", saved);
    }
    *verb.streams.err << (words.no_outcome ? "the new receipt has no outcome"
                                           : "the nodes can't sign the request's outcome again")
                      << ", so the earlier receipt is kept as " << kept << "\n";
  }
  return WriteProof(verb, "receipt", renewed, file, /*replaces=*/true);
}

/// Outputs a signed head that covers `slot` and proves the root at size `older`. Without `older`,
/// the head continues the user's saved head and replaces it.
int RunHead(const Invocation& verb, Slot slot, const std::optional<std::uint64_t>& older,
            const std::string& file, const chain::Trusted& trusted) {
  client::ProofClient proofs(verb.client, trusted);
  return WriteProof(verb, "head", older ? proofs.HeadSince(slot, *older) : proofs.Head(slot), file);
}

/// Re-enables proofs after most signing keys were lost, and prints what verifiers must accept.
int RecoverKeys(const Invocation& verb) {
  const client::OperationResult result = verb.client->Prove(api::HeadCall{.recover = true});
  const Result<chain::Proof> proof =
      result.ok() ? chain::ParseProof(result.value) : Status(result.code, result.message);
  if (!proof.ok()) {
    return Reject(verb, "key", proof.status());
  }
  // The head is not saved, because each user must accept a recovery explicitly.
  const chain::Trusted claimed = chain::ClaimedBy(proof.value());
  if (const Result<chain::Proven> proven = chain::CheckProof(proof.value(), claimed);
      !proven.ok()) {
    return Reject(verb, "key", proven.status());
  }
  std::vector<std::string> words;
  words.reserve(claimed.recoveries.size());
  for (const auto& [slot, hash] : claimed.recoveries) {
    words.push_back(std::to_string(slot) + ":" + hash.Hex());
  }
  if (verb.json) {
    const text::Json json{
        {"op", "key"}, {"ok", true}, {"cluster_key", claimed.cluster_key}, {"recoveries", words}};
    *verb.streams.out << text::Dump(json) << "\n";
    return Written(verb.streams, Code::kOk);
  }
  *verb.streams.err << (words.empty() ? "the cluster can issue proofs, and needs no recovery\n"
                                      : "the cluster can issue proofs; to verify new ones, add:\n");
  for (const std::string& word : words) {
    *verb.streams.out << "--accept-recovery " << word << "\n";
  }
  return Written(verb.streams, Code::kOk);
}

enum class KeyForm : std::uint8_t { kKey, kSigners, kPolicy };

Status WhyNoClusterKey(const client::NodeReport& node) {
  return Status::Unavailable("no node that answers knows the cluster key yet; node " +
                             std::to_string(node.node) + " reports: " + node.report->replica.words +
                             "; see `cairn status`, and try again");
}

int PrintClusterKey(const Invocation& verb, KeyForm form) {
  const auto reports = client::AwaitReports(
      *verb.client, [](const api::StatusReport& report) { return !report.cluster_key.empty(); });
  if (!reports.ok()) {
    return Reject(verb, "key", reports.status());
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
    return Reject(verb, "key",
                  keys.empty() ? WhyNoClusterKey(reports->front())
                               : Status::Integrity("the nodes report different cluster keys: " +
                                                   text::JoinWords(keys)));
  }
  const std::string& key = *keys.begin();
  std::vector<std::string> lines;
  for (const auto& [node, signer] : signers) {
    lines.push_back(chain::VerifierOf(key, node, signer.key).Text());
  }
  if (verb.json) {
    *verb.streams.out << text::Dump({{"cluster_key", key},
                                     {"vkeys", lines},
                                     {"policy", PolicyText(key, signers)}})
                      << "\n";
  } else if (form == KeyForm::kKey) {
    *verb.streams.out << key << "\n";
  } else if (form == KeyForm::kPolicy) {
    *verb.streams.out << PolicyText(key, signers);
  } else {
    for (const std::string& line : lines) {
      *verb.streams.out << line << "\n";
    }
  }
  return Written(verb.streams, Code::kOk);
}

int Receipt(const Invocation& verb, const Words& words) {
  const Result<chain::Trusted> trusted = GivenTrust(words.trust);
  if (!trusted.ok()) {
    return Reject(verb, "receipt", trusted.status());
  }
  if (words.what == "refresh") {
    return words.key.empty() && !words.file.empty()
               ? RefreshReceipt(verb, words, trusted.value())
               : Reject(verb, "receipt", Status::Usage("write `cairn receipt refresh FILE`"));
  }
  if (words.what.empty() == words.key.empty()) {
    return Reject(verb, "receipt", Status::Usage("write SLOT, SLOT:INDEX or --of KEY"));
  }
  return RunReceipt(verb, words, trusted.value());
}

int Head(const Invocation& verb, const Words& words) {
  const Result<chain::Trusted> trusted = GivenTrust(words.trust);
  return trusted.ok() ? RunHead(verb, words.from, words.older, words.file, trusted.value())
                      : Reject(verb, "head", trusted.status());
}

void AddReceipt(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<Words>();
  CLI::App* receipt =
      AddVerb(app, context, "receipt", "Print a proof of a request that anyone can verify offline",
              words, Receipt);
  receipt->add_option("WHAT", words->what, "SLOT, SLOT:INDEX, or `refresh` for a newer head")
      ->type_name("");
  receipt->add_option("FILE,-o,--out", words->file, "the file to create (default: standard output)")
      ->check(NotEmpty("name the file for the receipt"))
      ->type_name("FILE");
  CLI::Option* of =
      receipt->add_option("--of", words->key, "prove the last write of KEY")->type_name("KEY");
  CLI::Option* at =
      AddAt(receipt, words, "--at", "prove the last put or delete of KEY up to this revision")
          ->needs(of);
  receipt->add_flag("--hash-only", words->hash_only, "leave the value out; its hash stays");
  receipt
      ->add_flag("--whole-request", words->whole_request,
                 "also disclose the other values of KEY's transaction")
      ->needs(of)
      ->excludes("--hash-only");
  receipt->add_flag("--no-outcome", words->no_outcome,
                    "prove only that the request was decided, not what it did");
  receipt->add_option("--archive", words->archive, "take a pruned block from this archive")
      ->type_name("DIR")
      ->excludes(at);
  AddNode(receipt, "--node", &words->node, "ask this node first");
  AddTrust(receipt, &words->trust);
  AddAfter(receipt, &words->trust);
}

void AddHead(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<Words>();
  CLI::App* head =
      AddVerb(app, context, "head", "Print a signed head of the cluster's history", words, Head);
  head->add_option("-o,--out", words->file, "the file to create (default: standard output)")
      ->check(NotEmpty("name the file for the head"))
      ->type_name("FILE");
  head->add_option("--at-least", words->from, "the head must cover this slot")->type_name("SLOT");
  head->add_option("--since", words->older,
                   "add a proof that it continues a history of this size, for `cairn head check`")
      ->type_name("SIZE");
  AddNode(head, "--node", &words->node, "ask this node first");
  AddTrust(head, &words->trust);
  AddAfter(head, &words->trust);
  AddKeptHeads(head, context->exit_code, context->streams);
}

void AddKey(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto form = std::make_shared<KeyForm>(KeyForm::kKey);
  CLI::App* key = AddVerb(app, context, "key", "Print the cluster key, which verifies proofs",
                          std::make_shared<Words>(), [form](const Invocation& verb, const Words&) {
                            return PrintClusterKey(verb, *form);
                          });
  CLI::Option* signers = key->add_flag_callback(
      "--vkeys", [form] { *form = KeyForm::kSigners; }, "print the keys of the members");
  key->add_flag_callback(
         "--policy", [form] { *form = KeyForm::kPolicy; },
         "print a C2SP tlog-policy that makes other verifiers require a majority")
      ->excludes(signers);
  AddVerb(key, context, "recover",
          "Restore proofs after the loss of a majority of the signing keys",
          std::make_shared<Words>(),
          [](const Invocation& verb, const Words&) { return RecoverKeys(verb); });
}

/// Prints the entries of a proof as `cairn get` does.
void PrintProvenEntries(const Invocation& verb, const Words& words,
                        const client::HeadMemory::Met& part) {
  const auto& values = part.proof.statement->values;
  const std::vector<chain::StatedEntry>& entries = part.proven.statement->entries;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const api::Entry entry{entries[i].key, values ? (*values)[i] : ""};
    *verb.streams.out << (words.is_range() || !values ? EntryText(entry, values.has_value())
                          : words.raw                 ? entry.value
                                      : ShownValue(verb.streams, entry.value) + "\n");
  }
}

void PrintProvenChanges(const Invocation& verb, const client::HeadMemory::Met& part) {
  const auto& values = part.proof.statement->values;
  const std::vector<chain::StatedEvent>& events = part.proven.statement->events;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const chain::StatedEvent& event = events[i];
    const std::string author = config::AuthorText(verb.client->cluster(), event.author);
    *verb.streams.out << "revision " << event.revision << "  " << text::TimeText(event.time)
                      << (author.empty() ? "" : "  " + author)
                      << (event.is_delete ? "  del " : "  put ")
                      << EntryText({event.key, values ? (*values)[i] : ""},
                                   values && !event.is_delete);
  }
}

Status CheckGetWithProof(const Words& words) {
  if (words.at == Revision{0}) {
    return Status::Usage("revisions begin at 1; omit --at for the newest one");
  }
  if (words.key.size() > kMaxKeyBytes || !words.is_range()) {
    CAIRN_RETURN_IF_ERROR(api::CheckKey(words.key));
  }
  if (!words.end.empty() && (words.end <= words.key || words.end.size() > kMaxKeyBytes)) {
    return Status::Usage("--to takes a key that comes after KEY");
  }
  // A part left by an earlier run would be mistaken for a part of this proof.
  CAIRN_RETURN_IF_ERROR(CheckUnused(words.file + ".part2"));
  return words.file == "-" ? Status::Usage("--proof takes the name of a file, not standard output")
                           : CheckProofPath(words.file, "proof");
}

struct SavedParts {
  std::vector<std::string> files;
  std::size_t count = 0;
  Revision first = 0;
  Revision revision = 0;
  std::string cluster_key;
  std::string audit;  // With --after, the parts so far.

  [[nodiscard]] std::string NextFile(const Words& words) const {
    return words.file + (files.empty() ? "" : ".part" + std::to_string(files.size() + 1));
  }
};

/// With --after, all parts go into one file, which is saved with the last part.
Status SavePart(const Words& words, const client::HeadMemory::Met& part, SavedParts* all) {
  const chain::Statement& statement = *part.proven.statement;
  CAIRN_RETURN_IF_ERROR(CheckCurrent(part));
  all->audit += chain::FormatProof(part.proof);
  if (all->audit.size() > chain::kMaxAuditBytes) {
    return {Code::kTooLarge,
            "the proof exceeds the 256 MiB of one file: add --hash-only, or ask for fewer keys or "
            "revisions"};
  }
  if (words.trust.after.empty() ||
      (statement.next.empty() && statement.next_position.revision == 0)) {
    const std::string file = all->NextFile(words);
    CAIRN_RETURN_IF_ERROR(SaveNewProof(file, std::exchange(all->audit, {})));
    all->files.push_back(file);
  }
  all->first = all->first == 0 ? statement.question.begin.revision : all->first;
  all->count += statement.entries.size() + statement.events.size();
  all->revision = statement.question.revision;
  all->cluster_key = part.proven.head.head.origin;
  return Status::Ok();
}

int ReportSaved(const Invocation& verb, const char* op, bool of_changes, bool is_absent,
                const SavedParts& all) {
  if (verb.json) {
    text::Json json{{"op", op},
                    {"ok", !is_absent},
                    {"error", is_absent ? text::Json(CodeName(Code::kNotFound)) : text::Json()},
                    {"cluster_key", all.cluster_key},
                    {"files", all.files},
                    {"revision", all.revision},
                    {"count", all.count}};
    if (of_changes) {
      json["from_revision"] = all.first;
    }
    *verb.streams.out << text::Dump(json) << "\n";
  } else {
    *verb.streams.err
        << (!is_absent   ? ""
            : of_changes ? "the key has no changes; "
                         : "there is no such key; ")
        << "the proof for revision"
        << (of_changes && all.first <= all.revision ? "s " + std::to_string(all.first) + " to "
                                                    : " ")
        << all.revision << " is in " << all.files.front()
        << (all.files.size() == 1 ? "" : " and its further parts up to " + all.files.back())
        << "; to verify it, you need the cluster key " << all.cluster_key << "\n";
  }
  return Written(verb.streams, is_absent ? Code::kNotFound : Code::kOk);
}

}  // namespace

int GetWithProof(const Invocation& verb, const Words& words, bool of_changes) {
  const char* const op = of_changes ? "history" : "get";
  const Result<chain::Trusted> trusted = GivenTrust(words.trust);
  if (const Status usable = trusted.ok() ? CheckGetWithProof(words) : trusted.status();
      !usable.ok()) {
    return Reject(verb, op, usable);
  }
  SavedParts all;
  const auto save = [&](const client::HeadMemory::Met& part) {
    Status saved = SavePart(words, part, &all);
    if (saved.ok()) {
      PrintNews(verb, part);
    }
    if (saved.ok() && !verb.json) {
      of_changes ? PrintProvenChanges(verb, part) : PrintProvenEntries(verb, words, part);
    }
    return saved;
  };
  const Status status = client::ProofClient(verb.client, trusted.value())
                            .Entries({words.key, words.span_end(), words.at.value_or(0),
                                      words.hash_only, of_changes, words.from},
                                     save);
  if (!status.ok()) {
    return Reject(verb, op,
                  all.files.empty()
                      ? status
                      : Status(status.code(), status.message() + "; the proof ends early, with " +
                                                  all.files.back()));
  }
  return ReportSaved(verb, op, of_changes, all.count == 0 && !words.is_range(), all);
}

int PutWithReceipt(const Invocation& verb, const Words& words,
                   int (*put)(const Invocation&, const Words&)) {
  const Result<chain::Trusted> trusted = GivenTrust(words.trust);
  const Status usable = trusted.ok() ? CheckProofPath(words.receipt, "receipt") : trusted.status();
  if (!usable.ok()) {
    return Reject(verb, "put", usable);
  }
  if (const int failed = put(verb, words); failed != 0) {
    if (!verb.json) {
      *verb.streams.err << "no receipt was saved\n";
    }
    return failed;
  }
  const auto met = client::ProofClient(verb.client, trusted.value(), words.no_outcome)
                       .Receipt(verb.client->last_write());
  const int saved = AfterWrite(verb.streams, true, WriteProof(verb, "receipt", met, words.receipt));
  if (saved != 0) {
    *verb.streams.err << "to get the receipt later, run `cairn receipt --of "
                      << text::Quote(words.key) << " -o FILE`\n";
  }
  return saved;
}

void AddProofCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  AddReceipt(app, context);
  AddHead(app, context);
  AddKey(app, context);
}

}  // namespace cairn::cli
