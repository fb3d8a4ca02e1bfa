#include "cli/usage.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <ostream>
#include <sstream>
#include <string_view>

#include "base/text/mistake.h"
#include "base/text/nearest.h"
#include "base/text/text.h"
#include "cli/help/help_text.h"
#include "cli/help/verb_table.h"
#include "cli/word_order.h"

namespace cairn::cli {
namespace {

/// The point that the parser has reached.
struct Place {
  const CLI::App* app;      // the last verb that it recognized
  const VerbDoc* verb;      // the same
  const std::string* next;  // the word behind it; null: none
};

Place PlaceOf(const CLI::App& app, const VerbDoc& program, const std::vector<std::string>& words) {
  Place place{&app, &program, nullptr};
  for (const std::string& word : words) {
    const VerbDoc* inner = place.verb->FindVerb(word);
    if (inner == nullptr) {
      place.next = &word;
      return place;
    }
    place = {place.app->get_subcommand(inner->name), inner, nullptr};
  }
  return place;
}

/// Also follows an inner verb that stands behind options, as in `cairn backup --json verify`.
Place Innermost(Place place) {
  while (!place.app->get_subcommands().empty()) {
    const CLI::App* inner = place.app->get_subcommands().front();
    place = {inner, place.verb->FindVerb(inner->get_name()), nullptr};
  }
  return place;
}

bool IsAtUnknownVerb(const Place& place) {
  return !place.verb->verbs.empty() && place.verb->arguments.empty() && place.next != nullptr &&
         !place.next->starts_with('-');
}

std::vector<std::string> VerbNames(const VerbDoc& parent) {
  std::vector<std::string> names;
  names.reserve(parent.verbs.size());
  for (const VerbDoc& verb : parent.verbs) {
    names.push_back(verb.name);
  }
  return names;
}

/// The verb below `parent` that `word` may stand for, such as "del" or "fault pause"; empty: none.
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

/// The option called `name` that has got a word, in `app` or below it. Null if there is none.
const CLI::Option* GivenOption(const CLI::App& app, const std::string& name) {
  for (const CLI::Option* option : app.get_options()) {
    if (option->get_name() == name && option->count() > 0) {
      return option;
    }
  }
  for (const CLI::App* verb : app.get_subcommands([](const CLI::App*) { return true; })) {
    if (const CLI::Option* option = GivenOption(*verb, name)) {
      return option;
    }
  }
  return nullptr;
}

/// `text` up to the first `end`, or all of it.
std::string TextBefore(const std::string& text, std::string_view end) {
  return text.substr(0, text.find(end));
}

/// `text` behind the last `start`; empty if that is not in it.
std::string TextBehind(const std::string& text, std::string_view start) {
  const std::size_t at = text.rfind(start);
  return at == std::string::npos ? "" : text.substr(at + start.size());
}

std::string BoundText(double bound) {
  std::ostringstream digits;
  digits.precision(15);
  digits << bound;
  return digits.str();
}

/// For a `word` outside of `bounds`, which the versions of CLI11 write as "1 to 9" or as "[1 - 9]".
std::string OutOfRange(const OptionDoc& option, const std::string& word, std::string bounds) {
  constexpr double kNoRealBound = 1e15;
  std::ranges::replace(bounds, '[', ' ');
  const double low = std::strtod(bounds.c_str(), nullptr);
  const double high = std::strtod(TextBehind(bounds, " ").c_str(), nullptr);
  double number = 0;
  const bool is_number = CLI::detail::lexical_cast(word, number);
  if (is_number && high > kNoRealBound && number > kNoRealBound) {
    return "is too large";
  }
  const bool is_time = option.kind == OptionDoc::Kind::kTime;
  const bool needs_whole = is_number && number != std::floor(number) && low == std::floor(low) &&
                           number > low && number < high;
  return std::string("must be ") + (needs_whole ? "a whole number" : "a number") +
         (is_time ? " of seconds" : "") + " from " + BoundText(low) +
         (high > kNoRealBound ? " up" : " to " + BoundText(high)) + ", not " +
         text::QuoteUnlessSecret(word);
}

/// For a value that the parser could not convert, or that a check has refused.
std::string WrongValue(const CLI::App& app, const Place& place, const std::string& name,
                       const std::string& why) {
  const CLI::Option* option = GivenOption(*place.app, name);
  option = option != nullptr ? option : GivenOption(app, name);
  if (option == nullptr) {
    return name + ": " + why;
  }
  const OptionDoc doc = DescribeOption(*option);
  const std::string word = CLI::detail::join(option->results());
  const char* variable = std::getenv(option->get_envname().c_str());
  const std::string subject = variable != nullptr && word == variable ? option->get_envname()
                              : doc.names.empty()                     ? doc.value
                                                                      : name;
  if (doc.value.empty()) {
    return subject + " takes no value";
  }
  if (!doc.choices.empty()) {
    return subject + " must be " + text::JoinWords(doc.choices, "or") + ", not " +
           text::QuoteUnlessSecret(word);
  }
  constexpr std::string_view kValue = "Value ";
  constexpr std::string_view kRange = " not in range ";
  if (const std::size_t at = why.rfind(kRange);
      why.starts_with(kValue) && at != std::string::npos) {
    return subject + " " +
           OutOfRange(doc, why.substr(kValue.size(), at - kValue.size()), TextBehind(why, kRange));
  }
  if (why.empty()) {
    const bool is_digits = word.find_first_not_of("0123456789") == std::string::npos;
    return subject + (is_digits ? " is too large"
                                : std::string(" must be a whole number") +
                                      (doc.kind == OptionDoc::Kind::kTime ? " of seconds" : "") +
                                      ", not " + text::QuoteUnlessSecret(word));
  }
  return subject + ": " + why;
}

/// "KEY and VALUE are missing"; empty if nothing is.
std::string MissingWords(const Place& place) {
  if (place.verb->needs_verb) {
    return "a command is missing" +
           (place.verb->Path().empty() ? "" : ": " + text::JoinWords(VerbNames(*place.verb), "or"));
  }
  std::vector<std::string> missing;
  for (const CLI::Option* option : place.app->get_options()) {
    if (option->get_required() && option->count() == 0) {
      missing.push_back(DescribeOption(*option).Label());
    }
  }
  return missing.empty()
             ? ""
             : text::JoinWords(missing) + (missing.size() == 1 ? " is" : " are") + " missing";
}

/// For words that are left over or missing.
std::string WrongWords(const CLI::App& app, const Place& place) {
  std::vector<std::string> left = app.remaining(true);
  std::erase(left, "--");
  std::string missing = MissingWords(place);
  const auto unknown = std::ranges::find_if(left, [&](const std::string& word) {
    return word.size() > 1 && word.starts_with('-') &&
           place.verb->FindOption(TextBefore(word, "=")) == nullptr;
  });
  if (left.empty() || (place.verb->needs_verb && (unknown == left.end() || place.app != &app))) {
    return missing;
  }
  const std::string and_missing = missing.empty() ? "" : ", and " + missing;
  if (unknown != left.begin() && !place.verb->needs_verb) {
    return "unexpected argument " + text::QuoteUnlessSecret(left.front()) + and_missing;
  }
  std::vector<std::string> known;
  known.reserve(place.verb->options.size());
  for (const OptionDoc& option : place.verb->options) {
    known.push_back(option.names.back().substr(2));
  }
  const std::string name = TextBefore(*unknown, "=");
  const std::string near =
      text::Nearest(name.substr(std::min(name.size(), name.find_first_not_of('-'))), known);
  const bool may_be_data = !name.starts_with("--") && !place.verb->arguments.empty();
  return "unknown option " + text::QuoteUnlessSecret(name) + and_missing +
         (!near.empty() ? "; did you mean --" + near + "?"
          : may_be_data ? "; write -- before an argument that begins with a dash"
                        : "");
}

std::string ExplainParseError(const CLI::App& app, const Place& place,
                              const CLI::ParseError& error) {
  const std::string said = error.what();
  const std::string first = TextBefore(TextBefore(said, " "), ":");
  switch (static_cast<CLI::ExitCodes>(error.get_exit_code())) {
    case CLI::ExitCodes::ValidationError:
      return WrongValue(app, place, first, said.substr(std::min(said.size(), first.size() + 2)));
    case CLI::ExitCodes::ConversionError:
      return WrongValue(app, place, TextBehind(TextBefore(said, " = "), " "), "");
    case CLI::ExitCodes::ArgumentMismatch: {
      const OptionDoc* option = place.verb->FindOption(first);
      return said.find("At Most") != std::string::npos
                 ? first + " is given more than once"
                 : first + " needs a value" + (option == nullptr ? "" : ": " + option->Label());
    }
    case CLI::ExitCodes::RequiresError:
      return first + " works only together with " + TextBehind(said, " ");
    case CLI::ExitCodes::ExcludesError:
      return first + " and " + TextBehind(said, " ") + " can't be used together";
    default: {
      const std::string wrong = WrongWords(app, place);
      return wrong.empty() ? "these arguments do not fit together" : wrong;
    }
  }
}

/// Reads --json as the parser would if it had come this far.
bool WantJson(const std::vector<std::string>& words) {
  constexpr std::string_view kWithValue = "--json=";
  bool wanted = false;
  for (const std::string& word : words) {
    if (word == "--") {
      break;  // The words after it are not flags.
    }
    if (word == "--json") {
      wanted = true;
    } else if (word.starts_with(kWithValue)) {
      CLI::detail::lexical_cast(word.substr(kWithValue.size()), wanted);
    }
  }
  return wanted;
}

/// "`cairn help lease`"
std::string HelpCommand(const VerbDoc& verb) {
  return "`cairn help" + (verb.Path().empty() ? "" : " " + verb.Path()) + "`";
}

}  // namespace

std::string NoSuchVerb(const VerbDoc& parent, const std::string& word) {
  const std::string meant = VerbMeant(parent, word);
  return "there is no command " + text::QuoteUnlessSecret(word) + "; " +
         (meant.empty() ? "" : "did you mean " + meant + "? ") + HelpCommand(parent) +
         " lists the commands";
}

int SayParseError(const CLI::App& app, const CLI::ParseError& error,
                  const std::vector<std::string>& typed, const Streams& streams) {
  if (dynamic_cast<const CLI::CallForVersion*>(&error) != nullptr) {
    *streams.out << error.what() << "\n";
    return Written(streams, Code::kOk);
  }
  const VerbDoc program = DescribeProgram(app);
  const std::vector<std::string> words = VerbFirst(program, typed);
  const bool json = WantJson(words);
  // Programs rely on `op` being the last verb before the first option, if there is one.
  const VerbDoc* const leading = PlaceOf(app, program, typed).verb;
  const auto refuse = [&](const VerbDoc& verb, const std::string& message) {
    const VerbDoc& op = leading != &program ? *leading : verb;
    return Refuse(streams, json, json && &op != &program ? op.name : verb.Path(),
                  Status::Usage(message));
  };
  const Place reached = PlaceOf(app, program, words);
  if (IsAtUnknownVerb(reached)) {
    return refuse(*reached.verb, NoSuchVerb(*reached.verb, *reached.next));
  }
  const Place place = Innermost(reached);
  if (error.get_exit_code() == 0 || words.empty()) {
    *(words.empty() ? streams.err : streams.out) << HelpText(*place.verb);
    return Written(streams, words.empty() ? Code::kUsage : Code::kOk);
  }
  const int code = refuse(*place.verb, ExplainParseError(app, place, error));
  if (!json) {
    *streams.err << UsageText(*place.verb) << HelpCommand(*place.verb)
                 << (place.verb->needs_verb ? " lists the commands.\n"
                                            : " shows the options and examples.\n");
  }
  return code;
}

}  // namespace cairn::cli
