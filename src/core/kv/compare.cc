#include "core/kv/compare.h"

namespace cairn::kv {
namespace {

template <typename T>
bool SatisfiesRelation(api::Compare::Relation relation, const T& actual, const T& operand) {
  switch (relation) {
    case api::Compare::Relation::kEqual:
      return actual == operand;
    case api::Compare::Relation::kNotEqual:
      return actual != operand;
    case api::Compare::Relation::kLess:
      return actual < operand;
    case api::Compare::Relation::kGreater:
      return actual > operand;
  }
  return false;
}

}  // namespace

bool CompareHolds(const api::Compare& compare, const api::Entry& entry) {
  using Field = api::Compare::Field;
  if (compare.field == Field::kValue) {
    return SatisfiesRelation(compare.relation, entry.value, compare.value);
  }
  const std::uint64_t actual = compare.field == Field::kVersion    ? entry.version
                               : compare.field == Field::kCreated  ? entry.created
                               : compare.field == Field::kRevision ? entry.revision
                                                                   : entry.lease;
  return SatisfiesRelation(compare.relation, actual, compare.number);
}

bool CompareHoldsWithoutKey(const api::Compare& compare) {
  return compare.field != api::Compare::Field::kValue && CompareHolds(compare, api::Entry{});
}

}  // namespace cairn::kv
