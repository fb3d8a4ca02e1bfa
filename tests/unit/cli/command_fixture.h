#pragma once
// Runs `cairn words…` against scripted nodes, with a cluster file of three nodes in a directory of
// its own.

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "cli/admin/admin_commands.h"
#include "cli/common/help_command.h"
#include "cli/common/parser.h"
#include "cli/shell/client_commands.h"
#include "cli/shell/shell.h"
#include "tests/unit/storage/temp_directory.h"
#include "unit/client/fake_cluster.h"

namespace cairn::cli {

class CommandFixture : public ::testing::Test {
 protected:
  CommandFixture() {
    std::ofstream file(File());
    file << "[cluster]\nname = \"test\"\n";
    for (const config::NodeAddress& node : fake_.cluster.nodes) {
      file << "[[node]]\nid = " << node.id << "\nhost = \"" << node.host
           << "\"\nclient_port = " << node.client_port << "\npeer_port = " << node.peer_port
           << "\n";
    }
    unsetenv("CAIRN_CONFIG");
    unsetenv("CAIRN_TIMEOUT");
  }

  /// The cluster file.
  [[nodiscard]] std::string File() const { return directory_.Sub("cluster.toml"); }
  /// The exit code, which is 2 where the parser refuses the words.
  int Run(const std::vector<std::string>& typed, const std::string& input = "") {
    std::ostringstream out;
    std::ostringstream err;
    CLI::App app("cairn");
    app.require_subcommand(1);
    GlobalOptions global;
    int code = 0;
    const auto read = [&](std::size_t most) {
      return input_error_.ok() ? Result<std::string>(input.substr(0, most)) : input_error_;
    };
    const Streams streams{read, &out, &err,
                          [this](const config::Cluster&) { return fake_.MakeEnvironment(); }};
    AddClientCommands(&app, &global, &code, streams);
    AddKeys(&app, &global, &code, streams);
    AddShell(&app, &global, &code, streams);
    AddHelp(&app, &code, streams);
    ParseAndRun(&app, typed, streams, &code);
    out_ = out.str();
    err_ = err.str();
    return code;
  }

  client::FakeCluster fake_{3};
  storage::TempDirectory directory_;
  Status input_error_;  ///< What reading the input meets, if not ok.
  std::string out_;
  std::string err_;
};

}  // namespace cairn::cli
