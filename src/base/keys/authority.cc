#include "base/keys/authority.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include "base/common/check.h"
#include "base/text/text.h"

namespace cairn::keys {
namespace {

template <typename T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

/// Aborts on failure. For OpenSSL calls that fail only if memory or randomness runs out.
void CheckOpenSsl(bool succeeded) { CAIRN_CHECK(succeeded, "OpenSSL can build a certificate"); }

template <typename T>
Owned<T> Own(T* object, void (*destroy)(T*)) {
  CheckOpenSsl(object != nullptr);
  return {object, destroy};
}

Owned<BIO> NewMemoryBio(const std::string& pem) {
  return Own(::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), ::BIO_free_all);
}

/// Keeps OpenSSL from prompting at the terminal for the passphrase of an encrypted key.
int NoPassphrase(char* /*buffer*/, int /*size*/, int /*writes*/, void* /*user*/) { return -1; }

/// Returns null if the text holds no certificate.
Owned<X509> ParseCertificate(const std::string& pem) {
  return {::PEM_read_bio_X509(NewMemoryBio(pem).get(), nullptr, NoPassphrase, nullptr),
          ::X509_free};
}

template <typename Write>
std::string WritePem(const Write& write) {
  const Owned<BIO> sink = Own(::BIO_new(::BIO_s_mem()), ::BIO_free_all);
  CheckOpenSsl(write(sink.get()) == 1);
  std::string pem(::BIO_ctrl_pending(sink.get()), '\0');
  CheckOpenSsl(::BIO_read(sink.get(), pem.data(), static_cast<int>(pem.size())) > 0);
  return pem;
}

std::string KeyToPem(EVP_PKEY* key) {
  return WritePem([key](BIO* sink) {
    return ::PEM_write_bio_PrivateKey(sink, key, nullptr, nullptr, 0, nullptr, nullptr);
  });
}

Owned<EVP_PKEY> NewCurveKey() {
  return Own(::EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), ::EVP_PKEY_free);
}

std::string Asn1ToString(const ASN1_STRING* string) {
  return {reinterpret_cast<const char*>(::ASN1_STRING_get0_data(string)),
          static_cast<std::size_t>(::ASN1_STRING_length(string))};
}

/// Returns the 4 or 16 bytes of an IP address without its zone, or an empty string for a name.
std::string ParseIpAddress(const std::string& host) {
  const std::string address = host.substr(0, host.find('%'));
  const bool is_v6 = address.find(':') != std::string::npos;
  std::string bytes(is_v6 ? sizeof(in6_addr) : sizeof(in_addr), '\0');
  return ::inet_pton(is_v6 ? AF_INET6 : AF_INET, address.c_str(), bytes.data()) == 1 ? bytes : "";
}

std::string FormatIpAddress(std::string bytes) {
  const int family = bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6;
  bytes.resize(sizeof(in6_addr));
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(family, bytes.data(), text.data(), text.size());
  return text.data();
}

void AddHosts(X509* certificate, const std::vector<std::string>& hosts) {
  const Owned<GENERAL_NAMES> names = Own(::GENERAL_NAMES_new(), ::GENERAL_NAMES_free);
  for (const std::string& host : hosts) {
    const std::string address = ParseIpAddress(host);
    const std::string& bytes = address.empty() ? host : address;
    ASN1_STRING* const value = address.empty() ? ::ASN1_IA5STRING_new() : ::ASN1_OCTET_STRING_new();
    GENERAL_NAME* const name = ::GENERAL_NAME_new();
    CheckOpenSsl(value != nullptr && name != nullptr &&
                 ::ASN1_STRING_set(value, bytes.data(), static_cast<int>(bytes.size())) == 1);
    ::GENERAL_NAME_set0_value(name, address.empty() ? GEN_DNS : GEN_IPADD, value);
    CheckOpenSsl(sk_GENERAL_NAME_push(names.get(), name) > 0);
  }
  CheckOpenSsl(::X509_add1_ext_i2d(certificate, NID_subject_alt_name, names.get(), 0, 0) == 1);
}

std::int64_t ToUnixTime(const ASN1_TIME* time) {
  std::tm utc{};
  return ::ASN1_TIME_to_tm(time, &utc) == 1 ? ::timegm(&utc) : 0;
}

Validity ReadValidity(const X509* certificate) {
  return {ToUnixTime(::X509_get0_notBefore(certificate)),
          ToUnixTime(::X509_get0_notAfter(certificate))};
}

/// A null `issuer` makes a self-signed CA certificate.
std::string BuildCertificate(const Subject& subject, EVP_PKEY* key, X509* issuer,
                             EVP_PKEY* signing_key) {
  constexpr int kSerialBits = 127;
  const Owned<X509> owned = Own(::X509_new(), ::X509_free);
  X509* const certificate = owned.get();
  const Owned<BIGNUM> serial = Own(::BN_new(), ::BN_free);
  CheckOpenSsl(
      ::X509_set_version(certificate, X509_VERSION_3) == 1 &&
      ::BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
      ::BN_to_ASN1_INTEGER(serial.get(), ::X509_get_serialNumber(certificate)) != nullptr &&
      ::ASN1_TIME_set(::X509_getm_notBefore(certificate), subject.validity.not_before) != nullptr &&
      ::ASN1_TIME_set(::X509_getm_notAfter(certificate), subject.validity.not_after) != nullptr &&
      ::X509_set_pubkey(certificate, key) == 1);
  X509_NAME* const name = ::X509_get_subject_name(certificate);
  CheckOpenSsl(::X509_NAME_add_entry_by_NID(
                   name, NID_commonName, MBSTRING_UTF8,
                   reinterpret_cast<const unsigned char*>(subject.name.c_str()), -1, -1, 0) == 1 &&
               ::X509_set_issuer_name(
                   certificate, issuer == nullptr ? name : ::X509_get_subject_name(issuer)) == 1);
  X509V3_CTX context{};
  ::X509V3_set_ctx(&context, issuer == nullptr ? certificate : issuer, certificate, nullptr,
                   nullptr, 0);
  const auto add = [&](int kind, const char* value) {
    const Owned<X509_EXTENSION> extension =
        Own(::X509V3_EXT_conf_nid(nullptr, &context, kind, value), ::X509_EXTENSION_free);
    CheckOpenSsl(::X509_add_ext(certificate, extension.get(), -1) == 1);
  };
  add(NID_subject_key_identifier, "hash");
  if (issuer == nullptr) {
    add(NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    add(NID_key_usage, "critical,keyCertSign,cRLSign");
  } else {
    add(NID_authority_key_identifier, "keyid,issuer");
    add(NID_basic_constraints, "critical,CA:FALSE");
    add(NID_key_usage, "critical,digitalSignature");
    add(NID_ext_key_usage, subject.hosts.empty() ? "clientAuth" : "serverAuth");
  }
  if (!subject.hosts.empty()) {
    AddHosts(certificate, subject.hosts);
  }
  CheckOpenSsl(::X509_sign(certificate, signing_key, nullptr) >
               0);  // Uses the key type's default digest.
  return WritePem([certificate](BIO* sink) { return ::PEM_write_bio_X509(sink, certificate); });
}

}  // namespace

struct Authority::Signer {
  std::shared_ptr<X509> certificate;
  std::shared_ptr<EVP_PKEY> key;
};

std::string NormalizeCertificateHost(const std::string& host) {
  const std::string address = ParseIpAddress(host);
  return address.empty() ? text::Lower(host) : FormatIpAddress(address);
}

std::vector<std::string> CertificateHosts(const X509* certificate) {
  const Owned<GENERAL_NAMES> names(static_cast<GENERAL_NAMES*>(::X509_get_ext_d2i(
                                       certificate, NID_subject_alt_name, nullptr, nullptr)),
                                   ::GENERAL_NAMES_free);
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS) {
      hosts.push_back(text::Lower(Asn1ToString(name->d.dNSName)));
    } else if (name->type == GEN_IPADD) {
      hosts.push_back(FormatIpAddress(Asn1ToString(name->d.iPAddress)));
    }
  }
  return hosts;
}

Authority::Authority(std::shared_ptr<const Signer> signer) : signer_(std::move(signer)) {}

CertificateIdentity IdentityOf(const X509* certificate) {
  CertificateIdentity identity;
  unsigned char* key = nullptr;
  const int key_size = ::i2d_X509_PUBKEY(::X509_get_X509_PUBKEY(certificate), &key);
  CheckOpenSsl(key_size > 0 && ::EVP_Digest(key, key_size, identity.key_hash.bytes.data(), nullptr,
                                            ::EVP_sha256(), nullptr) == 1);
  OPENSSL_free(key);
  const X509_NAME* const subject = ::X509_get_subject_name(certificate);
  const int at = ::X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (at >= 0 && ::X509_NAME_get_index_by_NID(subject, NID_commonName, at) < 0) {
    unsigned char* name = nullptr;
    const int size = ::ASN1_STRING_to_UTF8(
        &name, ::X509_NAME_ENTRY_get_data(::X509_NAME_get_entry(subject, at)));
    identity.common_name.emplace(name, name + std::max(size, 0));
    OPENSSL_free(name);
  }
  return identity;
}

Result<std::vector<CertificateIdentity>> ReadIdentities(const std::string& pem) {
  const Owned<BIO> input = NewMemoryBio(pem);
  std::vector<CertificateIdentity> identities;
  Owned<X509> previous(nullptr, ::X509_free);
  while (X509* const next = ::PEM_read_bio_X509(input.get(), nullptr, NoPassphrase, nullptr)) {
    if (previous == nullptr || ::X509_check_issued(next, previous.get()) != X509_V_OK) {
      identities.push_back(IdentityOf(next));
    }
    previous.reset(next);
  }
  const bool is_whole = ERR_GET_REASON(::ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  ::ERR_clear_error();
  if (!is_whole || identities.empty()) {
    return Status::Usage(is_whole ? "it has no certificate in PEM format"
                                  : "a certificate in it is damaged or cut short");
  }
  return identities;
}

CertifiedKey Authority::Create(const std::string& name, Validity validity) {
  const Owned<EVP_PKEY> key = NewCurveKey();
  return {BuildCertificate({.name = name, .validity = validity}, key.get(), nullptr, key.get()),
          KeyToPem(key.get())};
}

Result<Authority> Authority::Open(const CertifiedKey& pem) {
  Owned<X509> certificate = ParseCertificate(pem.certificate);
  Owned<EVP_PKEY> key(
      ::PEM_read_bio_PrivateKey(NewMemoryBio(pem.key).get(), nullptr, NoPassphrase, nullptr),
      ::EVP_PKEY_free);
  const char* reason = nullptr;
  if (certificate == nullptr) {
    reason = "the certificate can't be read";
  } else if (key == nullptr) {
    reason = "the key can't be read, or has a passphrase";
  } else if (::X509_check_ca(certificate.get()) == 0) {
    reason = "the certificate may not sign others";
  } else if (::X509_check_private_key(certificate.get(), key.get()) != 1) {
    reason = "the key is not that of the first certificate";
  }
  ::ERR_clear_error();
  if (reason != nullptr) {
    return Status::Usage(reason);
  }
  return Authority(std::make_shared<const Signer>(Signer{std::move(certificate), std::move(key)}));
}

Validity Authority::validity() const { return ReadValidity(signer_->certificate.get()); }

CertifiedKey Authority::Issue(const Subject& subject) const {
  const Owned<EVP_PKEY> key = NewCurveKey();
  return {BuildCertificate(subject, key.get(), signer_->certificate.get(), signer_->key.get()),
          KeyToPem(key.get())};
}

std::optional<Subject> Authority::Verify(const std::string& certificate) const {
  const Owned<X509> read = ParseCertificate(certificate);
  const bool is_signed = read != nullptr && ::X509_verify(read.get(), signer_->key.get()) == 1 &&
                         ::X509_get0_pubkey(read.get()) != nullptr;
  ::ERR_clear_error();
  if (!is_signed) {
    return std::nullopt;
  }
  const X509_NAME* const name = ::X509_get_subject_name(read.get());
  const int at = ::X509_NAME_get_index_by_NID(name, NID_commonName, -1);
  return Subject{
      .name =
          at < 0 ? "" : Asn1ToString(::X509_NAME_ENTRY_get_data(::X509_NAME_get_entry(name, at))),
      .hosts = CertificateHosts(read.get()),
      .validity = ReadValidity(read.get())};
}

std::string Authority::Renew(const std::string& certificate, const Subject& subject) const {
  const Owned<X509> old = ParseCertificate(certificate);
  CAIRN_CHECK(old != nullptr, "the certificate was read before");
  return BuildCertificate(subject, ::X509_get0_pubkey(old.get()), signer_->certificate.get(),
                          signer_->key.get());
}

}  // namespace cairn::keys
