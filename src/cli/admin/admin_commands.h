#pragma once
// Registers the commands that create and administer a cluster. Each has its own source file in this
// folder. All pointers must stay valid until parsing ends.

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>

#include "api/caller.h"
#include "base/common/types.h"
#include "cli/common/command.h"
#include "cli/common/streams.h"

namespace cairn::cli {

/// `cairn init`: writes the cluster file and the keys of a new cluster.
void AddInit(CLI::App* parent, int* exit_code, const Streams& streams);

/// `cairn import`: creates a new cluster's data directories from an export or an etcd snapshot.
void AddImport(CLI::App* parent, int* exit_code, const Streams& streams);

/// `cairn restore FILE… --out DIR`: creates the data directories of a whole cluster from a backup
/// (offline/new_cluster.h). It needs no running node and changes no existing file.
void AddRestore(CLI::App* parent, int* exit_code, const Streams& streams);
/// Adds the options that `restore` and `recover` share.
void AddRebuildOptions(CLI::App* app, std::optional<Revision>* bump, bool* accepts_old_users);

/// `cairn keys`: creates, shows and reloads the keys of nodes and clients (base/keys/key_file.h).
void AddKeys(CLI::App* parent, GlobalOptions* global, int* exit_code, Streams streams);

/// `cairn keys certs`: creates a certificate authority and TLS certificates for nodes and clients
/// (config/issue_certificates.h).
void AddCertificates(CLI::App* keys, int* exit_code, const Streams& streams);
/// Adds the options that fill the prefix lists in `limits`. Each requires the option `client`.
void AddPrefixOptions(CLI::App* app, api::FileClient* limits, CLI::Option* client,
                      const std::string& subject = "a new client");

/// `cairn status` shows the nodes; `cairn chain` prints the blocks of one node.
void AddStatusAndChain(CLI::App* app, const std::shared_ptr<Context>& context);
/// Runs `cairn verify --cluster` and returns the exit code. AddVerify registers that command.
[[nodiscard]] int RunVerifyCluster(GlobalOptions global, bool full,
                                   Streams streams = RealStreams());

/// `cairn fault`: the subcommands that inject and repair faults.
void AddFaults(CLI::App* app, const std::shared_ptr<Context>& context);

/// `cairn member`: the subcommands that list and change the members and their roles.
void AddMemberCommands(CLI::App* app, const std::shared_ptr<Context>& context);

/// `cairn user`: the subcommands that manage the users in the replicated state.
void AddUserCommands(CLI::App* app, const std::shared_ptr<Context>& context);

/// `cairn retain` sets which blocks the cluster keeps; `cairn prune` deletes old blocks at once.
void AddRetentionCommands(CLI::App* app, const std::shared_ptr<Context>& context);

/// `cairn upgrade`: raises the cluster version to a given one, or to the newest that is supported.
void AddUpgrade(CLI::App* parent, const std::shared_ptr<Context>& context);

/// `cairn wait`: blocks until the cluster is in a given state (wait_conditions.h).
void AddWait(CLI::App* parent, const std::shared_ptr<Context>& context);

}  // namespace cairn::cli
