#include "cli/proofs/proof_commands.h"

#include <charconv>
#include <ostream>
#include <system_error>
#include <utility>

#include "base/text/text.h"
#include "cli/proofs/archived_receipt.h"
#include "cli/proofs/cluster_key.h"
#include "cli/proofs/proof_file.h"
#include "cli/proofs/saved_head_commands.h"
#include "client/proof_client.h"
#include "core/chain/disclosure.h"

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

}  // namespace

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

Status CheckProofPath(const std::string& file) {
  const Status usable = offline::CheckOutput(file, kNewProof);
  return usable.ok() ? usable : Status::Usage("nothing was sent: " + usable.message());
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
  AddClusterKey(app, context);
}

}  // namespace cairn::cli
