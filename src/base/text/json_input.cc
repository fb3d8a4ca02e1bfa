#include "base/text/json_input.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/text/input_error.h"

namespace cairn::text {
namespace {

/// Builds a value from the parser's events. nlohmann's own builder takes quadratic time for a large
/// object, and with a callback also for a long list of objects.
struct JsonBuilder final : nlohmann::json_sax<Json> {
  JsonBuilder(Json* root, std::size_t limit) : next(root), max_values(limit) {}

  bool null() override { return Add(nullptr); }
  bool boolean(bool value) override { return Add(value); }
  bool number_integer(number_integer_t value) override { return Add(value); }
  bool number_unsigned(number_unsigned_t value) override { return Add(value); }
  bool number_float(number_float_t value, const string_t& /*text*/) override { return Add(value); }
  bool string(string_t& value) override { return Add(std::move(value)); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool start_object(std::size_t /*size*/) override { return Add(Json::object()); }
  bool start_array(std::size_t /*size*/) override { return Add(Json::array()); }
  bool key(string_t& name) override {
    next = &stack.back()->get_ref<Json::object_t&>().emplace_back(std::move(name), nullptr).second;
    return true;
  }
  bool end_object() override {
    std::vector<std::string_view> names;
    names.reserve(stack.back()->size());
    for (const auto& field : stack.back()->get_ref<Json::object_t&>()) {
      names.emplace_back(field.first);
    }
    std::ranges::sort(names);
    const auto duplicate = std::ranges::adjacent_find(names);
    return duplicate == names.end() ? end_array()
                                    : Fail("the field " + QuoteUnlessSecret(*duplicate) +
                                           " appears twice in one object");
  }
  bool end_array() override {
    stack.pop_back();
    return true;
  }
  bool parse_error(std::size_t position, const std::string& /*token*/,
                   const Json::exception& error) override {
    // Strip the position before the library's description and the copy of the input after it.
    std::string_view what = error.what();
    what = what.substr(0, std::min(what.find("; last read"), what.find(" parsing '")));
    error_offset = position - 1;
    const std::size_t dash = what.find(" - ");
    return Fail(std::string(what.substr(dash == what.npos ? what.find("] ") + 2 : dash + 3)));
  }

  bool Add(Json value) {
    if (!stack.empty() && stack.back()->is_array()) {
      next = &stack.back()->emplace_back();
    }
    *next = std::move(value);
    if (next->is_structured()) {
      stack.push_back(next);
    }
    if (stack.size() > kMaxJsonDepth) {
      return Fail("it is more than " + std::to_string(kMaxJsonDepth) + " levels deep");
    }
    return ++values <= max_values ||
           Fail("it has more than " + std::to_string(max_values) + " values");
  }
  bool Fail(std::string reason) {
    error_message = std::move(reason);
    return false;
  }

  Json* next;  // Receives the next value, except in a list.
  std::vector<Json*> stack;
  std::size_t max_values;
  std::size_t values = 0;
  std::size_t error_offset = 0;
  std::string error_message;
};

}  // namespace

Result<Json> ParseJson(std::string_view text, std::size_t* error_offset, std::size_t max_values) {
  Json root;
  JsonBuilder builder(&root, max_values);
  if (Json::sax_parse(text, &builder)) {
    return root;
  }
  // An error at the end of the text points just past its last character.
  *error_offset = std::min(builder.error_offset, text.find_last_not_of(" \t\n") + 1);
  return Status::Usage("invalid JSON: " + builder.error_message);
}

}  // namespace cairn::text
