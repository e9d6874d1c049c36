#include "net/certificate_name.h"

#include <arpa/inet.h>
#include <openssl/asn1.h>
#include <openssl/bio.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <array>
#include <memory>
#include <string_view>

namespace warren::net {
namespace {

constexpr size_t kNameBytesMax = 255;

std::string TextOf(const ASN1_STRING* string) {
  unsigned char* utf8 = nullptr;
  const int length = ASN1_STRING_to_UTF8(&utf8, string);
  if (length < 0) return "";
  std::string text(reinterpret_cast<const char*>(utf8), static_cast<size_t>(length));
  OPENSSL_free(utf8);
  return text;
}

// Returns the name in the format of RFC 4514: "CN=alice,O=Example".
std::string DistinguishedName(X509* certificate) {
  const std::unique_ptr<BIO, int (*)(BIO*)> out(BIO_new(BIO_s_mem()), &BIO_free);
  if (out == nullptr) return "";
  constexpr unsigned long kFlags = XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB;  // NOLINT: OpenSSL's.
  X509_NAME_print_ex(out.get(), X509_get_subject_name(certificate), 0, kFlags);
  char* text = nullptr;
  const long length = BIO_get_mem_data(out.get(), &text);  // NOLINT(google-runtime-int)
  return length > 0 ? std::string(text, static_cast<size_t>(length)) : std::string();
}

std::string CommonName(X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (index < 0) return "";
  return TextOf(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
}

int Asn1TypeOf(AlternativeNameType type) {
  switch (type) {
    case AlternativeNameType::kDns:
      return GEN_DNS;
    case AlternativeNameType::kIp:
      return GEN_IPADD;
    case AlternativeNameType::kEmail:
      return GEN_EMAIL;
    case AlternativeNameType::kUri:
      return GEN_URI;
    case AlternativeNameType::kOther:
      return GEN_OTHERNAME;
  }
  return GEN_DNS;
}

std::string AddressText(const ASN1_OCTET_STRING* bytes) {
  std::array<char, INET6_ADDRSTRLEN> text = {};
  const int length = ASN1_STRING_length(bytes);
  if (length != 4 && length != 16) return "";
  inet_ntop(length == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(bytes), text.data(),
            text.size());
  return text.data();
}

std::string TextOf(const GENERAL_NAME* name) {
  switch (name->type) {
    case GEN_DNS:
    case GEN_EMAIL:
    case GEN_URI:
      return TextOf(name->d.ia5);
    case GEN_IPADD:
      return AddressText(name->d.iPAddress);
    case GEN_OTHERNAME: {
      const ASN1_TYPE* const value = name->d.otherName->value;
      const bool is_text = value->type == V_ASN1_UTF8STRING || value->type == V_ASN1_IA5STRING ||
                           value->type == V_ASN1_PRINTABLESTRING;
      return is_text ? TextOf(value->value.asn1_string) : std::string();
    }
    default:
      return "";
  }
}

std::string AlternativeName(X509* certificate, const TlsSettings& settings) {
  auto* const names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  if (names == nullptr) return "";
  std::string found;
  uint32_t left = settings.login_alternative_name_index;
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names, i);
    if (name->type != Asn1TypeOf(settings.login_alternative_name)) continue;
    if (left-- > 0) continue;
    found = TextOf(name);
    break;
  }
  GENERAL_NAMES_free(names);
  return found;
}

}  // namespace

std::string NameOfCertificate(X509* certificate, const TlsSettings& settings) {
  std::string name;
  switch (settings.login_from) {
    case CertificateName::kDistinguishedName:
      name = DistinguishedName(certificate);
      break;
    case CertificateName::kCommonName:
      name = CommonName(certificate);
      break;
    case CertificateName::kAlternativeName:
      name = AlternativeName(certificate, settings);
      break;
  }
  const bool is_good = name.size() <= kNameBytesMax && !name.contains('\0');
  return is_good ? name : std::string();
}

}  // namespace warren::net
