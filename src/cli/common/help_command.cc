#include "cli/common/help_command.h"

#include <filesystem>
#include <memory>
#include <system_error>

#include "base/common/return_if_error.h"
#include "cli/common/command.h"
#include "cli/common/usage.h"
#include "cli/help/completion.h"
#include "cli/help/help_text.h"
#include "cli/help/man_pages.h"
#include "offline/output_file.h"

namespace cairn::cli {
namespace {

struct HelpArgs {
  std::vector<std::string> commands;
  std::string man;
  std::string shell;
};

Status WriteManPages(const CommandDoc& root, const std::filesystem::path& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) {
    return Status::Other("can't create the directory " + directory.string() + ": " +
                         error.message());
  }
  for (const auto& [name, page] : ManPages(root)) {
    CAIRN_RETURN_IF_ERROR(offline::WriteOutput(
        directory / name,
        {.name = "a man page of cairn", .magic = ".TH CAIRN", .mode = std::nullopt}, page));
  }
  return {};
}

Status PrintHelp(const CommandDoc& root, const HelpArgs& args, std::ostream& out) {
  if (!args.man.empty()) {
    return WriteManPages(root, args.man);
  }
  if (!args.shell.empty()) {
    out << (args.shell == "bash" ? BashCompletion(root) : ZshCompletion(root));
    return {};
  }
  const CommandDoc* command = &root;
  for (const std::string& word : args.commands) {
    if (command->subcommands.empty()) {
      break;  // The rest are arguments, as in `cairn help put KEY`.
    }
    if (command->FindSubcommand(word) == nullptr) {
      return Status::Usage(UnknownCommandMessage(*command, word));
    }
    command = command->FindSubcommand(word);
  }
  out << HelpText(*command);
  return {};
}

}  // namespace

void AddHelp(CLI::App* app, int* exit_code, const Streams& streams) {
  const auto args = std::make_shared<HelpArgs>();
  CLI::App* help =
      app->add_subcommand("help", "List the commands, or show the options of a command");
  CLI::Option* commands = help->add_option("NAME", args->commands, "the command to explain");
  CLI::Option* man = help->add_option("--man", args->man, "write the man pages into DIR")
                         ->type_name("DIR")
                         ->excludes(commands);
  help->add_option("--completion", args->shell, "print the completion script for this shell")
      ->check(CLI::IsMember({"bash", "zsh"}))
      ->excludes(commands, man);
  help->callback([=] {
    const Status status = PrintHelp(DescribeApp(*app), *args, *streams.out);
    *exit_code = status.ok() ? FinishOutput(streams, Code::kOk)
                             : ReportError(streams, false, "help", status);
  });

  app->add_subcommand("version", "Print the version of this program")->callback([=] {
    *streams.out << app->version() << "\n";
    *exit_code = FinishOutput(streams, Code::kOk);
  });
}

}  // namespace cairn::cli
