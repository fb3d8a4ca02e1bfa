#include "cli/help/help.h"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <memory>
#include <system_error>

#include "cli/help/completion.h"
#include "cli/help/help_text.h"
#include "cli/help/man_pages.h"
#include "cli/usage.h"
#include "cli/verb.h"

namespace cairn::cli {
namespace {

struct HelpWords {
  std::vector<std::string> verbs;
  std::string man;
  std::string shell;
};

Status WriteManPages(const VerbDoc& program, const std::filesystem::path& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) {
    return Status::Other("can't create the directory " + directory.string() + ": " +
                         error.message());
  }
  for (const auto& [name, page] : ManPages(program)) {
    std::ofstream file(directory / name);
    file << page;
    file.close();
    if (!file) {
      error.assign(errno, std::generic_category());
      return Status::Other("can't write " + (directory / name).string() + ": " + error.message());
    }
  }
  return {};
}

Status PrintHelp(const VerbDoc& program, const HelpWords& words, std::ostream& out) {
  if (!words.man.empty()) {
    return WriteManPages(program, words.man);
  }
  if (!words.shell.empty()) {
    out << (words.shell == "bash" ? BashCompletion(program) : ZshCompletion(program));
    return {};
  }
  const VerbDoc* verb = &program;
  for (const std::string& word : words.verbs) {
    if (verb->verbs.empty()) {
      break;  // The rest are arguments, as in `cairn help put KEY`.
    }
    if (verb->FindVerb(word) == nullptr) {
      return Status::Usage(NoSuchVerb(*verb, word));
    }
    verb = verb->FindVerb(word);
  }
  out << HelpText(*verb);
  return {};
}

}  // namespace

void AddHelp(CLI::App* app, int* exit_code, const Streams& streams) {
  const auto words = std::make_shared<HelpWords>();
  CLI::App* help =
      app->add_subcommand("help", "List the commands, or show the options of a command");
  CLI::Option* verbs = help->add_option("NAME", words->verbs, "the command to explain");
  CLI::Option* man = help->add_option("--man", words->man, "write the man pages into DIR")
                         ->check(NotEmpty("name a directory"))
                         ->type_name("DIR")
                         ->excludes(verbs);
  help->add_option("--completion", words->shell, "print the completion script for this shell")
      ->check(CLI::IsMember({"bash", "zsh"}))
      ->excludes(verbs, man);
  help->callback([=] {
    const Status status = PrintHelp(DescribeProgram(*app), *words, *streams.out);
    *exit_code = status.ok() ? Written(streams, Code::kOk) : Refuse(streams, false, "help", status);
  });

  app->add_subcommand("version", "Print the version of this program")->callback([=] {
    *streams.out << app->version() << "\n";
    *exit_code = Written(streams, Code::kOk);
  });
}

}  // namespace cairn::cli
