#include "base/text/json_input.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/text/lines.h"
#include "base/text/mistake.h"

namespace cairn::text {
namespace {

/// What the parser does not mind. Fields are compared as they are written.
Status CheckShape(std::string_view text, std::size_t* wrong_at, std::size_t most_syntax) {
  std::vector<std::set<std::string_view>> open;
  std::size_t begin = 0;  // of the last string
  std::string_view last;
  std::size_t syntax = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    // Tabs count, because an error of the parser quotes each as eight bytes.
    if (c != ' ' && c != '"' && ++syntax > most_syntax) {
      *wrong_at = at;
      return Status::Usage("this JSON has more than " + std::to_string(most_syntax) +
                           " bytes outside its strings; write it with fewer elements");
    }
    if (c == '"') {
      for (begin = at++; at < text.size() && text[at] != '"'; ++at) {
        at += text[at] == '\\' ? 1 : 0;
      }
      last = text.substr(begin, at + 1 - begin);
    } else if (c == ':' && !open.empty() && !last.empty() && !open.back().insert(last).second) {
      *wrong_at = begin;
      return Status::Usage("this field appears twice in one object; remove one of them");
    } else if (c == '{' || c == '[') {
      open.emplace_back();
    } else if ((c == '}' || c == ']') && !open.empty()) {
      open.pop_back();
    }
    last = c == ':' || c == ',' ? std::string_view() : last;
    if (open.size() > kMaxJsonDepth) {
      *wrong_at = at;
      return Status::Usage("this JSON is more than " + std::to_string(kMaxJsonDepth) +
                           " levels deep; nest it less deeply");
    }
  }
  return Status::Ok();
}

/// The library's sentence, without its number, its place and its copy of the input.
std::string Reason(std::string_view what) {
  const std::size_t dash = what.find(" - ");
  what.remove_prefix(dash == std::string_view::npos ? 0 : dash + 3);
  return std::string(what.substr(0, what.find("; last read")));
}

}  // namespace

Result<Json> ParseJson(std::string_view text, std::size_t* wrong_at, std::size_t most_syntax) {
  if (Status status = CheckShape(text, wrong_at, most_syntax); !status.ok()) {
    return status;
  }
  std::string why;
  try {
    return Json::parse(text);
  } catch (const Json::parse_error& error) {
    // At the end of the text the place is behind its last character.
    *wrong_at = std::min(error.byte - 1, text.find_last_not_of(" \t\n") + 1);
    const std::string_view rest = text.substr(*wrong_at);
    const bool closes = rest.starts_with(']') || rest.starts_with('}');
    why = closes && Trim(text.substr(0, *wrong_at)).ends_with(',')
              ? "remove the comma before this bracket"
              : Lookalike(rest);
    why = why.empty() ? Reason(error.what()) : why;
  } catch (const Json::out_of_range&) {
    *wrong_at = 0;
    why = "a number in it is too large";
  }
  return Status::Usage("invalid JSON: " + why);
}

}  // namespace cairn::text
