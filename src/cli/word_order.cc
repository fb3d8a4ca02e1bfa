#include "cli/word_order.h"

#include <algorithm>

namespace cairn::cli {
namespace {

/// Whether `verb` or one below it has the option `name`, with or without a value as `valued` says.
bool HasOptionBelow(const VerbDoc& verb, const std::string& name, bool valued) {
  const OptionDoc* option = verb.FindOption(name);
  return (option != nullptr && option->value.empty() != valued) ||
         std::ranges::any_of(
             verb.verbs, [&](const VerbDoc& each) { return HasOptionBelow(each, name, valued); });
}

/// Whether `next` is the value of the option `name`. The verb is not known yet, and verbs may disagree.
bool IsValueOf(const VerbDoc& parent, const std::string& name, const std::string& next) {
  return HasOptionBelow(parent, name, true) &&
         (parent.FindVerb(next) == nullptr || !HasOptionBelow(parent, name, false));
}

}  // namespace

std::vector<std::string> VerbFirst(const VerbDoc& program, const std::vector<std::string>& words) {
  std::vector<std::string> ordered;
  std::vector<std::string> options;
  const VerbDoc* verb = &program;
  auto word = words.begin();
  while (word != words.end() && verb != nullptr) {
    if (*word == "--version" && verb == &program) {
      return {*word};
    }
    const VerbDoc* inner = verb->FindVerb(*word);
    if (*word == "--" || (inner == nullptr && !verb->needs_verb)) {
      break;
    }
    if (word->starts_with('-')) {
      options.push_back(*word++);
      if (word != words.end() && IsValueOf(*verb, options.back(), *word)) {
        options.push_back(*word++);
      }
    } else {
      ordered.push_back(inner == nullptr ? *word : inner->name);
      verb = inner;
      ++word;
    }
  }
  ordered.insert(ordered.end(), options.begin(), options.end());
  ordered.insert(ordered.end(), word, words.end());
  return ordered;
}

}  // namespace cairn::cli
