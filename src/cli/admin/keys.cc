#include <unistd.h>

#include <map>
#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/common/printable.h"
#include "base/common/return_if_error.h"
#include "base/keys/key.h"
#include "base/keys/key_file.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "cli/admin/admin_commands.h"
#include "cli/common/command.h"
#include "cli/common/invocation.h"
#include "client/admin.h"
#include "config/add_entry.h"
#include "config/cluster.h"
#include "config/init_keys.h"
#include "config/members_file.h"
#include "core/chain/sha256.h"

namespace cairn::cli {
namespace {

struct KeysArgs {
  std::string config;
  std::string name;
  std::string role;  // If empty, a new client is a writer.
  api::FileClient limits;
  std::string file;
  bool add = false;
  bool json = false;
};

void PrintJson(const Streams& streams, const text::Json& json) {
  *streams.out << text::Dump(json) << "\n";
}

Status RunKeysInit(const KeysArgs& args, const Streams& streams) {
  const Result<std::string> file = config::FindClusterFile(args.config);
  CAIRN_RETURN_IF_ERROR(file.status());
  const Result<config::CreatedKeyFiles> created = config::InitKeys(file.value());
  CAIRN_RETURN_IF_ERROR(created.status());
  if (args.json) {
    text::Json json{{"cluster_file", file.value()}, {"old_file", created->old_file}};
    for (const auto& [node, path] : created->nodes) {
      json["nodes"].push_back({{"node", node}, {"key_file", path}});
    }
    json["client"] = {{"name", "admin"}, {"key_file", created->client}};
    PrintJson(streams, json);
    return Status::Ok();
  }
  *streams.out << file.value()
               << "\n  has the public keys now: every machine needs this same file\n"
               << "  (as it was before: " << created->old_file << ")\n";
  for (const auto& [node, path] : created->nodes) {
    *streams.out << path << "\n  only for the machine of node " << node << "\n";
  }
  *streams.out << created->client << "\n  for your own machine: it has admin rights\n";
  if (!config::LoadCluster(file.value()).ok()) {
    *streams.out << "Next: `cairn keys certs` makes the certificates that the HTTP ports need.\n";
  }
  return Status::Ok();
}

/// Writes the credential into the cluster file. Returns a message on the change and the next step.
Result<std::string> AddToClusterFile(const KeysArgs& args, const std::string& setting,
                                     const std::string& value) {
  const Result<std::string> file = config::FindClusterFile(args.config);
  const Result<std::string> change =
      file.ok() ? config::WriteCredential(file.value(), args.name, args.role,
                                          config::PrefixLines(args.limits), setting, value)
                : file;
  return change.ok()
             ? change.value() + " Copy that file to every node, and run `cairn keys reload`.\n"
             : change;
}

Status RunKeysNew(const KeysArgs& args, const Streams& streams) {
  CAIRN_RETURN_IF_ERROR(keys::CheckNewName(args.name));
  const keys::KeyFile keys = keys::NewKeyFile(args.name);
  const std::string table = config::FormatNewClient(
      keys.name, args.role,
      config::TomlLine("key", keys.link.public_key.ToBase64()) + config::PrefixLines(args.limits));
  // With --add, the whole cluster file is checked instead.
  CAIRN_RETURN_IF_ERROR(args.add ? Status::Ok() : config::CheckClientTable(table));
  const std::string path = args.file.empty() ? args.name + ".key" : args.file;
  CAIRN_RETURN_IF_ERROR(keys::SaveKeyFile(path, keys));
  const Result<std::string> added =
      args.add ? AddToClusterFile(args, "key", keys.link.public_key.ToBase64()) : std::string();
  if (!added.ok()) {
    ::unlink(path.c_str());
    return added.status();
  }
  if (args.json) {
    PrintJson(streams, {{"name", keys.name},
                        {"key", keys.link.public_key.ToBase64()},
                        {"signing_key", keys.signing_public.ToBase64()},
                        {"key_file", path}});
    return Status::Ok();
  }
  *streams.err << "The key is in " << path << ". ";
  if (args.add) {
    *streams.err << added.value();
    if (IsNodeName(args.name)) {
      *streams.err << "Then install the key as keys/" << args.name
                   << ".key, restart the node, and run `cairn member update " << args.name.back()
                   << "`.\n";
    }
    return Status::Ok();
  }
  if (IsNodeName(args.name)) {
    *streams.err << "Node " << args.name.back() << " looks for it at keys/" << args.name
                 << ".key beside the cluster file. A node takes only the line `key` of this table, "
                    "into its [[node]] table:\n";
  } else {
    *streams.err
        << "Put this table into the cluster file of every node, and run `cairn keys reload`:\n";
  }
  *streams.out << table;
  return Status::Ok();
}

Status RunKeysToken(const KeysArgs& args, const Streams& streams) {
  const std::string token = keys::NewToken();
  const std::string hash = chain::Sha256(token).Hex();
  Result<std::string> added = std::string();
  if (!args.name.empty()) {
    const Status valid = keys::CheckNewName(args.name);
    added = valid.ok() ? AddToClusterFile(args, "token_sha256", hash) : valid;
  }
  CAIRN_RETURN_IF_ERROR(added.status());
  if (args.json) {
    PrintJson(streams, {{"token", token}, {"token_sha256", hash}});
    return Status::Ok();
  }
  if (!args.name.empty()) {
    *streams.err << added.value() << "The token is shown only now:\n";
    *streams.out << token << "\n";
    return Status::Ok();
  }
  *streams.err
      << "The first line is the token: it is shown only now. Put the second one into the "
         "[[client]] table of its owner, in the cluster file of every node, and run `cairn "
         "keys reload`:\n";
  *streams.out << token << "\ntoken_sha256 = \"" << hash << "\"\n";
  return Status::Ok();
}

Status RunKeysShow(const KeysArgs& args, const Streams& streams) {
  const Result<keys::KeyFile> keys = keys::LoadKeyFile(args.file);
  CAIRN_RETURN_IF_ERROR(keys.status());
  if (args.json) {
    PrintJson(streams, {{"name", keys->name},
                        {"key", keys->link.public_key.ToBase64()},
                        {"signing_key", keys->signing_public.ToBase64()}});
  } else {
    *streams.out << "name         " << keys->name << "\nkey          "
                 << keys->link.public_key.ToBase64() << "\nsigning key  "
                 << keys->signing_public.ToBase64() << "\n";
  }
  return Status::Ok();
}

std::vector<std::string> AccessDifferences(const api::AccessRules& rules,
                                           const config::Cluster& file) {
  std::vector<std::string> differences;
  api::AccessRules expected = config::BuildAccessRules(file);
  for (const auto& [name, rule] : rules) {
    if (const auto wanted = expected.extract(name); wanted.empty()) {
      differences.push_back("still has " + Printable(name, name.size()));
    } else if (wanted.mapped() != rule) {
      differences.push_back("has different settings for " + name);
    }
  }
  for (const auto& [name, rule] : expected) {
    differences.push_back("lacks " + name);
  }
  return differences;
}

/// Makes all members reload their cluster files. Returns the exit code of a node that failed, else
/// that of kIntegrity if a node's access rules differ from another node's or from the local file.
int ReloadKeys(const Invocation& command) {
  client::Client& client = *command.client;
  std::ostream& err = *command.streams.err;
  std::map<NodeId, Result<api::FaultDone>> replies;
  std::set<api::AccessRules> distinct_rules;
  client.LearnMembers();
  for (const config::NodeAddress& node : client.nodes()) {
    const auto& reply = replies.emplace(node.id, client::Reload(client, node.id)).first->second;
    if (reply.ok()) {
      distinct_rules.insert(reply->access);
    }
  }
  const bool nodes_differ = distinct_rules.size() > 1;
  Code code = nodes_differ ? Code::kIntegrity : Code::kOk;
  std::vector<NodeId> outdated;
  std::vector<NodeId> to_restart;
  for (const auto& [node, reply] : replies) {
    std::vector<std::string> differences;
    if (reply.ok()) {
      differences = AccessDifferences(reply->access, client.cluster());
    } else if (reply.status().code() == Code::kConditionFailed) {  // The rest of its file applies.
      to_restart.push_back(node);
      const auto report =
          client::Expect<api::StatusReport>(client.Ask(node, api::StatusCall{}, /*repeat=*/true));
      if (report.ok() && report->clients != config::ClientsDigest(client.cluster())) {
        differences = {"has other clients"};
      }
    } else if (!client::HidesUnknownOutcome(code, reply.status().code())) {
      code = reply.status().code();
    }
    std::string message = reply.ok() ? reply->words : reply.status().message();
    if (!differences.empty()) {
      outdated.push_back(node);
      code = code == Code::kOk ? Code::kIntegrity : code;
      message += "; compared with your file, this node " + text::JoinWords(differences);
    }
    if (command.json) {
      const bool ok = reply.ok() && differences.empty();
      *command.streams.out << text::Dump({{"node", node},
                                          {"ok", ok},
                                          {"message", message},
                                          {"differences", differences}})
                           << "\n";
    } else {
      err << "node " << node << ": " << message << "\n";
    }
  }
  if (!outdated.empty()) {
    err << "cairn keys reload: " << (nodes_differ ? "the nodes admit different clients. " : "")
        << client.cluster().path << " is not in effect on " << text::NodesText(outdated)
        << ". If that file is the current one, copy it to every node and reload again.\n";
  }
  const int finished = FinishJob(command.streams, "keys reload",
                                 to_restart.empty() ? ""
                                                    : "some changes are not in effect; restart " +
                                                          text::NodesText(to_restart));
  return code == Code::kOk ? finished : ExitCode(code);
}

}  // namespace

void AddKeys(CLI::App* parent, GlobalOptions* global, int* exit_code, Streams streams) {
  CLI::App* app = parent->add_subcommand("keys", "Create and show keys, certificates and tokens");
  app->require_subcommand(1);
  const auto args = std::make_shared<KeysArgs>();
  const auto add = [&](const char* name, const char* description,
                       Status (*run)(const KeysArgs&, const Streams&)) {
    CLI::App* subcommand = app->add_subcommand(name, description);
    subcommand->add_flag("--json", args->json, "print JSON");
    subcommand->callback([=] {
      const Status status = run(*args, streams);
      *exit_code = status.ok()
                       ? FinishOutput(streams, Code::kOk)
                       : ReportError(streams, args->json, std::string("keys ") + name, status);
    });
    return subcommand;
  };
  add("init", "Give keys to the nodes of a cluster file, and to one client", RunKeysInit)
      ->add_option(
          "--config", args->config,
          "the cluster file (default: $CAIRN_CONFIG, else the one that other commands use)")
      ->type_name("FILE");
  CLI::App* new_app =
      add("new", "Create the key of another client, and print its [[client]] table", RunKeysNew);
  AddPrefixOptions(new_app, &args->limits,
                   new_app->add_option("NAME", args->name, "the client's name")->required());
  const auto add_entry_options = [&args](CLI::App* subcommand, CLI::Option* write_option) {
    subcommand->add_option("--config", args->config, "the cluster file to write to")
        ->type_name("FILE")
        ->needs(write_option);
    return subcommand
        ->add_option("--role", args->role, "the role of a new client (default: writer)")
        ->check(CLI::IsMember({"reader", "writer", "admin"}));
  };
  add_entry_options(
      new_app, new_app->add_flag("--add", args->add,
                                 "write the table into the cluster file, and do not print it"));
  new_app->add_option("--out", args->file, "the new key file (default: NAME.key)")
      ->type_name("FILE");
  CLI::App* token = add("token", "Create a token for the page, HTTP and etcd's API", RunKeysToken);
  CLI::Option* owner =
      token
          ->add_option(
              "--add", args->name,
              "write the token's hash into the cluster file, for this new or existing client")
          ->type_name("NAME");
  add_entry_options(token, owner)->needs(owner);
  AddPrefixOptions(token, &args->limits, owner);
  AddCertificates(app, exit_code, streams);
  add("show", "Print the public keys of a key file", RunKeysShow)
      ->add_option("FILE", args->file, "the key file")
      ->required();
  AddCommand(app, std::make_shared<Context>(Context{global, exit_code, streams}), "reload",
             "Make all nodes reload the keys and clients from their cluster files", ReloadKeys);
}

}  // namespace cairn::cli
