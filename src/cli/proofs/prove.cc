#include "cli/proofs/prove.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/json/block_json.h"
#include "api/operation.h"
#include "api/range.h"
#include "base/common/limits.h"
#include "base/common/return_if_error.h"
#include "base/system/clock.h"
#include "base/system/redact_path.h"
#include "base/text/input_error.h"
#include "base/text/text.h"
#include "cli/common/command.h"
#include "cli/proofs/proof_file.h"
#include "cli/proofs/statement_text.h"
#include "cli/proofs/verdict_text.h"
#include "cli/render/render.h"
#include "client/head_store.h"
#include "client/link/cluster_pin.h"
#include "config/clients.h"
#include "config/cluster.h"
#include "core/chain/audit.h"
#include "core/chain/head.h"
#include "core/chain/known_head.h"
#include "core/chain/sha256.h"
#include "storage/files/files.h"

namespace cairn::cli {
namespace {

/// `--max-age` tolerates a head dated this far ahead, or the maximum age ahead if that is more.
constexpr std::uint64_t kClockSkewSeconds = 300;

/// Returns the digest of the value that the proof shows for the key, or nullopt for a delete.
Result<std::optional<Hash>> FindValueDigest(const ProveArgs& args,
                                            const chain::VerifiedProof& verified) {
  if (const std::optional<chain::Statement>& statement = verified.statement) {
    const std::string& own =
        verified.request ? verified.request->request.key : statement->question.from;
    const bool has_one_key =
        verified.request ? !own.empty() : statement->question.to == api::KeyAfter(own);
    if (!args.key && !has_one_key) {
      return Status::Usage("add --key to name the key that must have this value");
    }
    return chain::FindKey(*statement, args.key.value_or(own));
  }
  if (!verified.request || api::IsTransaction(verified.request->request.op)) {
    return Status::Usage(
        "--key and --value apply only to a receipt for one key, and this is " +
        std::string(verified.request ? "one for a transaction without its outcome" : "a head"));
  }
  const chain::VerifiedRequest& request = *verified.request;
  if (args.key && *args.key != request.request.key) {
    return Status::Integrity("the receipt is for the key " + text::Quote(request.request.key));
  }
  return api::IsDelete(request.request.op) ? std::nullopt : std::optional(request.digest);
}

Status CheckRequest(const ProveArgs& args, const chain::VerifiedProof& verified) {
  if (!args.key && args.value_file.empty()) {
    return Status::Ok();
  }
  const Result<std::optional<Hash>> digest = FindValueDigest(args, verified);
  if (!digest.ok() || args.value_file.empty()) {
    return digest.status();
  }
  if (!digest.value()) {
    return Status::Integrity("the receipt is for a delete, which has no value");
  }
  if (!args.value.ok()) {
    return Status::Usage("can't read the value: " + args.value.status().message());
  }
  return chain::Sha256(args.value.value()) == digest.value()
             ? Status::Ok()
             : Status::Integrity(std::string("the value in the ") +
                                 (verified.request ? "receipt" : "proof") +
                                 " differs from the content of " + args.value_file);
}

/// `expected` is a client's public key, or the name of a client that has no key.
Status CheckAuthor(const std::string& expected, const chain::VerifiedProof& verified) {
  if (!verified.request) {
    return Status::Usage("--author applies only to a receipt");
  }
  const std::optional<keys::PublicKey> key = keys::ParsePublicKey(expected);
  const Author& author = verified.request->request.author;
  if (author == keys::AuthorOf(key.value_or(config::PlaceholderKey(expected)))) {
    return Status::Ok();
  }
  if (author.IsNone()) {
    return Status::Integrity("the receipt does not record which client sent the request");
  }
  const std::string found = "the request is by the client " + config::AuthorText({}, author);
  return Status::Integrity(key ? found + ", not by " + text::Quote(expected)
                               : found + ", and a name matches only a client without a key. If " +
                                     text::Quote(expected) +
                                     " has a `key` in the cluster file or in `cairn user list "
                                     "--json`, pass that key to --author");
}

Status CheckAge(std::uint64_t max_age, const chain::VerifiedProof& verified) {
  const std::uint64_t now = system::WallNow() / kSecond;
  const std::uint64_t signed_at = verified.head.MedianTime();
  const auto is_too_old = [&](std::uint64_t time) { return time < now && now - time > max_age; };
  CAIRN_RETURN_IF_ERROR(chain::CheckNotRecovered(verified));
  // Retired keys can sign any date.
  if (verified.retired_at != 0 && is_too_old(verified.retired_time / kSecond)) {
    return Status::Integrity("its keys were retired " + text::TimeText(verified.retired_time) +
                             ", which is too long ago; get a new proof");
  }
  const std::string when = "its head was signed " + text::TimeText(signed_at * kSecond);
  if (signed_at > now && signed_at - now > std::max(max_age, kClockSkewSeconds)) {
    return Status::Integrity(
        when + ", which is in the future; check the clocks of this machine and of the nodes");
  }
  return is_too_old(signed_at)
             ? Status::Integrity(when + ", which is too long ago; " +
                                 (verified.request ? "`cairn receipt refresh` gets a newer head"
                                                   : "get a new proof"))
             : Status::Ok();
}

Status CheckFileDemands(const ProveArgs& args, const ProofFile& file) {
  if (args.slot && *args.slot != file.proof.slot) {
    return Status::Integrity("the proof is for slot " + std::to_string(file.proof.slot));
  }
  if (args.witness) {
    const std::optional<chain::Verifier> witness =
        chain::ParseVerifier(TrimArgument(*args.witness));
    if (!witness) {
      return Status::Usage("--witness takes a C2SP verifier key: name+id+key");
    }
    if (!chain::HasSignature(file.proof.head, *witness)) {
      return Status::Integrity("the witness " + witness->name + " did not sign its head");
    }
  }
  return args.author ? CheckAuthor(*args.author, file.verified) : Status::Ok();
}

/// Describes how the proof relates to the user's saved head, or returns "" if there is nothing to
/// report. Returns kIntegrity if the two histories fork.
Result<std::string> CompareWithSavedHead(const ProofFile& file,
                                         const chain::TrustAnchors& trusted) {
  const client::HeadStore saved_heads(client::StateDirectory("heads"));
  if (std::string message = saved_heads.DescribeRestoreBetween(file.proof, file.verified, trusted);
      !message.empty() || file.verified.abandoned_at != 0) {
    return message;
  }
  const auto compared = saved_heads.Compare(file.proof, file.verified);
  CAIRN_RETURN_IF_ERROR(compared.status());
  const client::HeadStore::Comparison& known = compared.value();
  if (known.size == 0) {
    return std::string();
  }
  const std::string head =
      "the head of " + text::CountText(known.size) + " blocks that this client saved earlier";
  if (known.relation == chain::HeadRelation::kForked) {
    return Status::Integrity(
        "its history excludes " + head + ": somebody rewrote the history" +
        (known.evidence_path.empty() ? "" : "; the evidence is in " + known.evidence_path));
  }
  return (known.relation == chain::HeadRelation::kUnknown ? "not compared with " : "agrees with ") +
         head;
}

std::string GroupVerdictText(const ProveArgs& args, const chain::ProofGroup& group) {
  return args.is_unverified ? "is not verified; `cairn verify` checks it against your cluster key"
                            : VerdictText(args.demands, group);
}

/// Returns a file's line of output. A field that does not apply is null.
text::Json ProvenJson(const std::string& path, const Result<ProofFile>& file, const ProveArgs& args,
                      const chain::ProofGroup& group, bool is_first) {
  text::Json json{{"file", path}, {"ok", group.status.ok()}};
  if (!group.status.ok()) {
    json["error"] = CodeName(group.status.code());
    // The list of overwrites can be long, so only the first part of a group has all of it.
    const std::string& message = group.status.message();
    json["message"] = is_first ? message : message.substr(0, message.find('\n'));
    return json;
  }
  const chain::VerifiedProof& verified = file->verified;
  json["error"] = nullptr;
  json["verified"] = !args.is_unverified;
  json["slot"] = verified.block.slot;
  json["index"] = verified.request ? text::Json(verified.request->index) : text::Json(nullptr);
  json["block"] = verified.hash.Hex();
  json["time"] = verified.block.time;
  json["request"] = nullptr;
  if (verified.request) {
    text::Json request =
        json::RequestJson(verified.request->request, ReceiptAuthorName(file.value()));
    if (!verified.request->shown) {
      request["value"] = nullptr;
    }
    request["value_sha256"] = verified.request->digest.Hex();
    json["request"] = std::move(request);
  }
  for (const char* name : {"outcome", "entries", "changes"}) {
    json[name] = nullptr;
  }
  if (verified.statement) {
    const char* const range = verified.statement->is_changes() ? "changes" : "entries";
    json[verified.request ? "outcome" : range] = StatementJson(file.value());
  }
  json["parts"] = group.parts.size() + group.repeats.size();
  json["abandoned"] = verified.abandoned_at == 0 ? text::Json() : text::Json(verified.abandoned_at);
  json["retired"] = RetiredAt(verified) == 0 ? text::Json() : text::Json(RetiredAt(verified));
  json["after"] = ContinuationJson(verified);
  json["verdict"] = is_first ? text::Json(GroupVerdictText(args, group)) : text::Json();
  json["size"] = verified.head.head.size;
  json["signers"] = text::Json::array();
  for (const auto& [node, seconds] : verified.head.signed_at) {
    json["signers"].push_back({{"node", node}, {"time", seconds * kSecond}});
  }
  json["members"] = verified.signers.size();
  json["cluster_key"] = verified.head.head.origin;
  json["memory"] =
      file->head_comparison.empty() ? text::Json(nullptr) : text::Json(file->head_comparison);
  return json;
}

/// A proof, or one part of a file with several.
struct NamedProof {
  std::string path;
  Result<ProofFile> file;
};
using ProofIndexMap = std::map<const chain::VerifiedProof*, std::size_t>;

Status CheckGroup(const ProveArgs& args, const chain::ProofGroup& group,
                  const std::vector<NamedProof>& files, const ProofIndexMap& index) {
  CAIRN_RETURN_IF_ERROR(group.status);
  for (const chain::VerifiedProof* part : group.LastProof()) {
    CAIRN_RETURN_IF_ERROR(args.max_age ? CheckAge(*args.max_age, *part) : Status::Ok());
  }
  for (const chain::VerifiedProof* part : group.parts) {
    CAIRN_RETURN_IF_ERROR(CheckFileDemands(args, files[index.at(part)].file.value()));
  }
  CAIRN_RETURN_IF_ERROR(chain::CheckDemands(args.demands, group));
  return CheckRequest(args, FindPartForKey(group, args.key.value_or("")));
}

/// Returns the name of the group's first file, or those of all files of an audit.
std::string ProofGroupName(const chain::ProofGroup& group, const std::vector<NamedProof>& files,
                           const ProofIndexMap& index) {
  std::set<std::string_view> seen;
  std::string names;
  for (const chain::VerifiedProof* part : group.All()) {
    const std::string& path = files[index.at(part)].path;
    if (names.empty() || part->continuation) {
      names += seen.insert(path).second ? ", " + text::EscapeForTerminal(path) : "";
    }
  }
  return (seen.size() > 1 ? "the audit of " : "") + names.substr(2);
}

/// Checks the demands, prints a verdict for each group of files, and returns the first error code.
Code PrintVerdicts(const Streams& streams, const ProveArgs& args,
                   const std::vector<NamedProof>& files) {
  std::vector<const chain::VerifiedProof*> valid;
  ProofIndexMap index;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (files[i].file.ok()) {
      index[valid.emplace_back(&files[i].file->verified)] = i;
    }
  }
  std::vector<chain::ProofGroup> groups = chain::GroupParts(valid);
  std::vector<const chain::ProofGroup*> group_of(files.size());
  for (chain::ProofGroup& group : groups) {
    group.status = CheckGroup(args, group, files, index);
    for (const chain::VerifiedProof* part : group.All()) {
      group_of[index[part]] = &group;
    }
  }
  Code code = Code::kOk;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const auto& [given_path, file] = files[i];
    const chain::ProofGroup failed{{}, file.status()};
    const chain::ProofGroup& group = file.ok() ? *group_of[i] : failed;
    const bool is_first = group.parts.empty() || index[group.parts.front()] == i;
    code = code == Code::kOk ? group.status.code() : code;
    const std::string path = system::RedactPath(given_path, given_path);
    if (args.json) {
      *streams.out << text::Dump(ProvenJson(path, file, args, group, is_first)) << "\n";
    } else if (is_first && !group.status.ok()) {
      *streams.err << "cairn " << args.command << ": "
                   << (file.ok() ? ProofGroupName(group, files, index)
                                 : text::EscapeForTerminal(path))
                   << ": " << text::EscapeInvisible(group.status.message()) << "\n";
    } else if (is_first) {
      *streams.out << ProofGroupName(group, files, index) << " " << GroupVerdictText(args, group)
                   << "\n"
                   << ContinuationText(*group.parts.back());
      const std::vector<const chain::VerifiedProof*> all = group.All();
      for (const chain::VerifiedProof* part : all) {
        const NamedProof& named = files[index[part]];
        *streams.out << (all.size() > 1 ? "  part     " + text::EscapeForTerminal(named.path) + "\n"
                                        : "")
                     << text::EscapeInvisible(ProofDetailsText(named.file.value()));
      }
    }
  }
  return code;
}

/// Checks single proofs against all that the user trusts.
struct ProofChecker {
  const ProveArgs* args;
  chain::TrustAnchors trusted;
  std::optional<chain::Audit> audit = {};
  std::optional<chain::VerifiedProof> saved_head = {};
  std::optional<chain::VerifiedProof> trusted_head = {};  // From --head.

  Result<ProofFile> Check(chain::Proof proof) {
    Result<chain::VerifiedProof> verified =
        audit ? audit->Check(proof) : chain::CheckProof(proof, trusted);
    CAIRN_RETURN_IF_ERROR(verified.status());
    ProofFile file{std::move(proof), std::move(verified).value()};
    Status status =
        saved_head ? CheckAgainstKnownHead(*saved_head, file.proof, &file.verified) : Status::Ok();
    // The `history` line covers the saved head. In an audit, --after determines the trusted keys.
    file.verified.is_older = file.verified.may_diverge = false;
    file.verified.is_unconfirmed = file.verified.is_unconfirmed && !audit;
    status = status.ok() && trusted_head
                 ? CheckAgainstKnownHead(*trusted_head, file.proof, &file.verified)
                 : status;
    // This also saves the evidence of a fork.
    Result<std::string> comparison = CompareWithSavedHead(file, trusted);
    if (!comparison.ok() || !status.ok()) {
      return comparison.ok() ? status : comparison.status();
    }
    file.head_comparison = std::move(comparison).value();
    file.author = args->author.value_or("");
    // All files stay in memory until their parts are joined, and these fields can take megabytes.
    file.proof.legs = std::vector<chain::ProofLeg>();
    file.verified.lists = std::vector<chain::VerifiedList>();
    return file;
  }

  std::vector<NamedProof> CheckFiles() {
    std::vector<NamedProof> files;
    // In an audit, a proof needs the one that it continues, so the smallest heads come first.
    std::multimap<std::pair<Slot, Slot>, std::pair<std::size_t, chain::Proof>> deferred;
    for (const std::string& path : args->files) {
      ReadProofParts(path, [&](Result<chain::Proof> part) {
        const Result<chain::SignedHead> unchecked =
            part.ok() ? chain::VerifyHeadSignatures(part->head, trusted.cluster_key, {})
                      : part.status();
        if (audit && unchecked.ok()) {
          const std::pair order(unchecked->head.size, part->after.size);
          deferred.emplace(order, std::pair(files.size(), std::move(part).value()));
          files.push_back({path, ProofFile{}});
        } else {
          files.push_back({path, part.ok() ? Check(std::move(part).value()) : part.status()});
        }
      });
    }
    for (auto& [order, part] : deferred) {
      files[part.first].file = Check(std::move(part.second));
    }
    return files;
  }
};

/// Splits an argument into a revision and the text after the separator.
std::optional<std::pair<Revision, std::string>> SplitRevision(const std::string& arg,
                                                              char separator) {
  Revision revision = 0;
  const char* const end = arg.data() + arg.size();
  const auto [at, error] = std::from_chars(arg.data(), end, revision);
  return error == std::errc() && at != end && *at == separator
             ? std::optional(std::pair(revision, std::string(at + 1, end)))
             : std::nullopt;
}

Status ParseExceptions(ProveArgs* args) {
  for (const std::string& arg : args->accepted_changes) {
    const auto change = SplitRevision(arg, ':');
    if (!change) {
      return Status::Usage("--accept-change takes REVISION:KEY, such as 4:log/2, not " +
                           text::QuoteUnlessSecret(arg, 80));
    }
    args->demands.accepted_changes.insert(*change);
  }
  for (const std::string& arg : args->accepted_gaps) {
    const auto first = SplitRevision(arg + "-", '-');
    const auto last = first ? SplitRevision(first->second, '-') : std::nullopt;
    if (!last || !last->second.empty()) {
      return Status::Usage("--accept-gap takes two revisions, such as 7-12, not " +
                           text::QuoteUnlessSecret(arg, 80));
    }
    args->demands.accepted_gaps.emplace_back(first->first, last->first);
  }
  return Status::Ok();
}

/// Verifies the file against the keys that it names, and prints them for the user to compare.
int ShowProof(ProveArgs args, const Streams& streams) {
  args.is_unverified = true;
  const std::string& path = args.files.front();
  chain::TrustAnchors claimed;
  std::vector<NamedProof> files;
  ReadProofParts(path, [&](Result<chain::Proof> part) {
    chain::TrustAnchors own =
        part.ok() ? chain::ClaimedAnchors(part.value()) : chain::TrustAnchors{};
    own.cluster_key = claimed.cluster_key = files.empty() ? own.cluster_key : claimed.cluster_key;
    Result<chain::VerifiedProof> verified =
        part.ok() ? chain::CheckProof(part.value(), own) : part.status();
    files.push_back({path, verified.ok() ? Result<ProofFile>({std::move(part).value(),
                                                              std::move(verified).value()})
                                         : verified.status()});
    claimed.recoveries.merge(own.recoveries);
  });
  const Code code = PrintVerdicts(streams, args, files);
  if (code == Code::kOk && !args.json) {
    *streams.out << "  it names this cluster key:\n  " << claimed.cluster_key << "\n";
    for (const auto& [slot, hash] : claimed.recoveries) {
      *streams.out << "  and this recovery, which anybody with a backup could have made:\n  "
                   << slot << ":" << hash.Hex() << "\n";
    }
  }
  return FinishOutput(streams, code);
}

void AddExceptionOptions(CLI::App* command, ProveArgs* args) {
  command->add_option("--accept-change", args->accepted_changes, "accept this overwrite or delete")
      ->needs("--append-only")
      ->type_name("REVISION:KEY")
      ->allow_extra_args(false);
  command
      ->add_option("--accept-gap", args->accepted_gaps,
                   "accept that no proof shows these revisions")
      ->type_name("FIRST-LAST")
      ->allow_extra_args(false);
}

void AddDemandOptions(CLI::App* command, ProveArgs* args) {
  command
      ->add_option(
          "--key", args->key,
          "the proof must show this key; exit code 3 if it shows no change, or no such key")
      ->type_name("KEY");
  command->add_option("--value", args->value_file, "the key must have the value in this file")
      ->type_name("FILE");
  command
      ->add_option(
          "--author", args->author,
          "the receipt must name this writer: its public key, or its name if it has no key")
      ->type_name("CLIENT");
  command->add_option("--slot", args->slot, "the proof must be for this slot")->type_name("SLOT");
  command->add_option("--max-age", args->max_age, "the head's signature must be at most this old")
      ->type_name("TIME");
  command
      ->add_option_function<std::string>(
          "--witness", [args](const std::string& key) { args->witness = key; },
          "this witness (a C2SP verifier key) must also have signed the head")
      ->type_name("VKEY");
  command
      ->add_option("--head", args->head_file,
                   "a recent head that you trust; detects proofs that retired keys have signed")
      ->type_name("FILE");
  command->add_flag("--newest", args->demands.newest,
                    "the proof must be for its head's revision, and must extend --head");
  command
      ->add_option("--at", args->demands.at,
                   "the proof must be for this revision; without it, --absent and --append-only "
                   "imply --newest")
      ->type_name("REVISION");
  AllowEmpty(command->add_option_function<std::string>(
                 "--prefix", [args](const std::string& prefix) { args->demands.prefix = prefix; },
                 "the proof, with its parts, must cover all keys with this prefix"))
      ->type_name("PREFIX");
  command
      ->add_option("--absent", args->demands.absent, "the proof must show that this key is absent")
      ->type_name("KEY")
      ->allow_extra_args(false);
  command->add_flag("--append-only", args->demands.append_only,
                    "the proof must show that no key was ever overwritten or deleted");
}

}  // namespace

int VerifyProofs(ProveArgs args, const Streams& streams) {
  const Status parsed = ParseExceptions(&args);
  const Result<chain::TrustAnchors> trusted = parsed.ok() ? ResolveTrust(args.trust) : parsed;
  if (!trusted.ok()) {
    return ReportError(streams, args.json, args.command, trusted.status());
  }
  if (!args.value_file.empty()) {
    args.value = storage::ReadSmallFile(storage::AbsolutePath(args.value_file), kMaxValueBytes);
  }
  ProofChecker checker{&args, trusted.value()};
  if (trusted->kept_proof != nullptr) {
    checker.audit.emplace(trusted.value());
  }
  if (!args.head_file.empty()) {
    const Result<chain::Proof> last = ReadLastProofPart(args.head_file);
    Result<chain::VerifiedProof> head =
        last.ok() ? chain::CheckProof(last.value(), trusted.value()) : last.status();
    if (!head.ok()) {
      return ReportError(
          streams, args.json, args.command,
          {head.status().code(), "--head " + args.head_file + ": " + head.status().message()});
    }
    checker.trusted_head = std::move(head).value();
  }
  // CompareWithSavedHead reports a saved head that is unreadable.
  const auto saved_head =
      client::HeadStore(client::StateDirectory("heads")).Load(trusted->cluster_key);
  if (saved_head.ok() && saved_head.value()) {
    checker.saved_head = saved_head.value()->verified;
  }
  return FinishOutput(streams, PrintVerdicts(streams, args, checker.CheckFiles()));
}

std::vector<CLI::Option*> AddProofOptions(CLI::App* command, ProveArgs* args) {
  const auto others = std::ssize(command->get_options());
  AddAuditOptions(command, &args->trust);
  AddDemandOptions(command, args);
  AddExceptionOptions(command, args);
  const std::vector<CLI::Option*> all = command->get_options();
  return {all.begin() + others, all.end()};
}

void AddProve(CLI::App* app, int* exit_code, const Streams& streams) {
  CLI::App* prove = app->add_subcommand("prove", "Show a proof file; `cairn verify` verifies it");
  prove->require_subcommand(1);
  const auto args = std::make_shared<ProveArgs>();
  const auto add = [&](const char* name, const char* what, int (*run)(ProveArgs, const Streams&)) {
    CLI::App* command = prove->add_subcommand(name, what);
    command->add_flag("--json", args->json, "print one JSON object for each file or part");
    command->callback([=] {
      args->command = std::string("prove ") + name;
      *exit_code = run(*args, streams);
    });
    return command;
  };
  CLI::App* verify =
      add("verify", "The same as `cairn verify`, for proof files only", VerifyProofs);
  verify->add_option("FILE", args->files, "the proof files")->required();
  AddTrustOptions(verify, &args->trust);
  AddProofOptions(verify, args.get());
  add("show", "Print the content of a proof file without verifying it", ShowProof)
      ->add_option("FILE", args->files, "the proof file")
      ->required()
      ->expected(1);
}

}  // namespace cairn::cli
