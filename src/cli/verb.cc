#include "cli/verb.h"

#include <ostream>
#include <utility>

#include "base/common/return_if_error.h"
#include "cli/terminal/command_line.h"
#include "config/find_cluster_file.h"

namespace cairn::cli {
namespace {

/// After an error that a wrong cluster file can cause, prints the path unless the user chose it.
void NameFoundFile(const Context& context, const client::Client& client) {
  const int code = *context.exit_code;
  const bool may_be_the_file =
      code == ExitCode(Code::kUsage) || code >= ExitCode(Code::kUnavailable);
  if (may_be_the_file && !context.global->json &&
      !config::IsClusterFileNamed(context.global->config)) {
    *context.streams.err << "the cluster file was " << client.cluster().path << "\n";
  }
}

/// Runs a command with the console's client. `node` is asked first for this command only.
int RunInConsole(const Context& context, const std::string& name, NodeId node,
                 const std::function<int(const Invocation&)>& run) {
  const GlobalOptions& global = *context.global;
  const Invocation verb{context.streams.console, context.streams, global.json};
  if (!global.config.empty() || !global.key.empty() || global.timeout) {
    return Reject(verb, name,
                  Status::Usage("pass --config, --key and --timeout when you start the console"));
  }
  if (const Status known = node == 0 ? Status::Ok() : verb.client->FindNode(node); !known.ok()) {
    return Reject(verb, name, known);
  }
  const NodeId preferred = verb.client->preferred();
  verb.client->Prefer(node == 0 ? preferred : node);
  const int code = run(verb);
  verb.client->Prefer(preferred);
  return code;
}

}  // namespace

Result<std::unique_ptr<client::Client>> OpenClient(const Context& context, NodeId node) {
  Result<config::Cluster> loaded = ClusterOf(*context.global);
  CAIRN_RETURN_IF_ERROR(loaded.status());
  config::Cluster cluster = std::move(loaded).value();
  client::Options options;
  const Result<Micros> timeout = TimeoutOf(*context.global);
  CAIRN_RETURN_IF_ERROR(timeout.status());
  options.timeout = timeout.value();
  client::Environment environment = context.streams.environment(cluster);
  auto client =
      std::make_unique<client::Client>(std::move(cluster), options, std::move(environment));
  if (node != 0) {
    CAIRN_RETURN_IF_ERROR(client->FindNode(node));
    client->Prefer(node);
  }
  return client;
}

CLI::App* AddVerb(CLI::App* app, const std::shared_ptr<Context>& context, const std::string& name,
                  const std::string& what, const std::shared_ptr<Words>& words,
                  const std::function<int(const Invocation&, const Words&)>& run) {
  CLI::App* verb = app->add_subcommand(name, what);
  AddGlobalOptions(verb, context->global);
  verb->callback([verb, context, name, words, run] {
    if (!verb->get_subcommands().empty()) {
      return;  // A subcommand runs instead.
    }
    if (context->streams.console != nullptr) {
      *context->exit_code = RunInConsole(*context, name, words->node,
                                         [&](const Invocation& it) { return run(it, *words); });
      return;
    }
    const Result<std::unique_ptr<client::Client>> client = OpenClient(*context, words->node);
    if (!client.ok()) {
      *context->exit_code = Refuse(context->streams, context->global->json, name, client.status());
      return;
    }
    *context->exit_code =
        run({client.value().get(), context->streams, context->global->json}, *words);
    if (name != "lock") {  // Its exit code is that of the user's command.
      NameFoundFile(*context, *client.value());
    }
  });
  return verb;
}

CLI::Option* AddNode(CLI::App* verb, const char* name, NodeId* node, const char* what) {
  return verb->add_option(name, *node, what)->check(CLI::Range(1U, kMaxNodes))->type_name("N");
}

CLI::Option* AddNodes(CLI::App* verb, const char* name, std::vector<NodeId>* nodes,
                      const char* what) {
  // CLI11's own delimiter would read a lone comma as an empty list, which often means all nodes.
  const auto check = [](const std::string& word) -> std::string {
    const Result<std::vector<NodeId>> ids = terminal::ParseNodeIds({word});
    return ids.ok() && ids->empty() ? "the list is empty; name nodes, as in 1,2"
                                    : ids.status().message();
  };
  const auto take = [nodes](const std::vector<std::string>& words) {
    *nodes = terminal::ParseNodeIds(words).value();
  };
  return verb->add_option_function<std::vector<std::string>>(name, take, what)
      ->check(CLI::Validator(check, ""))
      ->type_name("N");
}

CLI::Validator NotNegative() {
  return CLI::Validator(
      [](const std::string& word) {
        return word.starts_with('-') ? std::string("the number can't be negative") : std::string();
      },
      "");
}

CLI::Validator LeaseSeconds() {
  const auto check = [](const std::string& word) {
    return terminal::ParseNumber(word, api::kMaxLeaseSeconds).value_or(0) < api::kMinLeaseSeconds
               ? "a lease lasts whole seconds, from 1s to 365d"
               : "";
  };
  return {check, ""};
}

CLI::Option* AddAfter(CLI::App* verb, TrustWords* words) {
  CLI::Option* after = verb->add_option("--after", words->after,
                                        "a head or proof that you have verified; the proof must "
                                        "continue its history and keys")
                           ->check(NotEmpty("name a file, or omit the option"))
                           ->type_name("FILE");
  verb->add_option("--accept-unlinked", words->unlinked,
                   "accept that dropped hashes leave no path from the head of this size")
      ->check(NotNegative())
      ->check(NotEmpty("give a size, or omit the option"))
      ->needs(after)
      ->type_name("SIZE")
      ->allow_extra_args(false);
  return after;
}

CLI::Option* AddAt(CLI::App* verb, const std::shared_ptr<Words>& words, const char* name,
                   const char* what) {
  return verb
      ->add_option_function<Revision>(
          name, [words](const Revision& revision) { words->at = revision; }, what)
      ->check(NotNegative())
      ->type_name("REVISION");
}

void AddBytes(CLI::App* verb, const char* name, std::string* bytes, const char* what) {
  const auto take = [bytes](const CLI::results_t& typed) {
    *bytes = typed.at(0);
    return true;
  };
  verb->add_option(name, take, what)->required()->type_name("");
}

CLI::Validator NotEmpty(const std::string& hint) {
  return CLI::Validator(
      [hint](const std::string& word) {
        return word.empty() ? "the value is empty; " + hint : std::string();
      },
      "");
}

void AddRange(CLI::App* verb, const std::shared_ptr<Words>& words) {
  CLI::Option* prefix = verb->add_flag("--prefix", words->prefix, "all keys that begin with KEY");
  CLI::Option* end =
      verb->add_option("--to", words->end, "all keys from KEY up to, but not including, END");
  CLI::Option* from = verb->add_flag("--from-key", words->from_key, "all keys from KEY on");
  end->check(NotEmpty("use --from-key for a range without an end"));
  end->type_name("END")->excludes(prefix)->excludes(from);
  prefix->excludes(from);
}

}  // namespace cairn::cli
