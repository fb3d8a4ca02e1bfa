#include "cli/verify_command.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>

namespace cairn::cli {
namespace {

TEST(VerifyCommandTest, TakesFilesOrOneDirectoryOrTheCluster) {
  for (const std::string words : {"", "--full", "/ --cluster"}) {
    CLI::App app;
    GlobalOptions global;
    int exit_code = 0;
    std::ostringstream printed;
    Streams streams = RealStreams();
    streams.err = &printed;
    AddVerify(&app, &global, &exit_code, streams);
    app.parse("verify " + words);
    EXPECT_EQ(exit_code, 2) << words;
    EXPECT_NE(printed.str().find("`cairn verify FILE`"), std::string::npos) << words;
  }
}

}  // namespace
}  // namespace cairn::cli
