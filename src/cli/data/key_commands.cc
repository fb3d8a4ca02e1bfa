#include "cli/data/key_commands.h"

#include <unistd.h>

#include <cstdlib>
#include <iostream>
#include <utility>

#include "api/json/lease_id.h"
#include "api/json/transaction_json.h"
#include "base/text/input_error.h"
#include "cli/data/batch.h"
#include "cli/data/key_handlers.h"
#include "cli/data/transaction_handlers.h"
#include "cli/proofs/proof_commands.h"
#include "cli/proofs/proven_read.h"
#include "cli/render/safe_output.h"

namespace cairn::cli {
namespace {

constexpr char kDashesFooter[] =
    "Write -- before a KEY or VALUE that begins with a dash: cairn put -- -key -value";

struct GetArgs : ProvenReadArgs {
  api::RangeCall range;  // Only the limit, and what to leave out.
  bool descending = false;
  bool stale = false;
};

struct HistoryArgs : ProvenReadArgs {
  std::uint64_t limit = 0;
};

struct PutArgs {
  std::string key;
  std::string value;
  Condition condition;
  bool previous = false;
  std::string lease;
  std::uint32_t ttl = 0;  // Seconds; 0 means no new lease.
  PutReceiptArgs receipt;
};

struct DelArgs : KeyRangeArgs {
  Condition condition;
  bool previous = false;
  bool all = false;  // Confirms that all keys may be deleted.
};

struct CasArgs {
  std::string key;
  std::string expected;
  std::string value;
};

struct WatchArgs : KeyRangeArgs {
  std::optional<Revision> from;
  bool previous = false;
};

Status CheckNoTrustOptions(const ProvenReadArgs& args) {
  return args.trust.recoveries.empty() && args.trust.cluster_key.empty()
             ? Status::Ok()
             : Status::Usage("--cluster-key and --accept-recovery check a proof: add --proof FILE");
}

int HandleHistory(const Invocation& command, const HistoryArgs& args) {
  if (!args.file.empty()) {
    return GetWithProof(command, args, /*is_history=*/true);
  }
  const Status status = CheckNoTrustOptions(args);
  return status.ok() ? RunHistory(command, args.key, args.limit)
                     : Reject(command, "history", status);
}

int HandleGet(const Invocation& command, const GetArgs& args) {
  const NodeId node = args.stale ? command.node : 0;
  const api::RangeCall& wanted = args.range;
  if (!args.is_range() &&
      (wanted.limit != 0 || wanted.keys_only || wanted.count_only || args.descending)) {
    return Reject(command, "get",
                  Status::Usage("--limit, --keys-only, --count and --descending apply only to "
                                "ranges: add --prefix, --to END or --from-key"));
  }
  if (args.is_range() && args.raw) {
    return Reject(command, "get",
                  Status::Usage("--raw prints one value, and a range has many: leave it out"));
  }
  if (args.raw && command.streams.console_client == nullptr) {
    AllowRawOutput();
  }
  if (!args.file.empty()) {
    return GetWithProof(command, args, /*is_history=*/false);
  }
  if (const Status status = CheckNoTrustOptions(args); !status.ok()) {
    return Reject(command, "get", status);
  }
  if (!args.is_range() && !args.at) {
    return RunGet(command, args.key, args.raw, node);
  }
  api::RangeCall range = args.range;
  range.from = args.key;
  range.to = args.span_end();
  if (args.at) {
    range.view = api::View::kAt;
    range.revision = *args.at;
  }
  if (!args.is_range()) {
    return RunGetAt(command, range, args.raw, node);
  }
  return RunRange(command, range, node, args.descending);
}

int PutWithoutReceipt(const Invocation& command, const PutArgs& args) {
  if (!args.condition.any() && !args.previous && args.lease.empty() && args.ttl == 0) {
    return RunPut(command, args.key, args.value);
  }
  const std::optional<api::LeaseId> lease = json::ParseLeaseId(args.lease);
  if (!args.lease.empty() && !lease) {
    return Reject(command, "put",
                  Status::Usage(text::QuoteUnlessSecret(args.lease) +
                                " is not a lease id; `cairn lease list` prints them"));
  }
  const Result<std::string> value =
      args.value == "-" ? ReadInput(command, "the value") : args.value;
  if (!value.ok()) {
    return Reject(command, "put", value.status());
  }
  return args.ttl == 0 ? RunPutIf(command, args.key, value.value(), args.condition, args.previous,
                                  lease.value_or(0))
                       : RunPutWithTtl(command, args.key, value.value(), args.condition,
                                       args.previous, args.ttl);
}

int HandlePut(const Invocation& command, const PutArgs& args) {
  const auto put = [&] { return PutWithoutReceipt(command, args); };
  return args.receipt.file.empty() ? put() : PutWithReceipt(command, args.key, args.receipt, put);
}

int HandleDel(const Invocation& command, const DelArgs& args) {
  const api::KeySpan keys{args.key,
                          args.is_range() ? std::optional(args.range_end()) : std::nullopt};
  if (const Status confirmed = json::CheckDeleteAll(keys, args.all, "--all"); !confirmed.ok()) {
    return Reject(command, "del", confirmed);
  }
  if (args.is_range()) {
    return args.condition.any()
               ? Reject(command, "del",
                        Status::Usage("a condition applies to one key: leave it out, or write a "
                                      "transaction (cairn txn --help)"))
               : RunDelRange(command, args.key, args.range_end(), args.previous);
  }
  return args.condition.any() || args.previous
             ? RunDelIf(command, args.key, args.condition, args.previous)
             : RunDel(command, args.key);
}

/// Adds the options that select a range and control how it is printed.
void AddRangeReadOptions(CLI::App* get, GetArgs* args) {
  AddRange(get, args);
  get->add_option("--limit", args->range.limit, "print at most N keys of a range")->type_name("N");
  CLI::Option* keys =
      get->add_flag("--keys-only", args->range.keys_only, "print a range without its values");
  CLI::Option* count =
      get->add_flag("--count", args->range.count_only, "print the number of keys in a range")
          ->excludes(keys);
  get->add_flag("--descending", args->descending, "print a range in descending order")
      ->excludes(count);
}

/// Adds --if-revision and --prev, which put and del share.
void AddConditions(CLI::App* command, Condition* condition, bool* previous) {
  AddRevisionOption(command, &condition->revision, "--if-revision",
                    "only if KEY was last written at this revision; else exit code 3")
      ->type_name("N");
  command->add_flag("--prev", *previous, "print what was replaced or deleted");
}

void AddWrites(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto put_args = std::make_shared<PutArgs>();
  CLI::App* put = AddCommand(app, context, "put", "Write VALUE under KEY", put_args, HandlePut);
  AddBytes(put, "KEY", &put_args->key, "1 to 4096 bytes");
  AllowEmpty(
      AddBytes(put, "VALUE", &put_args->value, "up to 1.5 MiB; - reads standard input to its end"));
  put->add_flag("--if-absent", put_args->condition.absent,
                "only if KEY does not exist; else exit code 3");
  AllowEmpty(put->add_option_function<std::string>(
                 "--if-value", [put_args](const std::string& v) { put_args->condition.value = v; },
                 "only if KEY has this value; else exit code 3"))
      ->type_name("OLD");
  AddConditions(put, &put_args->condition, &put_args->previous);
  CLI::Option* lease =
      put->add_option("--lease", put_args->lease, "delete KEY when this lease ends")
          ->type_name("ID");
  put->add_option("--ttl", put_args->ttl, "delete KEY after this time, such as 90s or 10m")
      ->check(LeaseSeconds())
      ->excludes(lease)
      ->type_name("TIME");
  put->add_option("--receipt", put_args->receipt.file,
                  "save a proof of the write, which can be verified without the cluster")
      ->type_name("FILE");
  put->add_flag("--no-outcome", put_args->receipt.no_outcome,
                "the receipt proves only that the put was decided, not what it did")
      ->needs("--receipt");
  AddTrustOptions(put, &put_args->receipt.trust);
  AddAuditOptions(put, &put_args->receipt.trust)->needs("--receipt");
  AddNode(put, "--node", &context->node, "ask this node first");
  put->alias("set")->footer(kDashesFooter);

  auto del_args = std::make_shared<DelArgs>();
  CLI::App* del =
      AddCommand(app, context, "del", "Delete KEY, or a range of keys", del_args, HandleDel);
  AllowEmpty(
      AddBytes(del, "KEY", &del_args->key, "the key to delete; exit code 3 if there is none"));
  AddRange(del, del_args.get());
  del->add_flag("--all", del_args->all,
                "allow an empty KEY: del \"\" --prefix --all deletes every key");
  AddConditions(del, &del_args->condition, &del_args->previous);
  AddNode(del, "--node", &context->node, "ask this node first");
  del->alias("delete")->footer(kDashesFooter);
}

void AddTransactions(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto args = std::make_shared<CasArgs>();
  CLI::App* cas = AddCommand(app, context, "cas",
                             "Write NEW under KEY if it has the value OLD; else exit code 3", args,
                             [](const Invocation& command, const CasArgs& parsed) {
                               return RunCas(command, parsed.key, parsed.expected, parsed.value);
                             });
  AddBytes(cas, "KEY", &args->key, "the key to write");
  AllowEmpty(AddBytes(cas, "OLD", &args->expected, "the value that KEY must have"));
  AllowEmpty(AddBytes(cas, "NEW", &args->value, "the value to write"));
  cas->footer(kDashesFooter);

  CLI::App* txn = AddCommand(
      app, context, "txn", "Run the transaction on standard input", [](const Invocation& command) {
        const Result<std::string> text = ReadInput(command, "the transaction");
        return text.ok() ? RunTxn(command, text.value()) : Reject(command, "txn", text.status());
      });
  txn->footer(
      "The input has three parts with an empty line between them: the comparisons, the operations "
      "to run if all of them hold, and the operations to run otherwise.\n\n"
      "  value(\"a\") = \"1\"\n\n  put a 2\n\n  get a\n\n"
      "A comparison tests value, version, created, revision or lease with =, !=, < or >. The input "
      "may also be JSON. The exit code is 3 if a comparison does not hold.");

  const auto values = std::make_shared<std::string>();
  CLI::App* batch = AddCommand(
      app, context, "batch", "Execute the lines of standard input, many at once",
      [values](const Invocation& command) {
        return RunBatch(command.client, command.streams, command.json, *values,
                        command.streams.err == &std::cerr && ::isatty(STDERR_FILENO) == 1);
      });
  batch
      ->add_option("--values", *values,
                   "the form of JSON entries; with etcd, the keys are base64 too")
      ->check(CLI::IsMember({"text", "base64", "etcd"}));
  batch->footer(
      "A line is put KEY VALUE, get KEY or del KEY, with quotes where needed, or JSON as for txn. "
      "The lines of `cairn export` put its keys back. "
      "A range needs --to END, --prefix or --from-key. Lines that begin with # are skipped. "
      "Lines with the same key are executed in their order. A delete, and any line after a "
      "condition, waits for the lines before it. The first line that fails, or whose condition "
      "does not hold, ends the batch.");
}

void AddReads(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto args = std::make_shared<GetArgs>();
  CLI::App* get = AddCommand(app, context, "get", "Print the value of KEY, or a range of keys",
                             args, HandleGet);
  AllowEmpty(AddBytes(get, "KEY", &args->key, "the key to read; exit code 3 if there is none"));
  get->add_flag("--raw", args->raw, "print only the bytes, without a newline");
  AddRangeReadOptions(get, args.get());
  AddRevisionOption(get, &args->at, "--at", "read the store as it was at this revision");
  CLI::Option* node = AddNode(get, "--node", &context->node, "ask this node first");
  get->add_flag("--stale", args->stale, "read the local copy of --node N, which may be out of date")
      ->needs(node);
  CLI::Option* proof =
      get->add_option("--proof", args->file,
                      "save a proof of the value, its absence or the whole range")
          ->excludes("--stale", "--limit", "--keys-only", "--count", "--descending")
          ->type_name("FILE");
  get->add_flag("--hash-only", args->hash_only,
                "leave the values out of the proof; their hashes stay")
      ->needs(proof)
      ->excludes("--raw");
  AddTrustOptions(get, &args->trust);
  AddAuditOptions(get, &args->trust)->needs(proof);
  get->footer(kDashesFooter);
}

void AddHistoryCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  auto args = std::make_shared<HistoryArgs>();
  CLI::App* history = AddCommand(app, context, "history", "Print the versions of KEY, newest first",
                                 args, HandleHistory);
  AllowEmpty(AddBytes(history, "KEY", &args->key, "the key; exit code 3 if it has no versions"));
  history->add_option("--limit", args->limit, "print at most N versions")->type_name("N");
  AddNode(history, "--node", &context->node, "ask this node first");
  CLI::Option* proof =
      history
          ->add_option("--proof", args->file, "save a proof of all puts and deletes, oldest first")
          ->excludes("--limit")
          ->type_name("FILE");
  history->add_flag("--prefix", args->prefix, "prove all keys that begin with KEY")->needs(proof);
  history
      ->add_option("--from", args->from,
                   "the proof's first revision (default: the oldest kept, or where --after ends)")
      ->needs(proof)
      ->type_name("REVISION");
  AddRevisionOption(history, &args->at, "--at", "the proof's last revision (default: the newest)")
      ->needs(proof);
  history->add_flag("--hash-only", args->hash_only, "leave the values out of the proof")
      ->needs(proof);
  AddTrustOptions(history, &args->trust);
  AddAuditOptions(history, &args->trust)->needs(proof);
  history->footer(kDashesFooter);

  auto first = std::make_shared<std::optional<Revision>>();
  CLI::App* compact = AddCommand(
      app, context, "compact",
      "Discard the versions of keys from before REVISION; their blocks stay until they are pruned",
      [first](const Invocation& command) { return RunCompact(command, first->value_or(0)); });
  AddRevisionOption(compact, first.get(), "REVISION", "the oldest revision that stays readable")
      ->required();

  auto watch_args = std::make_shared<WatchArgs>();
  CLI::App* watch =
      AddCommand(app, context, "watch", "Print each change of KEY as it comes, until Ctrl-C",
                 watch_args, [](const Invocation& command, const WatchArgs& parsed) {
                   return RunWatch(command, {.from = parsed.key, .to = parsed.span_end()},
                                   parsed.from, parsed.previous);
                 });
  AllowEmpty(AddBytes(watch, "KEY", &watch_args->key, "the key, or the beginning of the range"));
  AddRange(watch, watch_args.get());
  AddRevisionOption(watch, &watch_args->from, "--from",
                    "start at this revision (default: the next change)");
  watch->add_flag("--prev", watch_args->previous, "also print what was replaced or deleted");
  AddNode(watch, "--node", &context->node, "ask this node first");
  watch->footer(kDashesFooter);
}

}  // namespace

void AddKeyCommands(CLI::App* app, const std::shared_ptr<Context>& context) {
  AddWrites(app, context);
  AddTransactions(app, context);
  AddReads(app, context);
  AddHistoryCommands(app, context);
}

}  // namespace cairn::cli
