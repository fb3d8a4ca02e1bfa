#include "cli/time_options.h"

#include <optional>
#include <string>

#include "base/text/duration.h"
#include "base/text/mistake.h"
#include "cli/help/verb_doc.h"

namespace cairn::cli {
namespace {

/// Replaces a duration by its seconds, and leaves a number as it is. Returns the error, if any.
std::string DurationToSeconds(std::string& word) {
  if (const std::optional<Micros> time = text::ParseDuration(word)) {
    std::string fraction = std::to_string(kSecond + *time % kSecond).substr(1);
    fraction.erase(fraction.find_last_not_of('0') + 1);
    word = std::to_string(*time / kSecond) + (fraction.empty() ? "" : "." + fraction);
    return "";
  }
  double seconds = 0;
  return CLI::detail::lexical_cast(word, seconds) && seconds >= 0
             ? ""
             : text::QuoteUnlessSecret(word) +
                   " is not a duration; write seconds, or a time such as 5s, " + "10m or 1h30m";
}

}  // namespace

void ReadDurationsAsSeconds(CLI::App* app) {
  for (CLI::Option* option : app->get_options()) {
    if (DescribeOption(*option).kind == OptionDoc::Kind::kTime) {
      option->transform(CLI::Validator(DurationToSeconds, ""));
    }
  }
  for (CLI::App* verb : app->get_subcommands([](CLI::App*) { return true; })) {
    ReadDurationsAsSeconds(verb);
  }
}

}  // namespace cairn::cli
