#include "core/chain/sha256.h"

#include <openssl/evp.h>

#include <memory>

#include "base/common/check.h"

namespace cairn::chain {
namespace {

void BeginSha256(EVP_MD_CTX* context) {
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  CAIRN_CHECK(algorithm != nullptr, "OpenSSL's configuration offers SHA-256");
  CAIRN_CHECK(context != nullptr && EVP_DigestInit_ex2(context, algorithm, nullptr) == 1,
              "SHA-256 begins");
}

void FeedSha256(EVP_MD_CTX* context, std::string_view bytes) {
  CAIRN_CHECK(EVP_DigestUpdate(context, bytes.data(), bytes.size()) == 1, "SHA-256 takes bytes");
}

Hash EndSha256(EVP_MD_CTX* context) {
  Hash hash;
  static_assert(sizeof hash.bytes == 32);
  CAIRN_CHECK(EVP_DigestFinal_ex(context, hash.bytes.data(), nullptr) == 1, "SHA-256 ends");
  return hash;
}

}  // namespace

Sha256Stream::Sha256Stream() : context_(EVP_MD_CTX_new(), &EVP_MD_CTX_free) {
  BeginSha256(context_.get());
}

void Sha256Stream::Add(std::string_view bytes) { FeedSha256(context_.get(), bytes); }

Hash Sha256Stream::Finish() { return EndSha256(context_.get()); }

Hash Sha256(std::initializer_list<std::string_view> parts) {
  // Finding the algorithm and making a context take longer than hashing a leaf, so both are kept.
  thread_local const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(
      EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  BeginSha256(context.get());
  for (const std::string_view part : parts) {
    FeedSha256(context.get(), part);
  }
  return EndSha256(context.get());
}

Hash Sha256(std::string_view bytes) { return Sha256({bytes}); }

}  // namespace cairn::chain
