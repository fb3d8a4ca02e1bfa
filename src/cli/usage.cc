#include "cli/usage.h"

#include <algorithm>
#include <ostream>
#include <string_view>

#include "cli/invocation.h"
#include "text/nearest.h"
#include "text/text.h"

namespace cairn::cli {
namespace {

/// The point that the parser has reached.
struct Place {
  const CLI::App* app;      // the last verb that it recognized
  std::string verbs;        // "cairn fault", as typed
  const std::string* next;  // the word where a verb is expected; null: none
};

std::vector<const CLI::App*> VerbsOf(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

Place PlaceOf(const CLI::App& app, const std::vector<std::string>& words) {
  Place place{&app, "cairn", nullptr};
  for (const std::string& word : words) {
    const std::vector<const CLI::App*> verbs = VerbsOf(*place.app);
    const auto verb = std::ranges::find(verbs, word, &CLI::App::get_name);
    if (verb == verbs.end()) {
      place.next = &word;
      return place;
    }
    place.app = *verb;
    place.verbs += " " + word;
  }
  return place;
}

/// The error for an unknown word in the place of a verb; empty if the error is another one.
std::string UnknownVerb(const Place& place) {
  std::vector<std::string> known;
  for (const CLI::App* verb : VerbsOf(*place.app)) {
    known.push_back(verb->get_name());
  }
  const bool takes_a_word =
      !place.app->get_options([](const CLI::Option* each) { return each->get_positional(); })
           .empty();
  if (known.empty() || takes_a_word || place.next == nullptr || place.next->starts_with("-")) {
    return "";
  }
  return "there is no verb " + text::Quote(*place.next) + "; " +
         text::DidYouMean(*place.next, known) + "`" + place.verbs + " --help` lists the verbs";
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

}  // namespace

int SayParseError(const CLI::App& app, const CLI::ParseError& error,
                  const std::vector<std::string>& words, const Streams& streams) {
  const Place place = PlaceOf(app, words);
  const std::string unknown = UnknownVerb(place);
  const bool json = WantJson(words);
  if (error.get_exit_code() == 0 || (unknown.empty() && !json)) {
    const int code = app.exit(error, *streams.out, *streams.err);
    return Written(streams, code == 0 ? Code::kOk : Code::kUsage);
  }
  const std::string verb = place.verbs == "cairn" ? "" : place.app->get_name();
  return Refuse(streams, json, verb, Status::Usage(unknown.empty() ? error.what() : unknown));
}

}  // namespace cairn::cli
