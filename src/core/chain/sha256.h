#pragma once
// SHA-256 (FIPS 180-4) by OpenSSL: only the .cc of this file knows OpenSSL.

#include <initializer_list>
#include <memory>
#include <string_view>

#include "base/common/types.h"

struct evp_md_ctx_st;  // NOLINT(readability-identifier-naming): the name is OpenSSL's

namespace cairn::chain {

[[nodiscard]] Hash Sha256(std::string_view bytes);
/// The digest of the concatenated parts.
[[nodiscard]] Hash Sha256(std::initializer_list<std::string_view> parts);

/// The digest of bytes that arrive over time.
class Sha256Stream {
 public:
  Sha256Stream();
  void Add(std::string_view bytes);
  /// It may be called once, and no Add follows it.
  [[nodiscard]] Hash Finish();

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

}  // namespace cairn::chain
