#include "core/kv/compare.h"

namespace cairn::kv {
namespace {

template <typename T>
bool Relates(api::Compare::Relation relation, const T& found, const T& operand) {
  switch (relation) {
    case api::Compare::Relation::kEqual:
      return found == operand;
    case api::Compare::Relation::kNotEqual:
      return found != operand;
    case api::Compare::Relation::kLess:
      return found < operand;
    case api::Compare::Relation::kGreater:
      return found > operand;
  }
  return false;
}

}  // namespace

bool Holds(const api::Compare& compare, const api::Entry& entry) {
  using Field = api::Compare::Field;
  if (compare.field == Field::kValue) {
    return Relates(compare.relation, entry.value, compare.value);
  }
  const std::uint64_t found = compare.field == Field::kVersion    ? entry.version
                              : compare.field == Field::kCreated  ? entry.created
                              : compare.field == Field::kRevision ? entry.revision
                                                                  : entry.lease;
  return Relates(compare.relation, found, compare.number);
}

bool HoldsWithoutKey(const api::Compare& compare) {
  return compare.field != api::Compare::Field::kValue && Holds(compare, api::Entry{});
}

}  // namespace cairn::kv
