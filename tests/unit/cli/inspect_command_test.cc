#include "cli/inspect_command.h"

#include <gtest/gtest.h>

#include <sstream>

#include "storage/directory/data_directory.h"
#include "tests/unit/storage/chains.h"
#include "tests/unit/storage/temp_directory.h"

namespace cairn::cli {
namespace {

TEST(InspectCommandTest, ALargeBlockTakesFourLines) {
  const storage::TempDirectory directory;
  const std::string path = directory.Sub("node1");
  const BlockPtr genesis = storage::Genesis();
  storage::Ledger::Options owner = storage::Ours();
  owner.incarnation =
      storage::DataDirectory::Open(path, genesis->hash, "test", 1)->identity().incarnation;
  const std::vector<Request> requests(100, storage::Extend(genesis)->requests.front());
  storage::Ledger::Open(path, genesis, owner)
      .value()
      ->Commit(storage::Accept(1, {chain::Seal(1, genesis->hash, 1, requests)}));

  CLI::App app;
  int exit_code = 1;
  std::ostringstream printed;
  Streams streams = RealStreams();
  streams.out = &printed;
  AddInspect(&app, &exit_code, streams);
  app.parse(std::vector<std::string>{path, "inspect"});
  EXPECT_EQ(exit_code, 0);
  EXPECT_NE(printed.str().find("and 97 more; --json lists all\nno snapshot yet"),
            std::string::npos);
}

}  // namespace
}  // namespace cairn::cli
