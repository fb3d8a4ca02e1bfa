// The main program of cairn and its verbs. See docs/reference/commands.md.

#include <dlfcn.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifdef CAIRN_MIMALLOC
#include <mimalloc.h>
#endif
#ifdef CAIRN_STATIC
#include <nss.h>
#include <openssl/crypto.h>
#endif

#include <CLI/CLI.hpp>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <iostream>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "base/keys/key.h"
#include "base/system/descriptors.h"
#include "cli/admin/admin_commands.h"
#include "cli/common/help_command.h"
#include "cli/common/invocation.h"
#include "cli/common/parser.h"
#include "cli/dev/dev_commands.h"
#include "cli/inspect_command.h"
#include "cli/proofs/prove.h"
#include "cli/release.h"
#include "cli/render/safe_output.h"
#include "cli/server/server.h"
#include "cli/shell/client_commands.h"
#include "cli/shell/shell.h"
#include "cli/verify_command.h"
#include "core/chain/block_format.h"
#include "net/codec/wire.h"
#include "node/faults/sync_faults.h"
#include "node/start/resource_checks.h"
#include "offline/quorum_loss_recovery.h"

namespace {

/// Keeps the static binary from loading the modules that the host's nsswitch.conf and openssl.cnf
/// name. They are built for the host's glibc and OpenSSL, and can crash with any other.
void IgnoreHostModules() {
#ifdef CAIRN_STATIC
  __nss_configure_lookup("hosts", "files dns");
  __nss_configure_lookup("passwd", "files");
  __nss_configure_lookup("group", "files");
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
#endif
}

/// Keeps freed memory for a while. Each block takes some megabytes for a moment. By default the
/// allocator returns them to the system within milliseconds, and getting them again costs more
/// processor time than all the work on the block.
void KeepMemoryForTheNextBlock() {
#ifdef CAIRN_MIMALLOC
  constexpr long kKeptMs = 10'000;
#if MI_MALLOC_VERSION >= 212
  mi_option_set(mi_option_purge_delay, kKeptMs);
#else
  mi_option_set(mi_option_decommit_delay, kKeptMs);
#endif
#endif
}

/// mimalloc aborts without a message when `new` fails, so this reports the first failed allocation.
void ReportLackOfMemory() {
#ifdef CAIRN_MIMALLOC
  const auto report = [](int error, void* /*argument*/) {
    static std::atomic<bool> has_reported = false;
    constexpr std::string_view kLine =
        "cairn: out of memory; raise the limit on address space (ulimit -v, LimitAS), or add "
        "memory\n";
    if (error == ENOMEM && !has_reported.exchange(true)) {
      [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, kLine.data(), kLine.size());
    }
  };
  mi_register_error(report, nullptr);
#endif
}

void AddServer(CLI::App* app, cairn::cli::ServerArgs* command, int* exit_code) {
  CLI::App* server = app->add_subcommand("server", "Run one node of a cluster");
  server->add_option("ID", command->id, "The node's id in the cluster file")->required();
  server->add_option("--config", command->config, "The cluster file")
      ->type_name("FILE")
      ->envname("CAIRN_CONFIG");
  server
      ->add_option("--data", command->data,
                   "The data directory (default: nodeID beside the cluster file)")
      ->type_name("DIR")
      ->envname("CAIRN_DATA");
  server
      ->add_option("--archive", command->archive,
                   "Write blocks into this directory before they are pruned (default: nowhere)")
      ->type_name("DIR")
      ->envname("CAIRN_ARCHIVE");
  server
      ->add_option("--key", command->key,
                   "The node's key file, if the cluster has keys (default: $CAIRN_KEY, else "
                   "keys/nodeID.key beside the cluster file)")
      ->type_name("FILE");
  server
      ->add_option("--listen", command->listen,
                   "The address to listen on, such as 0.0.0.0 (default: the node's host "
                   "in the cluster file)")
      ->type_name("ADDRESS")
      ->envname("CAIRN_LISTEN");
  server
      ->add_option("--cluster-version", command->cluster_version,
                   "Has no effect: a new cluster forms at the newest version")
      ->check(CLI::Range(cairn::kFirstVersion, cairn::kNewestVersion).description(""))
      ->type_name("N")
      ->envname("CAIRN_CLUSTER_VERSION");
  server
      ->add_option(
          "--checkpoint-bytes", command->checkpoint_bytes,
          "With `cairn retain compacted`, the minimum number of bytes of blocks between two "
          "checkpoints (default: 64 MiB)")
      ->check(CLI::Range(std::uint64_t{1}, std::uint64_t{1} << 40).description(""))
      ->type_name("N")
      ->envname("CAIRN_CHECKPOINT_BYTES");
  server->add_flag("--trace{all}", command->trace,
                   "Log each message, decision and sync; --trace=KINDS selects from peers, "
                   "blocks, disk and heartbeats, separated by commas");
  server
      ->add_option_function<std::string>(
          "--log", [=](const std::string& form) { command->log.json = form == "json"; },
          "The format of the log (default: text)")
      ->check(CLI::IsMember({"text", "json"}))
      ->envname("CAIRN_LOG");
  server->add_option("--log-level", command->log.level, "The lowest level that is logged")
      ->check(CLI::IsMember({"trace", "info", "warning", "error"}))
      ->capture_default_str()
      ->envname("CAIRN_LOG_LEVEL");
  server->add_flag("--verbose", command->log.verbose,
                   "Show the whole log at a terminal; a file or a pipe always gets all lines");
  server->callback([=] {
    KeepMemoryForTheNextBlock();
    cairn::start::PrepareBackgroundWork();
    *exit_code = cairn::cli::RunServer(*command);
  });
}

/// For the verbs of stopped directories: output that can't be written is an error.
int Said(int exit_code) {
  return exit_code == 0 ? cairn::cli::FinishOutput(cairn::cli::RealStreams(), cairn::Code::kOk)
                        : exit_code;
}

void AddRecover(CLI::App* app, cairn::offline::RecoverOptions* command, int* exit_code) {
  CLI::App* recover = app->add_subcommand(
      "recover",
      "Rebuild a cluster that has lost a majority of its disks, from the data of stopped nodes");
  recover
      ->add_option("DIR", command->directories,
                   "The surviving data directories; their valid blocks are combined")
      ->required()
      ->expected(1, -1);
  recover
      ->add_option("--out", command->out,
                   "Where the new directories go (default: `recovered` beside the first DIR)")
      ->type_name("DIR");
  recover
      ->add_option("--config", command->config,
                   "Give the new cluster the nodes of this file (default: the chain's members)")
      ->type_name("FILE");
  recover
      ->add_option("--cluster-name", command->cluster_name,
                   "Confirm with the cluster's name instead of at a prompt")
      ->type_name("NAME");
  recover
      ->add_option("--up-to", command->up_to,
                   "Discard all blocks above this slot, if one of them is lost on every node")
      ->check(CLI::Range(cairn::Slot{1}, std::numeric_limits<cairn::Slot>::max()))
      ->type_name("SLOT");
  cairn::cli::AddRebuildOptions(recover, &command->bump, &command->accepts_old_users);
  recover->add_flag("--json", command->json, "Print JSON");
  recover->callback([=] {
    *exit_code = Said(cairn::offline::RunRecover(*command, std::cin, std::cout, std::cerr));
  });
}

/// The versions that decide whether two programs understand each other and each other's data, and
/// then the release. Scripts match the beginning of the line.
std::string Version() {
  return "cairn: protocol version " + std::to_string(cairn::net::kWireVersion) +
         ", block format version " + std::to_string(cairn::chain::kBlockVersion) + ", " +
         cairn::cli::ReleaseDescription();
}

/// Ends the process if it lacks what the command needs. Call this before anything is opened.
void CheckNeeds(const std::string& command) {
  if (command == "help" || command == "version") {
    return;
  }
  const cairn::Status status = cairn::start::CheckLimits(
      command == "server" ? cairn::start::ServerNeeds() : cairn::start::ToolNeeds());
  if (!status.ok()) {
    std::cerr << "cairn: " << status.message() << std::endl;
    ::_exit(cairn::ExitCode(status.code()));
  }
}

/// Calls the C library's function, or that of a preloaded library. The static binary has neither.
template <long kSystemCall>
int RealSync(int file) {
#ifdef CAIRN_STATIC
  return static_cast<int>(::syscall(kSystemCall, file));
#else
  static void* const next = ::dlsym(RTLD_NEXT, kSystemCall == SYS_fsync ? "fsync" : "fdatasync");
  return reinterpret_cast<int (*)(int)>(next)(file);
#endif
}

}  // namespace

extern "C" int fsync(int file) { return cairn::node::InterceptSync(file, RealSync<SYS_fsync>); }
extern "C" int fdatasync(int file) {
  return cairn::node::InterceptSync(file, RealSync<SYS_fdatasync>);
}

int main(int argc, char** argv) {
  cairn::system::ReserveStandardDescriptors();
  cairn::cli::ProtectTerminal();
  ReportLackOfMemory();
  IgnoreHostModules();
  cairn::keys::InitSodium();
  CLI::App app{
      "A replicated key-value store that survives crashes and can prove that it kept your data"};
  app.require_subcommand(1);
  app.set_version_flag("--version", Version());
  app.footer(
      "A TIME is a number of seconds, or a duration such as 500ms, 5s, 10m or 1h30m.\n\n"
      "Exit codes: 0 ok, 1 other error, 2 usage, 3 not found or condition failed, 4 unavailable "
      "or full (not applied), 5 outcome unknown, 6 integrity, 7 denied, 8 partly "
      "done.");
  int exit_code = 0;
  cairn::cli::ServerArgs server;
  cairn::offline::RecoverOptions recover;
  cairn::cli::GlobalOptions global;
  AddServer(&app, &server, &exit_code);
  cairn::cli::AddInit(&app, &exit_code, cairn::cli::RealStreams());
  cairn::cli::AddDev(&app, &exit_code, cairn::cli::RealStreams());
  cairn::cli::AddClientCommands(&app, &global, &exit_code);
  cairn::cli::AddShell(&app, &global, &exit_code, cairn::cli::RealStreams());
  cairn::cli::AddKeys(&app, &global, &exit_code, cairn::cli::RealStreams());
  cairn::cli::AddProve(&app, &exit_code, cairn::cli::RealStreams());
  cairn::cli::AddVerify(&app, &global, &exit_code, cairn::cli::RealStreams());
  cairn::cli::AddInspect(&app, &exit_code, cairn::cli::RealStreams());
  AddRecover(&app, &recover, &exit_code);
  cairn::cli::AddHelp(&app, &exit_code, cairn::cli::RealStreams());
  cairn::cli::AddRestore(&app, &exit_code, cairn::cli::RealStreams());
  cairn::cli::AddImport(&app, &exit_code, cairn::cli::RealStreams());
  app.parse_complete_callback([&app] { CheckNeeds(app.get_subcommands().front()->get_name()); });
  // If a file would become too large, that is an error and must not end the process.
  std::signal(SIGXFSZ, SIG_IGN);
  const std::vector<std::string> typed(argv + 1, argv + argc);
  cairn::cli::ParseAndRun(&app, typed, cairn::cli::RealStreams(), &exit_code);
  std::cout.flush();
  // The console's thread may still wait for a line, so no destructor of a global may wait for it.
  ::_exit(exit_code);
}
