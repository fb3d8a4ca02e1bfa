#include "node/ports/http/parameters.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "base/common/return_if_error.h"
#include "base/text/nearest.h"
#include "base/text/text.h"

namespace cairn::ports {

Status CheckParameters(const net::http::Request& request, const std::vector<std::string>& known) {
  for (const auto& [name, value] : request.parameters) {
    if (name == "_" || (name.empty() && value.empty())) {
      continue;
    }
    if (std::ranges::find(known, name) == known.end()) {
      return Status::Usage(request.path + " has no parameter " + text::Quote(name) + "; " +
                           text::DidYouMean(name, known) + "it takes " + text::JoinWords(known) +
                           ", and an & within a value is written %26");
    }
    if (request.parameters.count(name) > 1) {
      return Status::Usage("the parameter " + name + " is there more than once; keep one");
    }
  }
  return Status::Ok();
}

Result<std::uint64_t> ParseNumberParameter(const net::http::Request& request, const char* name,
                                           std::uint64_t default_value) {
  const std::optional<std::string> text = request.Parameter(name);
  std::uint64_t number = default_value;
  if (text) {
    const char* const end = text->data() + text->size();
    const auto [at, error] = std::from_chars(text->data(), end, number);
    if (at != end || error != std::errc()) {
      return Status::Usage(std::string(name) + " is a whole number of 0 or more");
    }
  }
  return number;
}

Result<std::vector<api::Compare>> ParseConditions(const net::http::Request& request,
                                                  const std::string& key) {
  std::vector<api::Compare> compares;
  if (request.Parameter("revision")) {
    const Result<std::uint64_t> revision = ParseNumberParameter(request, "revision", 0);
    CAIRN_RETURN_IF_ERROR(revision.status());
    compares.push_back(api::RevisionIs(key, revision.value()));
  }
  for (const auto& [name, value] : request.headers) {
    // RFC 9110, 13.1: these apply only to a GET, or to a resource with a modification date.
    const bool is_ignored =
        name == "if-modified-since" || name == "if-unmodified-since" || name == "if-range";
    if (!name.starts_with("if-") || is_ignored) {
      continue;
    }
    if (value != "*" || (name != "if-none-match" && name != "if-match")) {
      return Status::Usage("the condition " + text::Quote(name + ": " + value) +
                           " can't be checked, so nothing was written; the conditions are "
                           "revision=N, If-None-Match: * and If-Match: *");
    }
    compares.push_back(api::RevisionIs(key, 0));
    if (name == "if-match") {
      compares.back().relation = api::Compare::Relation::kNotEqual;
    }
  }
  return compares;
}

}  // namespace cairn::ports
