#include "cli/data/key_commands.h"

#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <utility>

#include "api/json/lease_id.h"
#include "api/json/transaction_json.h"
#include "base/text/mistake.h"
#include "cli/data/batch.h"
#include "cli/data/key_verbs.h"
#include "cli/proofs/proof_commands.h"

namespace cairn::cli {
namespace {

constexpr char kDashes[] =
    "Write -- before a KEY or VALUE that begins with a dash: cairn put -- -key -value";

Status CheckNoTrustOptions(const Words& words) {
  const char* const usual_key = std::getenv("CAIRN_CLUSTER_KEY");
  return words.trust.recoveries.empty() &&
                 words.trust.cluster_key == (usual_key == nullptr ? "" : usual_key)
             ? Status::Ok()
             : Status::Usage("--cluster-key and --accept-recovery check a proof: add --proof FILE");
}

int PrintHistory(const Invocation& verb, const Words& words) {
  if (!words.file.empty()) {
    return GetWithProof(verb, words, /*of_changes=*/true);
  }
  const Status status = CheckNoTrustOptions(words);
  return status.ok() ? RunHistory(verb, words.key, words.range.limit)
                     : Reject(verb, "history", status);
}

int Get(const Invocation& verb, const Words& words) {
  const NodeId node = words.stale ? words.node : 0;
  const api::RangeCall& wanted = words.range;
  if (!words.is_range() &&
      (wanted.limit != 0 || wanted.keys_only || wanted.count_only || words.descending)) {
    return Reject(verb, "get",
                  Status::Usage("--limit, --keys-only, --count and --descending apply only to "
                                "ranges: add --prefix, --to END or --from-key"));
  }
  if (words.is_range() && words.raw) {
    return Reject(verb, "get",
                  Status::Usage("--raw prints one value, and a range has many: leave it out"));
  }
  if (!words.file.empty()) {
    return GetWithProof(verb, words, /*of_changes=*/false);
  }
  if (const Status status = CheckNoTrustOptions(words); !status.ok()) {
    return Reject(verb, "get", status);
  }
  if (!words.is_range() && !words.at) {
    return RunGet(verb, words.key, words.raw, node);
  }
  api::RangeCall range = words.range;
  range.from = words.key;
  range.to = words.span_end();
  if (words.at) {
    range.view = api::View::kAt;
    range.revision = *words.at;
  }
  if (!words.is_range()) {
    return RunGetAt(verb, range, words.raw, node);
  }
  return RunRange(verb, range, node, words.descending);
}

int PutAlone(const Invocation& verb, const Words& words) {
  if (!words.condition.any() && !words.previous && words.lease.empty() && words.ttl == 0) {
    return RunPut(verb, words.key, words.value);
  }
  const std::optional<api::LeaseId> lease = json::ParseLease(words.lease);
  if (!words.lease.empty() && !lease) {
    return Reject(verb, "put",
                  Status::Usage(text::QuoteUnlessSecret(words.lease) +
                                " is not a lease id; `cairn lease list` prints them"));
  }
  const Result<std::string> value = words.value == "-" ? ReadInput(verb, "the value") : words.value;
  if (!value.ok()) {
    return Reject(verb, "put", value.status());
  }
  return words.ttl == 0 ? RunPutIf(verb, words.key, value.value(), words.condition, words.previous,
                                   lease.value_or(0))
                        : RunPutFor(verb, words.key, value.value(), words.condition, words.previous,
                                    words.ttl);
}

int Put(const Invocation& verb, const Words& words) {
  return words.receipt.empty() ? PutAlone(verb, words) : PutWithReceipt(verb, words, PutAlone);
}

int Del(const Invocation& verb, const Words& words) {
  const api::KeySpan keys{words.key,
                          words.is_range() ? std::optional(words.range_end()) : std::nullopt};
  if (const Status meant = json::CheckDeleteAll(keys, words.all, "--all"); !meant.ok()) {
    return Reject(verb, "del", meant);
  }
  if (words.is_range()) {
    return words.condition.any()
               ? Reject(verb, "del",
                        Status::Usage("a condition applies to one key: leave it out, or write a "
                                      "transaction (cairn txn --help)"))
               : RunDelRange(verb, words.key, words.range_end(), words.previous);
  }
  return words.condition.any() || words.previous
             ? RunDelIf(verb, words.key, words.condition, words.previous)
             : RunDel(verb, words.key);
}

/// Adds the options that select a range and control how it is printed.
void AddShownRange(CLI::App* get, const std::shared_ptr<Words>& words) {
  AddRange(get, words);
  get->add_option("--limit", words->range.limit, "print at most N keys of a range")
      ->check(NotNegative())
      ->type_name("N");
  CLI::Option* keys =
      get->add_flag("--keys-only", words->range.keys_only, "print a range without its values");
  CLI::Option* count =
      get->add_flag("--count", words->range.count_only, "print the number of keys in a range")
          ->excludes(keys);
  get->add_flag("--descending", words->descending, "print a range in descending order")
      ->excludes(count);
}

/// Adds --if-revision and --prev, which put and del share.
void AddConditions(CLI::App* verb, const std::shared_ptr<Words>& words) {
  verb->add_option_function<Revision>(
          "--if-revision",
          [words](const Revision& revision) { words->condition.revision = revision; },
          "only if KEY was last written at this revision; else exit code 3")
      ->check(NotNegative())
      ->type_name("N");
  verb->add_flag("--prev", words->previous, "print what was replaced or deleted");
}

void AddWrites(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto put_words = std::make_shared<Words>();
  CLI::App* put = AddVerb(app, context, "put", "Write VALUE under KEY", put_words, Put);
  AddBytes(put, "KEY", &put_words->key, "1 to 4096 bytes");
  AddBytes(put, "VALUE", &put_words->value, "up to 1.5 MiB; - reads standard input to its end");
  put->add_flag("--if-absent", put_words->condition.absent,
                "only if KEY does not exist; else exit code 3");
  put->add_option_function<std::string>(
         "--if-value", [put_words](const std::string& v) { put_words->condition.value = v; },
         "only if KEY has this value; else exit code 3")
      ->type_name("OLD");
  AddConditions(put, put_words);
  CLI::Option* lease =
      put->add_option("--lease", put_words->lease, "delete KEY when this lease ends")
          ->check(NotEmpty("write the id that `cairn lease grant` printed"))
          ->type_name("ID");
  put->add_option("--ttl", put_words->ttl, "delete KEY after this time, such as 90s or 10m")
      ->check(LeaseSeconds())
      ->excludes(lease)
      ->type_name("TIME");
  put->add_option("--receipt", put_words->receipt,
                  "save a proof of the write, which can be verified without the cluster")
      ->check(NotEmpty("name the file for the receipt"))
      ->type_name("FILE");
  put->add_flag("--no-outcome", put_words->no_outcome,
                "the receipt proves only that the put was decided, not what it did")
      ->needs("--receipt");
  AddTrust(put, &put_words->trust);
  AddAfter(put, &put_words->trust)->needs("--receipt");
  AddNode(put, "--node", &put_words->node, "ask this node first");
  put->alias("set")->footer(kDashes);

  auto del_words = std::make_shared<Words>();
  CLI::App* del = AddVerb(app, context, "del", "Delete KEY, or a range of keys", del_words, Del);
  AddBytes(del, "KEY", &del_words->key, "the key to delete; exit code 3 if there is none");
  AddRange(del, del_words);
  del->add_flag("--all", del_words->all,
                "allow an empty KEY: del \"\" --prefix --all deletes every key");
  AddConditions(del, del_words);
  AddNode(del, "--node", &del_words->node, "ask this node first");
  del->alias("delete")->footer(kDashes);
}

void AddTransactions(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<Words>();
  CLI::App* cas =
      AddVerb(app, context, "cas", "Write NEW under KEY if it has the value OLD; else exit code 3",
              words, [](const Invocation& verb, const Words& given) {
                return RunCas(verb, given.key, given.old, given.value);
              });
  AddBytes(cas, "KEY", &words->key, "the key to write");
  AddBytes(cas, "OLD", &words->old, "the value that KEY must have");
  AddBytes(cas, "NEW", &words->value, "the value to write");
  cas->footer(kDashes);

  CLI::App* txn =
      AddVerb(app, context, "txn", "Run the transaction on standard input",
              std::make_shared<Words>(), [](const Invocation& verb, const Words&) {
                const Result<std::string> text = ReadInput(verb, "the transaction");
                return text.ok() ? RunTxn(verb, text.value()) : Reject(verb, "txn", text.status());
              });
  txn->footer(
      "The input has three parts with an empty line between them: the comparisons, the operations "
      "to run if all of them hold, and the operations to run otherwise.\n\n"
      "  value(\"a\") = \"1\"\n\n  put a 2\n\n  get a\n\n"
      "A comparison tests value, version, created, revision or lease with =, !=, < or >. The input "
      "may also be JSON. The exit code is 3 if a comparison does not hold.");

  const auto batch_words = std::make_shared<Words>();
  CLI::App* batch =
      AddVerb(app, context, "batch", "Execute the lines of standard input, many at once",
              batch_words, [](const Invocation& verb, const Words& given) {
                return RunBatch(verb.client, verb.streams, verb.json, given.value,
                                verb.streams.err == &std::cerr && ::isatty(STDERR_FILENO) == 1);
              });
  batch
      ->add_option("--values", batch_words->value,
                   "the form of JSON entries; with etcd, the keys are base64 too")
      ->check(CLI::IsMember({"text", "base64", "etcd"}));
  batch->footer(
      "A line is put KEY VALUE, get KEY or del KEY, with quotes where needed, or JSON as for txn. "
      "The lines of `cairn export` put its keys back. "
      "A range needs --to END, --prefix or --from-key. Lines that begin with # are skipped. "
      "Lines with the same key are executed in their order. The first line that fails ends the "
      "batch.");
}

void AddReads(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<Words>();
  CLI::App* get =
      AddVerb(app, context, "get", "Print the value of KEY, or a range of keys", words,
              [](const Invocation& verb, const Words& given) { return Get(verb, given); });
  AddBytes(get, "KEY", &words->key, "the key to read; exit code 3 if there is none");
  get->add_flag("--raw", words->raw, "print only the bytes, without a newline");
  AddShownRange(get, words);
  AddAt(get, words, "--at", "read the store as it was at this revision");
  CLI::Option* node = AddNode(get, "--node", &words->node, "ask this node first");
  get->add_flag("--stale", words->stale,
                "read the local copy of --node N, which may be out of date")
      ->needs(node);
  CLI::Option* proof =
      get->add_option("--proof", words->file,
                      "save a proof of the value, its absence or the whole range")
          ->check(NotEmpty("name the file for the proof"))
          ->excludes("--stale", "--limit", "--keys-only", "--count", "--descending")
          ->type_name("FILE");
  get->add_flag("--hash-only", words->hash_only,
                "leave the values out of the proof; their hashes stay")
      ->needs(proof)
      ->excludes("--raw");
  AddTrust(get, &words->trust);
  AddAfter(get, &words->trust)->needs(proof);
  get->footer(kDashes);
}

void AddPast(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto words = std::make_shared<Words>();
  CLI::App* history = AddVerb(app, context, "history", "Print the versions of KEY, newest first",
                              words, PrintHistory);
  AddBytes(history, "KEY", &words->key, "the key; exit code 3 if it has no versions");
  history->add_option("--limit", words->range.limit, "print at most N versions")
      ->check(NotNegative())
      ->type_name("N");
  AddNode(history, "--node", &words->node, "ask this node first");
  CLI::Option* proof =
      history
          ->add_option("--proof", words->file, "save a proof of all puts and deletes, oldest first")
          ->check(NotEmpty("name the file for the proof"))
          ->excludes("--limit")
          ->type_name("FILE");
  history->add_flag("--prefix", words->prefix, "prove all keys that begin with KEY")->needs(proof);
  history
      ->add_option("--from", words->from,
                   "the proof's first revision (default: the oldest kept, or where --after ends)")
      ->check(NotNegative())
      ->needs(proof)
      ->type_name("REVISION");
  AddAt(history, words, "--at", "the proof's last revision (default: the newest)")->needs(proof);
  history->add_flag("--hash-only", words->hash_only, "leave the values out of the proof")
      ->needs(proof);
  AddTrust(history, &words->trust);
  AddAfter(history, &words->trust)->needs(proof);
  history->footer(kDashes);

  auto compacted = std::make_shared<Words>();
  CLI::App* compact = AddVerb(
      app, context, "compact",
      "Discard the versions of keys from before REVISION; their blocks stay until they are pruned",
      compacted, [](const Invocation& verb, const Words& given) {
        return RunCompact(verb, given.at.value_or(0));
      });
  AddAt(compact, compacted, "REVISION", "the oldest revision that stays readable");
  compact->get_option("REVISION")->required();

  auto watched = std::make_shared<Words>();
  CLI::App* watch =
      AddVerb(app, context, "watch", "Print each change of KEY as it comes, until Ctrl-C", watched,
              [](const Invocation& verb, const Words& given) {
                return RunWatch(verb, {.from = given.key, .to = given.span_end()}, given.at,
                                given.previous);
              });
  AddBytes(watch, "KEY", &watched->key, "the key, or the beginning of the range");
  AddRange(watch, watched);
  AddAt(watch, watched, "--from", "start at this revision (default: the next change)");
  watch->add_flag("--prev", watched->previous, "also print what was replaced or deleted");
  AddNode(watch, "--node", &watched->node, "ask this node first");
  watch->footer(kDashes);
}

}  // namespace

void AddKeyCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  AddWrites(app, context);
  AddTransactions(app, context);
  AddReads(app, context);
  AddPast(app, context);
}

}  // namespace cairn::cli
