#pragma once
// Names the fields and relations of a transaction's comparisons, for user input and output.

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "api/transaction.h"

namespace cairn::json {

struct FieldName {
  api::Compare::Field field;
  const char* name;
  const char* etcd_name;  ///< etcdctl's spelling.
};
inline constexpr std::array<FieldName, 5> kCompareFields = {
    {{api::Compare::Field::kValue, "value", "val"},
     {api::Compare::Field::kVersion, "version", "ver"},
     {api::Compare::Field::kCreated, "created", "create"},
     {api::Compare::Field::kRevision, "revision", "mod"},
     {api::Compare::Field::kLease, "lease", "lease"}}};
inline constexpr std::array<std::pair<api::Compare::Relation, const char*>, 4> kCompareRelations = {
    {{api::Compare::Relation::kEqual, "="},
     {api::Compare::Relation::kNotEqual, "!="},
     {api::Compare::Relation::kLess, "<"},
     {api::Compare::Relation::kGreater, ">"}}};

inline const char* NameOf(api::Compare::Field field) {
  return std::ranges::find(kCompareFields, field, &FieldName::field)->name;
}

inline const char* NameOf(api::Compare::Relation relation) {
  return std::ranges::find(kCompareRelations, relation,
                           &std::pair<api::Compare::Relation, const char*>::first)
      ->second;
}

/// Sets the relation that `name` spells. Returns false if there is none.
inline bool SetRelation(std::string_view name, api::Compare* compare) {
  for (const auto& [relation, known] : kCompareRelations) {
    if (name == known) {
      compare->relation = relation;
      return true;
    }
  }
  return false;
}

}  // namespace cairn::json
