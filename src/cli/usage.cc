#include "cli/usage.h"

#include <algorithm>
#include <cstdlib>
#include <ostream>
#include <string_view>

#include "base/common/printable.h"
#include "base/text/mistake.h"
#include "base/text/nearest.h"
#include "base/text/text.h"
#include "cli/help/help_text.h"
#include "cli/help/verb_table.h"

namespace cairn::cli {
namespace {

constexpr std::size_t kMostParserMessageBytes = 400;

/// Returns the command that the leading words name, and the word after them, which may be null.
std::pair<const VerbDoc*, const std::string*> LeadingCommand(
    const VerbDoc& program, const std::vector<std::string>& words) {
  const VerbDoc* verb = &program;
  for (const std::string& word : words) {
    if (verb->FindVerb(word) == nullptr) {
      return {verb, &word};
    }
    verb = verb->FindVerb(word);
  }
  return {verb, nullptr};
}

std::vector<std::string> VerbNames(const VerbDoc& parent) {
  std::vector<std::string> names;
  names.reserve(parent.verbs.size());
  for (const VerbDoc& verb : parent.verbs) {
    names.push_back(verb.name);
  }
  return names;
}

/// Returns the command below `parent` that `word` may mean, such as "del" or "fault pause", or "".
std::string VerbMeant(const VerbDoc& parent, const std::string& word) {
  const std::string prefix = parent.Path().empty() ? "" : parent.Path() + " ";
  for (const VerbSynonym& synonym : VerbSynonyms()) {
    if (synonym.word == word && synonym.verb.starts_with(prefix)) {
      return std::string(synonym.verb.substr(prefix.size()));
    }
  }
  for (const VerbDoc& verb : parent.verbs) {
    if (verb.FindVerb(word) != nullptr) {
      return verb.name + " " + word;
    }
  }
  return text::Nearest(word, VerbNames(parent));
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
std::string MissingWords(const CLI::App& command, const VerbDoc& verb) {
  if (verb.needs_verb) {
    return "a command is missing" +
           (verb.Path().empty() ? "" : ": " + text::JoinWords(VerbNames(verb), "or"));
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
std::string WrongWords(const CLI::App& app, const CLI::App& command, const VerbDoc& verb) {
  std::vector<std::string> left = app.remaining(true);
  std::erase(left, "--");
  std::string missing = MissingWords(command, verb);
  const auto unknown = std::ranges::find_if(left, [&](const std::string& word) {
    return word.size() > 1 && word.starts_with('-') &&
           verb.FindOption(word.substr(0, word.find('='))) == nullptr;
  });
  if (left.empty() || (verb.needs_verb && (unknown == left.end() || &command != &app))) {
    return missing.empty() ? "these arguments do not fit together" : missing;
  }
  const std::string and_missing = missing.empty() ? "" : ", and " + missing;
  if (unknown != left.begin() && !verb.needs_verb) {
    return "unexpected argument " + text::QuoteUnlessSecret(left.front()) + and_missing;
  }
  std::vector<std::string> known;
  known.reserve(verb.options.size());
  for (const OptionDoc& option : verb.options) {
    known.push_back(option.names.back().substr(2));
  }
  const std::string name = unknown->substr(0, unknown->find('='));
  const std::string near =
      text::Nearest(name.substr(std::min(name.size(), name.find_first_not_of('-'))), known);
  const bool may_be_data = !name.starts_with("--") && !verb.arguments.empty();
  return "unknown option " + text::QuoteUnlessSecret(name) + and_missing +
         (!near.empty() ? "; did you mean --" + near + "?"
          : may_be_data ? "; write -- before an argument that begins with a dash"
                        : "");
}

std::string ExplainParseError(const CLI::App& app, const CLI::App& command, const VerbDoc& verb,
                              const CLI::ParseError& error, const std::string& last_word) {
  std::string message = MayBeSecret(error.what())
                            ? std::string("an argument is invalid ") + kHiddenSecret
                            : Printable(error.what(), kMostParserMessageBytes);
  const CLI::Option* const rejected = RejectedOption(app);
  switch (static_cast<CLI::ExitCodes>(error.get_exit_code())) {
    case CLI::ExitCodes::RequiredError:
    case CLI::ExitCodes::ExtrasError:
      return WrongWords(app, command, verb);
    case CLI::ExitCodes::ArgumentMismatch:
      if (const OptionDoc* last = verb.FindOption(last_word);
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
bool WantJson(const std::vector<std::string>& words) {
  constexpr std::string_view kWithValue = "--json=";
  bool wanted = false;
  for (const std::string& word : words) {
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
std::string HelpCommand(const VerbDoc& verb) {
  return "`cairn help" + (verb.Path().empty() ? "" : " " + verb.Path()) + "`";
}

}  // namespace

const CLI::App* FindCommand(const CLI::App& parent, const std::string& word) {
  const std::vector<const CLI::App*> found =
      parent.get_subcommands([&word](const CLI::App* each) { return each->check_name(word); });
  return found.empty() ? nullptr : found.front();
}

std::string NoSuchVerb(const VerbDoc& parent, const std::string& word) {
  const std::string meant = VerbMeant(parent, word);
  return "there is no command " + text::QuoteUnlessSecret(word) + "; " +
         (meant.empty() ? "" : "did you mean " + meant + "? ") + HelpCommand(parent) +
         " lists the commands";
}

int ReportParseError(const CLI::App& app, const CLI::ParseError& error,
                     const std::vector<std::string>& typed, const std::vector<std::string>& words,
                     const Streams& streams) {
  if (dynamic_cast<const CLI::CallForVersion*>(&error) != nullptr) {
    *streams.out << error.what() << "\n";
    return Written(streams, Code::kOk);
  }
  const VerbDoc program = DescribeProgram(app);
  const bool json = WantJson(words);
  // Applications rely on `op` being the last command before the first option, if there is one.
  const VerbDoc* const leading = LeadingCommand(program, typed).first;
  const auto refuse = [&](const VerbDoc& verb, const std::string& message) {
    const VerbDoc& op = leading != &program ? *leading : verb;
    return Refuse(streams, json, json && &op != &program ? op.name : verb.Path(),
                  Status::Usage(message));
  };
  if (const auto [parent, next] = LeadingCommand(program, words);
      !parent->verbs.empty() && parent->arguments.empty() && next != nullptr &&
      !next->starts_with('-')) {
    return refuse(*parent, NoSuchVerb(*parent, *next));
  }
  const CLI::App* command = &app;
  const VerbDoc* verb = &program;
  while (!command->get_subcommands().empty()) {
    command = command->get_subcommands().front();
    verb = verb->FindVerb(command->get_name());
  }
  if (error.get_exit_code() == 0 || words.empty()) {
    *(words.empty() ? streams.err : streams.out) << HelpText(*verb);
    return Written(streams, words.empty() ? Code::kUsage : Code::kOk);
  }
  const int code = refuse(*verb, ExplainParseError(app, *command, *verb, error, words.back()));
  if (!json) {
    *streams.err << UsageText(*verb) << HelpCommand(*verb)
                 << (verb->needs_verb ? " lists the commands.\n"
                                      : " shows the options and examples.\n");
  }
  return code;
}

}  // namespace cairn::cli
