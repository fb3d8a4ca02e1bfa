#include "cli/common/usage.h"

#include <algorithm>
#include <cstdlib>
#include <ostream>
#include <string_view>

#include "base/common/printable.h"
#include "base/text/input_error.h"
#include "base/text/nearest.h"
#include "base/text/text.h"
#include "cli/help/command_table.h"
#include "cli/help/help_text.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kMaxParserMessageBytes = 400;

/// Returns the command that the leading words name, and the word after them, which may be null.
std::pair<const CommandDoc*, const std::string*> LeadingCommand(
    const CommandDoc& root, const std::vector<std::string>& args) {
  const CommandDoc* doc = &root;
  for (const std::string& word : args) {
    if (doc->FindSubcommand(word) == nullptr) {
      return {doc, &word};
    }
    doc = doc->FindSubcommand(word);
  }
  return {doc, nullptr};
}

std::vector<std::string> SubcommandNames(const CommandDoc& parent) {
  std::vector<std::string> names;
  names.reserve(parent.subcommands.size());
  for (const CommandDoc& doc : parent.subcommands) {
    names.push_back(doc.name);
  }
  return names;
}

/// Returns the command below `parent` that `word` may mean, such as "del" or "fault pause", or "".
std::string SuggestCommand(const CommandDoc& parent, const std::string& word) {
  const std::string prefix = parent.Path().empty() ? "" : parent.Path() + " ";
  for (const CommandSynonym& synonym : CommandSynonyms()) {
    if (synonym.word == word && synonym.command.starts_with(prefix)) {
      return std::string(synonym.command.substr(prefix.size()));
    }
  }
  for (const CommandDoc& doc : parent.subcommands) {
    if (doc.FindSubcommand(word) != nullptr) {
      return doc.name + " " + word;
    }
  }
  return text::Nearest(word, SubcommandNames(parent));
}

/// Returns the option whose values the parser rejected, or null. The parser visits the options in
/// this order, and reads the environment variables of all commands.
const CLI::Option* RejectedOption(const CLI::App& app) {
  for (const CLI::Option* option : app.get_options()) {
    if (option->count() > 0 && !option->get_callback_run()) {
      return option;
    }
  }
  for (const CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; })) {
    if (const CLI::Option* option = RejectedOption(*command)) {
      return option;
    }
  }
  return nullptr;
}

/// Returns a clause such as "KEY and VALUE are missing", or an empty string.
std::string DescribeMissingArgs(const CLI::App& command, const CommandDoc& doc) {
  if (doc.needs_subcommand) {
    return "a command is missing" +
           (doc.Path().empty() ? "" : ": " + text::JoinWords(SubcommandNames(doc), "or"));
  }
  std::vector<std::string> missing;
  for (const CLI::Option* option : command.get_options()) {
    if (option->get_required() && option->count() == 0) {
      missing.push_back(DescribeOption(*option).Label());
    }
  }
  return missing.empty()
             ? ""
             : text::JoinWords(missing) + (missing.size() == 1 ? " is" : " are") + " missing";
}

/// Explains extra or missing arguments. CLI11 would report only the missing ones, and echo secrets.
std::string DescribeWrongArgs(const CLI::App& app, const CLI::App& command, const CommandDoc& doc) {
  std::vector<std::string> extra = app.remaining(true);
  std::erase(extra, "--");
  std::string missing = DescribeMissingArgs(command, doc);
  const auto unknown = std::ranges::find_if(extra, [&](const std::string& word) {
    return word.size() > 1 && word.starts_with('-') &&
           doc.FindOption(word.substr(0, word.find('='))) == nullptr;
  });
  if (extra.empty() || (doc.needs_subcommand && (unknown == extra.end() || &command != &app))) {
    return missing.empty() ? "these arguments do not fit together" : missing;
  }
  const std::string and_missing = missing.empty() ? "" : ", and " + missing;
  if (unknown != extra.begin() && !doc.needs_subcommand) {
    return "unexpected argument " + text::QuoteUnlessSecret(extra.front()) + and_missing;
  }
  std::vector<std::string> known;
  known.reserve(doc.options.size());
  for (const OptionDoc& option : doc.options) {
    known.push_back(option.names.back().substr(2));
  }
  const std::string name = unknown->substr(0, unknown->find('='));
  const std::string nearest =
      text::Nearest(name.substr(std::min(name.size(), name.find_first_not_of('-'))), known);
  const bool may_be_data = !name.starts_with("--") && !doc.arguments.empty();
  return "unknown option " + text::QuoteUnlessSecret(name) + and_missing +
         (!nearest.empty() ? "; did you mean --" + nearest + "?"
          : may_be_data    ? "; write -- before an argument that begins with a dash"
                           : "");
}

std::string ExplainParseError(const CLI::App& app, const CLI::App& command, const CommandDoc& doc,
                              const CLI::ParseError& error, const std::string& last_word) {
  std::string message = MayBeSecret(error.what())
                            ? std::string("an argument is invalid ") + kHiddenSecret
                            : Printable(error.what(), kMaxParserMessageBytes);
  const CLI::Option* const rejected = RejectedOption(app);
  switch (static_cast<CLI::ExitCodes>(error.get_exit_code())) {
    case CLI::ExitCodes::RequiredError:
    case CLI::ExitCodes::ExtrasError:
      return DescribeWrongArgs(app, command, doc);
    case CLI::ExitCodes::ArgumentMismatch:
      if (const OptionDoc* last = doc.FindOption(last_word);
          last != nullptr && !last->value.empty()) {
        return last_word + " needs a value: " + last->Label();
      }
      return rejected != nullptr && rejected->count() > 1
                 ? rejected->get_name() + " is given more than once"
                 : message;
    case CLI::ExitCodes::ValidationError: {
      const char* const variable =
          rejected == nullptr ? nullptr : std::getenv(rejected->get_envname().c_str());
      return variable != nullptr && rejected->results().front() == variable
                 ? message + "; the value is from $" + rejected->get_envname()
                 : message;
    }
    default:
      return message;
  }
}

/// Reads --json as the parser would have, had it not failed.
bool HasJsonFlag(const std::vector<std::string>& args) {
  constexpr std::string_view kWithValue = "--json=";
  bool wanted = false;
  for (const std::string& word : args) {
    if (word == "--") {
      break;  // What follows is not an option.
    }
    if (word == "--json") {
      wanted = true;
    } else if (word.starts_with(kWithValue)) {
      CLI::detail::lexical_cast(word.substr(kWithValue.size()), wanted);
    }
  }
  return wanted;
}

/// Returns text such as "`cairn help lease`".
std::string FormatHelpCommand(const CommandDoc& doc) {
  return "`cairn help" + (doc.Path().empty() ? "" : " " + doc.Path()) + "`";
}

}  // namespace

std::string UnknownCommandMessage(const CommandDoc& parent, const std::string& word) {
  const std::string suggestion = SuggestCommand(parent, word);
  return "there is no command " + text::QuoteUnlessSecret(word) + "; " +
         (suggestion.empty() ? "" : "did you mean " + suggestion + "? ") +
         FormatHelpCommand(parent) + " lists the commands";
}

int ReportParseError(const CLI::App& app, const CLI::ParseError& error,
                     const std::vector<std::string>& typed, const std::vector<std::string>& args,
                     const Streams& streams) {
  if (dynamic_cast<const CLI::CallForVersion*>(&error) != nullptr) {
    *streams.out << error.what() << "\n";
    return FinishOutput(streams, Code::kOk);
  }
  const CommandDoc root = DescribeApp(app);
  const bool json = HasJsonFlag(args);
  // Applications rely on `op` being the last command before the first option, if there is one.
  const CommandDoc* const leading = LeadingCommand(root, typed).first;
  const auto report = [&](const CommandDoc& doc, const std::string& message) {
    const CommandDoc& op = leading != &root ? *leading : doc;
    return ReportError(streams, json, json && &op != &root ? op.name : doc.Path(),
                       Status::Usage(message));
  };
  if (const auto [parent, next] = LeadingCommand(root, args);
      !parent->subcommands.empty() && parent->arguments.empty() && next != nullptr &&
      !next->starts_with('-')) {
    return report(*parent, UnknownCommandMessage(*parent, *next));
  }
  const CLI::App* command = &app;
  // An option rule may have failed before the parser saw any word.
  const CommandDoc* doc = app.parsed() ? &root : LeadingCommand(root, args).first;
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    doc = doc->FindSubcommand(command->get_name());
  }
  if (error.get_exit_code() == 0 || args.empty()) {
    *(args.empty() ? streams.err : streams.out) << HelpText(*doc);
    return FinishOutput(streams, args.empty() ? Code::kUsage : Code::kOk);
  }
  const int code = report(*doc, ExplainParseError(app, *command, *doc, error, args.back()));
  if (!json) {
    *streams.err << UsageText(*doc) << FormatHelpCommand(*doc)
                 << (doc->needs_subcommand ? " lists the commands.\n"
                                           : " shows the options and examples.\n");
  }
  return code;
}

}  // namespace cairn::cli
