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
#include "base/system/shown_path.h"
#include "base/text/mistake.h"
#include "base/text/text.h"
#include "cli/proofs/proof_file.h"
#include "cli/proofs/statement_text.h"
#include "cli/proofs/verdict_text.h"
#include "cli/render/render.h"
#include "cli/verb.h"
#include "client/head_memory.h"
#include "client/link/acquaintance.h"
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
Result<std::optional<Hash>> FindWrite(const ProveWords& words, const chain::Proven& proven) {
  if (const std::optional<chain::Statement>& statement = proven.statement) {
    const std::string& own =
        proven.request ? proven.request->request.key : statement->question.from;
    const bool has_one_key =
        proven.request ? !own.empty() : statement->question.to == api::KeyAfter(own);
    if (!words.key && !has_one_key) {
      return Status::Usage("add --key to name the key that must have this value");
    }
    return chain::FindKey(*statement, words.key.value_or(own));
  }
  if (!proven.request || api::IsTransaction(proven.request->request.op)) {
    return Status::Usage(
        "--key and --value apply only to a receipt for one key, and this is " +
        std::string(proven.request ? "one for a transaction without its outcome" : "a head"));
  }
  const chain::ProvenRequest& request = *proven.request;
  if (words.key && *words.key != request.request.key) {
    return Status::Integrity("the receipt is for the key " + text::Quote(request.request.key));
  }
  return api::IsDelete(request.request.op) ? std::nullopt : std::optional(request.digest);
}

Status CheckRequest(const ProveWords& words, const chain::Proven& proven) {
  if (!words.key && words.value_file.empty()) {
    return Status::Ok();
  }
  const Result<std::optional<Hash>> digest = FindWrite(words, proven);
  if (!digest.ok() || words.value_file.empty()) {
    return digest.status();
  }
  if (!digest.value()) {
    return Status::Integrity("the receipt is for a delete, which has no value");
  }
  if (!words.value.ok()) {
    return Status::Usage("can't read the value: " + words.value.status().message());
  }
  return chain::Sha256(words.value.value()) == digest.value()
             ? Status::Ok()
             : Status::Integrity(std::string("the value in the ") +
                                 (proven.request ? "receipt" : "proof") +
                                 " differs from the content of " + words.value_file);
}

/// `expected` is a client's public key, or the name of a client that has no key.
Status CheckAuthor(const std::string& who, const chain::Proven& proven) {
  if (!proven.request) {
    return Status::Usage("--author applies only to a receipt");
  }
  const std::optional<keys::PublicKey> key = keys::ParsePublicKey(who);
  const Author& author = proven.request->request.author;
  if (author == keys::AuthorOf(key.value_or(config::KeyOfName(who)))) {
    return Status::Ok();
  }
  if (author.IsNone()) {
    return Status::Integrity("the receipt does not record which client sent the request");
  }
  const std::string found = "the request is by the client " + config::AuthorText({}, author);
  return Status::Integrity(key ? found + ", not by " + text::Quote(who)
                               : found + ", and a name matches only a client without a key. If " +
                                     text::Quote(who) +
                                     " has a `key` in the cluster file, pass that key to --author");
}

Status CheckAge(std::uint64_t max_age, const chain::Proven& proven) {
  const std::uint64_t now = system::WallNow() / kSecond;
  const std::uint64_t signed_at = proven.head.Time();
  const auto is_too_old = [&](std::uint64_t time) { return time < now && now - time > max_age; };
  CAIRN_RETURN_IF_ERROR(chain::CheckNotRecovered(proven));
  // Retired keys can sign any date.
  if (proven.retired != 0 && is_too_old(proven.retired_time / kSecond)) {
    return Status::Integrity("its keys were retired " + text::TimeText(proven.retired_time) +
                             ", which is too long ago; get a new proof");
  }
  const std::string when = "its head was signed " + text::TimeText(signed_at * kSecond);
  if (signed_at > now && signed_at - now > std::max(max_age, kClockSkewSeconds)) {
    return Status::Integrity(
        when + ", which is in the future; check the clocks of this machine and of the nodes");
  }
  return is_too_old(signed_at)
             ? Status::Integrity(when + ", which is too long ago; " +
                                 (proven.request ? "`cairn receipt refresh` gets a newer head"
                                                 : "get a new proof"))
             : Status::Ok();
}

Status CheckFileDemands(const ProveWords& words, const ProofFile& file) {
  if (words.slot && *words.slot != file.proof.slot) {
    return Status::Integrity("the proof is for slot " + std::to_string(file.proof.slot));
  }
  if (words.witness) {
    const std::optional<chain::Verifier> witness = chain::ParseVerifier(BareWord(*words.witness));
    if (!witness) {
      return Status::Usage("--witness takes a C2SP verifier key: name+id+key");
    }
    if (!chain::HasSignature(file.proof.head, *witness)) {
      return Status::Integrity("the witness " + witness->name + " did not sign its head");
    }
  }
  return words.author ? CheckAuthor(*words.author, file.proven) : Status::Ok();
}

/// Describes how the proof relates to the user's saved head, or returns "" if there is nothing to
/// report. Returns kIntegrity if the two histories fork.
Result<std::string> CompareWithMemory(const ProofFile& file, const chain::Trusted& trusted) {
  const client::HeadMemory memory(client::StateDirectory("heads"));
  if (std::string words = memory.RestoreBetween(file.proof, file.proven, trusted);
      !words.empty() || file.proven.abandoned != 0) {
    return words;
  }
  const auto compared = memory.Compare(file.proof, file.proven);
  CAIRN_RETURN_IF_ERROR(compared.status());
  const client::HeadMemory::Comparison& known = compared.value();
  if (known.size == 0) {
    return std::string();
  }
  const std::string head =
      "the head of " + text::CountText(known.size) + " blocks that this client saved earlier";
  if (known.kinship == chain::Kinship::kForked) {
    return Status::Integrity(
        "its history excludes " + head + ": somebody rewrote the history" +
        (known.evidence.empty() ? "" : "; the evidence is in " + known.evidence));
  }
  return (known.kinship == chain::Kinship::kUnknown ? "not compared with " : "agrees with ") + head;
}

std::string VerdictOn(const ProveWords& words, const chain::ProofGroup& group) {
  return words.is_unverified ? "is not verified; `cairn verify` checks it against your cluster key"
                             : VerdictText(words.demands, group);
}

/// Returns a file's line of output. A field that does not apply is null.
text::Json ProvenJson(const std::string& path, const Result<ProofFile>& file,
                      const ProveWords& words, const chain::ProofGroup& group, bool is_first) {
  text::Json json{{"file", path}, {"ok", group.status.ok()}};
  if (!group.status.ok()) {
    json["error"] = CodeName(group.status.code());
    // The list of overwrites can be long, so only the first part of a group has all of it.
    const std::string& message = group.status.message();
    json["message"] = is_first ? message : message.substr(0, message.find('\n'));
    return json;
  }
  const chain::Proven& proven = file->proven;
  json["error"] = nullptr;
  json["verified"] = !words.is_unverified;
  json["slot"] = proven.block.slot;
  json["index"] = proven.request ? text::Json(proven.request->index) : text::Json(nullptr);
  json["block"] = proven.hash.Hex();
  json["time"] = proven.block.time;
  json["request"] = nullptr;
  if (proven.request) {
    text::Json request = json::RequestJson(proven.request->request, AuthorOf(file.value()));
    if (!proven.request->shown) {
      request["value"] = nullptr;
    }
    request["value_sha256"] = proven.request->digest.Hex();
    json["request"] = std::move(request);
  }
  for (const char* name : {"outcome", "entries", "changes"}) {
    json[name] = nullptr;
  }
  if (proven.statement) {
    const char* const range = proven.statement->is_changes() ? "changes" : "entries";
    json[proven.request ? "outcome" : range] = StatementJson(file.value());
  }
  json["parts"] = group.parts.size() + group.repeats.size();
  json["abandoned"] = proven.abandoned == 0 ? text::Json() : text::Json(proven.abandoned);
  json["retired"] = RetiredAt(proven) == 0 ? text::Json() : text::Json(RetiredAt(proven));
  json["after"] = ContinuationJson(proven);
  json["verdict"] = is_first ? text::Json(VerdictOn(words, group)) : text::Json();
  json["size"] = proven.head.head.size;
  json["signers"] = text::Json::array();
  for (const auto& [node, seconds] : proven.head.signed_at) {
    json["signers"].push_back({{"node", node}, {"time", seconds * kSecond}});
  }
  json["members"] = proven.signers.size();
  json["cluster_key"] = proven.head.head.origin;
  json["memory"] = file->memory.empty() ? text::Json(nullptr) : text::Json(file->memory);
  return json;
}

/// A proof, or one part of a file with several.
struct NamedProof {
  std::string path;
  Result<ProofFile> file;
};
using IndexOfProof = std::map<const chain::Proven*, std::size_t>;

Status CheckGroup(const ProveWords& words, const chain::ProofGroup& group,
                  const std::vector<NamedProof>& files, const IndexOfProof& index) {
  CAIRN_RETURN_IF_ERROR(group.status);
  for (const chain::Proven* part : group.LastProof()) {
    CAIRN_RETURN_IF_ERROR(words.max_age ? CheckAge(*words.max_age, *part) : Status::Ok());
  }
  for (const chain::Proven* part : group.parts) {
    CAIRN_RETURN_IF_ERROR(CheckFileDemands(words, files[index.at(part)].file.value()));
  }
  CAIRN_RETURN_IF_ERROR(chain::CheckDemands(words.demands, group));
  return CheckRequest(words, PartWithKey(group, words.key.value_or("")));
}

/// Returns the name of the group's first file, or those of all files of an audit.
std::string NameOfGroup(const chain::ProofGroup& group, const std::vector<NamedProof>& files,
                        const IndexOfProof& index) {
  std::set<std::string_view> seen;
  std::string names;
  for (const chain::Proven* part : group.All()) {
    const std::string& path = files[index.at(part)].path;
    if (names.empty() || part->continued) {
      names += seen.insert(path).second ? ", " + text::Printable(path) : "";
    }
  }
  return (seen.size() > 1 ? "the audit of " : "") + names.substr(2);
}

/// Checks the demands, prints a verdict for each group of files, and returns the first error code.
Code PrintVerdicts(const Streams& streams, const ProveWords& words,
                   const std::vector<NamedProof>& files) {
  std::vector<const chain::Proven*> valid;
  IndexOfProof index;
  for (std::size_t i = 0; i < files.size(); ++i) {
    if (files[i].file.ok()) {
      index[valid.emplace_back(&files[i].file->proven)] = i;
    }
  }
  std::vector<chain::ProofGroup> groups = chain::GroupParts(valid);
  std::vector<const chain::ProofGroup*> group_of(files.size());
  for (chain::ProofGroup& group : groups) {
    group.status = CheckGroup(words, group, files, index);
    for (const chain::Proven* part : group.All()) {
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
    const std::string path = system::ShownPath(given_path, given_path);
    if (words.json) {
      *streams.out << text::Dump(ProvenJson(path, file, words, group, is_first)) << "\n";
    } else if (is_first && !group.status.ok()) {
      *streams.err << "cairn " << words.command << ": "
                   << (file.ok() ? NameOfGroup(group, files, index) : text::Printable(path)) << ": "
                   << text::EscapeInvisible(group.status.message()) << "\n";
    } else if (is_first) {
      *streams.out << NameOfGroup(group, files, index) << " " << VerdictOn(words, group) << "\n"
                   << ContinuationText(*group.parts.back());
      const std::vector<const chain::Proven*> all = group.All();
      for (const chain::Proven* part : all) {
        const NamedProof& named = files[index[part]];
        *streams.out << (all.size() > 1 ? "  part     " + text::Printable(named.path) + "\n" : "")
                     << text::EscapeInvisible(ProvenText(named.file.value()));
      }
    }
  }
  return code;
}

/// Checks single proofs against all that the user trusts.
struct ProofChecker {
  const ProveWords* words;
  chain::Trusted trusted;
  std::optional<chain::Audit> audit = {};
  std::optional<chain::Proven> remembered = {};
  std::optional<chain::Proven> known = {};  // From --head.

  Result<ProofFile> Check(chain::Proof proof) {
    Result<chain::Proven> proven = audit ? audit->Check(proof) : chain::CheckProof(proof, trusted);
    CAIRN_RETURN_IF_ERROR(proven.status());
    ProofFile file{std::move(proof), std::move(proven).value()};
    Status status =
        remembered ? CheckAgainstKnownHead(*remembered, file.proof, &file.proven) : Status::Ok();
    // The `history` line covers the saved head. In an audit, --after determines the trusted keys.
    file.proven.is_older = file.proven.is_untied = false;
    file.proven.is_unconfirmed = file.proven.is_unconfirmed && !audit;
    status =
        status.ok() && known ? CheckAgainstKnownHead(*known, file.proof, &file.proven) : status;
    // This also saves the evidence of a fork.
    Result<std::string> memory = CompareWithMemory(file, trusted);
    if (!memory.ok() || !status.ok()) {
      return memory.ok() ? status : memory.status();
    }
    file.memory = std::move(memory).value();
    file.author = words->author.value_or("");
    // All files stay in memory until their parts are joined, and these fields can take megabytes.
    file.proof.legs = std::vector<chain::ProofLeg>();
    file.proven.lists = std::vector<chain::ProvenList>();
    return file;
  }

  std::vector<NamedProof> CheckFiles() {
    std::vector<NamedProof> files;
    // In an audit, a proof needs the one that it continues, so the smallest heads come first.
    std::multimap<std::pair<Slot, Slot>, std::pair<std::size_t, chain::Proof>> waiting;
    for (const std::string& path : words->files) {
      ReadParts(path, [&](Result<chain::Proof> part) {
        const Result<chain::SignedHead> unchecked =
            part.ok() ? chain::OpenHead(part->head, trusted.cluster_key, {}) : part.status();
        if (audit && unchecked.ok()) {
          const std::pair order(unchecked->head.size, part->after.size);
          waiting.emplace(order, std::pair(files.size(), std::move(part).value()));
          files.push_back({path, ProofFile{}});
        } else {
          files.push_back({path, part.ok() ? Check(std::move(part).value()) : part.status()});
        }
      });
    }
    for (auto& [order, part] : waiting) {
      files[part.first].file = Check(std::move(part.second));
    }
    return files;
  }
};

/// Splits an argument into a revision and the text after the separator.
std::optional<std::pair<Revision, std::string>> SplitRevision(const std::string& word,
                                                              char separator) {
  Revision revision = 0;
  const char* const end = word.data() + word.size();
  const auto [at, error] = std::from_chars(word.data(), end, revision);
  return error == std::errc() && at != end && *at == separator
             ? std::optional(std::pair(revision, std::string(at + 1, end)))
             : std::nullopt;
}

Status ParseExceptions(ProveWords* words) {
  for (const std::string& word : words->accepted_changes) {
    const auto change = SplitRevision(word, ':');
    if (!change) {
      return Status::Usage("--accept-change takes REVISION:KEY, such as 4:log/2, not " +
                           text::QuoteUnlessSecret(word, 80));
    }
    words->demands.accepted_changes.insert(*change);
  }
  for (const std::string& word : words->accepted_gaps) {
    const auto first = SplitRevision(word + "-", '-');
    const auto last = first ? SplitRevision(first->second, '-') : std::nullopt;
    if (!last || !last->second.empty()) {
      return Status::Usage("--accept-gap takes two revisions, such as 7-12, not " +
                           text::QuoteUnlessSecret(word, 80));
    }
    words->demands.accepted_gaps.emplace_back(first->first, last->first);
  }
  return Status::Ok();
}

/// Verifies the file against the keys that it names, and prints them for the user to compare.
int Show(ProveWords words, const Streams& streams) {
  words.is_unverified = true;
  const std::string& path = words.files.front();
  chain::Trusted claimed;
  std::vector<NamedProof> files;
  ReadParts(path, [&](Result<chain::Proof> part) {
    chain::Trusted own = part.ok() ? chain::ClaimedBy(part.value()) : chain::Trusted{};
    own.cluster_key = claimed.cluster_key = files.empty() ? own.cluster_key : claimed.cluster_key;
    Result<chain::Proven> proven = part.ok() ? chain::CheckProof(part.value(), own) : part.status();
    files.push_back(
        {path, proven.ok() ? Result<ProofFile>({std::move(part).value(), std::move(proven).value()})
                           : proven.status()});
    claimed.recoveries.merge(own.recoveries);
  });
  const Code code = PrintVerdicts(streams, words, files);
  if (code == Code::kOk && !words.json) {
    *streams.out << "  it names this cluster key:\n  " << claimed.cluster_key << "\n";
    for (const auto& [slot, hash] : claimed.recoveries) {
      *streams.out << "  and this recovery, which anybody with a backup could have made:\n  "
                   << slot << ":" << hash.Hex() << "\n";
    }
  }
  return Written(streams, code);
}

void AddExceptions(CLI::App* verb, ProveWords* words) {
  verb->add_option("--accept-change", words->accepted_changes, "accept this overwrite or delete")
      ->needs("--append-only")
      ->type_name("REVISION:KEY")
      ->allow_extra_args(false);
  verb->add_option("--accept-gap", words->accepted_gaps,
                   "accept that no proof shows these revisions")
      ->type_name("FIRST-LAST")
      ->allow_extra_args(false);
}

void AddDemands(CLI::App* verb, ProveWords* words) {
  verb->add_option(
          "--key", words->key,
          "the proof must show this key; exit code 3 if it shows no change, or no such key")
      ->type_name("KEY");
  verb->add_option("--value", words->value_file, "the key must have the value in this file")
      ->type_name("FILE");
  verb->add_option(
          "--author", words->author,
          "the receipt must name this writer: its public key, or its name if it has no key")
      ->type_name("CLIENT");
  verb->add_option("--slot", words->slot, "the proof must be for this slot")->type_name("SLOT");
  verb->add_option("--max-age", words->max_age, "the head's signature must be at most this old")
      ->type_name("TIME");
  verb->add_option_function<std::string>(
          "--witness", [words](const std::string& key) { words->witness = key; },
          "this witness (a C2SP verifier key) must also have signed the head")
      ->type_name("VKEY");
  verb->add_option("--head", words->head_file,
                   "a recent head that you trust; detects proofs that retired keys have signed")
      ->type_name("FILE");
  verb->add_flag("--newest", words->demands.newest,
                 "the proof must be for its head's revision, and must extend --head");
  verb->add_option("--at", words->demands.at,
                   "the proof must be for this revision; without it, --absent and --append-only "
                   "imply --newest")
      ->check(NotNegative())
      ->type_name("REVISION");
  verb->add_option_function<std::string>(
          "--prefix", [words](const std::string& prefix) { words->demands.prefix = prefix; },
          "the proof, with its parts, must cover all keys with this prefix")
      ->type_name("PREFIX");
  verb->add_option("--absent", words->demands.absent, "the proof must show that this key is absent")
      ->type_name("KEY")
      ->allow_extra_args(false);
  verb->add_flag("--append-only", words->demands.append_only,
                 "the proof must show that no key was ever overwritten or deleted");
  // An unset variable in a script must not switch a check off.
  for (const char* name : {"--value", "--slot", "--head", "--absent", "--at"}) {
    verb->get_option(name)->check(NotEmpty("give a value, or omit the option"));
  }
}

}  // namespace

int VerifyProofs(ProveWords words, const Streams& streams) {
  const Status parsed = ParseExceptions(&words);
  const Result<chain::Trusted> trusted = parsed.ok() ? TrustedOf(words.trust) : parsed;
  if (!trusted.ok()) {
    return Refuse(streams, words.json, words.command, trusted.status());
  }
  if (!words.value_file.empty()) {
    words.value = storage::ReadSmallFile(storage::AbsolutePath(words.value_file), kMaxValueBytes);
  }
  ProofChecker checker{&words, trusted.value()};
  if (trusted->kept != nullptr) {
    checker.audit.emplace(trusted.value());
  }
  if (!words.head_file.empty()) {
    const Result<chain::Proof> last = ReadLastPart(words.head_file);
    Result<chain::Proven> head =
        last.ok() ? chain::CheckProof(last.value(), trusted.value()) : last.status();
    if (!head.ok()) {
      return Refuse(
          streams, words.json, words.command,
          {head.status().code(), "--head " + words.head_file + ": " + head.status().message()});
    }
    checker.known = std::move(head).value();
  }
  // CompareWithSavedHead reports a saved head that is unreadable.
  const auto remembered =
      client::HeadMemory(client::StateDirectory("heads")).Recall(trusted->cluster_key);
  if (remembered.ok() && remembered.value()) {
    checker.remembered = remembered.value()->proven;
  }
  return Written(streams, PrintVerdicts(streams, words, checker.CheckFiles()));
}

std::vector<CLI::Option*> AddProofOptions(CLI::App* verb, ProveWords* words) {
  const auto others = std::ssize(verb->get_options());
  AddAfter(verb, &words->trust);
  AddDemands(verb, words);
  AddExceptions(verb, words);
  const std::vector<CLI::Option*> all = verb->get_options();
  return {all.begin() + others, all.end()};
}

void AddProve(CLI::App* app, int* exit_code, const Streams& streams) {
  CLI::App* prove = app->add_subcommand("prove", "Show a proof file; `cairn verify` verifies it");
  prove->require_subcommand(1);
  const auto words = std::make_shared<ProveWords>();
  const auto add = [&](const char* name, const char* what, int (*run)(ProveWords, const Streams&)) {
    CLI::App* verb = prove->add_subcommand(name, what);
    verb->add_flag("--json", words->json, "print one JSON object for each file or part");
    verb->callback([=] {
      words->command = std::string("prove ") + name;
      *exit_code = run(*words, streams);
    });
    return verb;
  };
  CLI::App* verify =
      add("verify", "The same as `cairn verify`, for proof files only", VerifyProofs);
  verify->add_option("FILE", words->files, "the proof files")->required();
  AddTrust(verify, &words->trust);
  AddProofOptions(verify, words.get());
  add("show", "Print the content of a proof file without verifying it", Show)
      ->add_option("FILE", words->files, "the proof file")
      ->required()
      ->expected(1);
}

}  // namespace cairn::cli
