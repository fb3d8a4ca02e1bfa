#pragma once
// SHA-256 (FIPS 180-4) by OpenSSL: only the .cc of this file knows OpenSSL.

#include <initializer_list>
#include <string_view>

#include "common/types.h"

namespace cairn::chain {

[[nodiscard]] Hash Sha256(std::string_view bytes);
/// The digest of the concatenated parts.
[[nodiscard]] Hash Sha256(std::initializer_list<std::string_view> parts);

}  // namespace cairn::chain
