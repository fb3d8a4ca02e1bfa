#include "api/ops/overlay.h"

#include <algorithm>

namespace cairn::ops {
namespace {

bool IsBetween(std::string_view key, const std::string& from, const std::string& to) {
  return key >= from && (to.empty() || key < to);
}

}  // namespace

void Overlay::Add(const api::TxnDelete& del) {
  const auto& span = deleted_ranges_.emplace_back(del.keys.from, EndOf(del.keys));
  std::erase_if(puts_,
                [&](const auto& put) { return IsBetween(put.first, span.first, span.second); });
}

void Overlay::Apply(const std::string& from, const std::string& to, bool keys_only,
                    std::vector<api::Entry>* entries) const {
  std::erase_if(*entries, [this](const api::Entry& entry) {
    return std::ranges::any_of(deleted_ranges_, [&](const auto& span) {
      return IsBetween(entry.key, span.first, span.second);
    });
  });
  for (const auto& [key, put] : puts_) {
    if (!IsBetween(key, from, to)) {
      continue;
    }
    auto entry = std::ranges::lower_bound(*entries, put->key, {}, &api::Entry::key);
    const bool exists = entry != entries->end() && entry->key == key;
    if (!exists) {
      entry = entries->insert(entry, {.key = put->key, .created = revision_});
    }
    if (!keys_only && !(put->keep_value && exists)) {
      entry->value = put->value;
    }
    entry->lease = put->keep_lease && exists ? entry->lease : put->lease;
    entry->slot = slot_;
    entry->revision = revision_;
    ++entry->version;
  }
}

}  // namespace cairn::ops
