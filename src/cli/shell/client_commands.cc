#include "cli/shell/client_commands.h"

#include <memory>
#include <utility>

#include "cli/admin/admin_commands.h"
#include "cli/admin/bench.h"
#include "cli/admin/trace.h"
#include "cli/backup/backup_commands.h"
#include "cli/common/command.h"
#include "cli/crashtest/crashtest_command.h"
#include "cli/data/key_commands.h"
#include "cli/locks/lease_commands.h"
#include "cli/locks/lock_commands.h"
#include "cli/proofs/proof_commands.h"

namespace cairn::cli {

void AddClientCommands(CLI::App* app, GlobalOptions* global, int* exit_code, Streams streams) {
  auto context = std::make_shared<Context>(Context{global, exit_code, std::move(streams)});
  AddKeyCommands(app, context);
  AddLeaseCommands(app, context);
  AddLockCommands(app, context);
  AddProofCommands(app, context);
  AddBackupCommands(app, context);
  AddStatusAndChain(app, context);
  AddWait(app, context);
  AddUserCommands(app, context);
  AddMemberCommands(app, context);
  AddUpgrade(app, context);
  AddRetentionCommands(app, context);
  AddFaults(app, context);
  AddCrashtest(app, context);
  AddBench(app, global, exit_code, context->streams);
  AddTrace(app, global, exit_code, context->streams);
}

}  // namespace cairn::cli
