#include "chain/sha256.h"

#include <openssl/evp.h>

#include <memory>

#include "common/check.h"

namespace cairn::chain {

Hash Sha256(std::initializer_list<std::string_view> parts) {
  // Finding the algorithm and making a context take longer than hashing a leaf, so both are kept.
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  thread_local const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(
      EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  CAIRN_CHECK(algorithm != nullptr, "OpenSSL's configuration offers SHA-256");
  CAIRN_CHECK(context != nullptr && EVP_DigestInit_ex2(context.get(), algorithm, nullptr) == 1,
              "SHA-256 begins");
  for (const std::string_view part : parts) {
    CAIRN_CHECK(EVP_DigestUpdate(context.get(), part.data(), part.size()) == 1,
                "SHA-256 takes bytes");
  }
  Hash hash;
  static_assert(sizeof hash.bytes == 32);
  CAIRN_CHECK(EVP_DigestFinal_ex(context.get(), hash.bytes.data(), nullptr) == 1, "SHA-256 ends");
  return hash;
}

Hash Sha256(std::string_view bytes) { return Sha256({bytes}); }

}  // namespace cairn::chain
