// Keys: TLS.
#include <algorithm>

#include "server/config/key_builder.h"

namespace warren::server {
namespace {

constexpr char kTls[] = "TLS";

bool IsOldVersion(std::string_view version) { return version == "tlsv1" || version == "tlsv1.1"; }

// The keys of one TLS server. They start with `prefix`, such as "ssl_options.".
using TlsPart = net::TlsSettings Config::*;

void AddProtocolKeys(Keys* keys, const std::string& section, const std::string& prefix,
                     TlsPart part) {
  const auto place = [part](auto field) { return Place{part, field}; };
  Key versions = CustomKey(
      {prefix + "versions.$n", section,
       "Enabled TLS versions, one per key. Versions before TLS 1.2 are not supported."},
      "tlsv1.2 or tlsv1.3", [part](const KeyNames&, std::string_view value, Config* config) {
        auto& versions_of_config = (config->*part).versions;
        if (IsOldVersion(value)) return true;
        if (value != "tlsv1.2" && value != "tlsv1.3") return false;
        versions_of_config.push_back(value == "tlsv1.2" ? net::TlsVersion::k1_2
                                                        : net::TlsVersion::k1_3);
        return true;
      });
  versions.begin = [part](Config* config) { (config->*part).versions.clear(); };
  versions.warn = [](std::string_view value) -> std::string {
    return IsOldVersion(value) ? "has no effect here: TLS 1.2 is the oldest version" : "";
  };
  versions.default_text = "tlsv1.2 and tlsv1.3";
  keys->push_back(std::move(versions));
  Key ciphers = CustomKey({prefix + "ciphers.$n", section,
                           "Enabled cipher suites in order of preference, one per key."},
                          "an OpenSSL cipher suite name",
                          [part](const KeyNames&, std::string_view value, Config* config) {
                            const bool is_name =
                                !value.empty() && value.size() <= 128 &&
                                std::all_of(value.begin(), value.end(), [](char c) {
                                  return (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                                         (c >= 'a' && c <= 'z') || c == '-' || c == '_';
                                });
                            if (is_name) (config->*part).ciphers.emplace_back(value);
                            return is_name;
                          });
  ciphers.default_text = "OpenSSL's default";
  keys->push_back(std::move(ciphers));
  keys->push_back(FlagKey({prefix + "honor_cipher_order", section,
                           "Use the server's order of cipher suites, not the client's."},
                          place(&net::TlsSettings::honor_cipher_order)));
}

void AddRevocationKeys(Keys* keys, const std::string& section, const std::string& prefix,
                       TlsPart part) {
  using Check = net::RevocationCheck;
  using Source = net::RevocationSource;
  const Place check{part, &net::TlsSettings::revocation_check};
  keys->push_back(ChoiceKey<decltype(check), Check>(
      {prefix + "crl_check", section,
       "Refuse clients whose certificate is revoked. true: check the whole chain, and refuse a "
       "certificate without a current revocation list. peer: the same for only the client's own "
       "certificate. best_effort: like true, but accept a certificate without a list."},
      check,
      {{"false", Check::kNone},
       {"true", Check::kChain},
       {"peer", Check::kPeer},
       {"best_effort", Check::kBestEffort}}));
  const auto add = [&](const char* name, const char* help, const char* expects, auto set) {
    keys->push_back(
        CustomKey({prefix + "crl_sources.$n" + name, section, help}, expects,
                  [part, set](const KeyNames& names, std::string_view value, Config* config) {
                    return set((config->*part).revocation_sources[names[0]], value);
                  }));
  };
  add("", "A source of revocation lists. http: the addresses that the certificates name.",
      "http or dir", [](Source& source, std::string_view value) {
        source.kind = value == "dir" ? Source::Kind::kDirectory : Source::Kind::kHttp;
        return value == "dir" || value == "http";
      });
  keys->back().default_text = "http";
  add(".path", "For dir: a directory of lists (PEM or DER). Reloaded when a file changes.",
      "a directory",
      [](Source& source, std::string_view value) { return !(source.directory = value).empty(); });
  add(".timeout", "For http: how long a handshake waits for a download.", "a duration",
      [](Source& source, std::string_view value) {
        const auto wait = ParseDuration(value, absl::Milliseconds(1));
        if (wait) source.wait = *wait;
        return wait.has_value();
      });
  keys->back().default_text = DurationText(Source().wait);
}

// Adds the keys for logging in with a client certificate.
void AddLoginKeys(Keys* keys) {
  const auto place = [](auto field) { return Place{&Config::tls, field}; };
  keys->push_back(ChoiceKey<decltype(place(&net::TlsSettings::login_from)), net::CertificateName>(
      {"ssl_cert_login_from", kTls,
       "Field of the client certificate that holds the user name, for the mechanism EXTERNAL."},
      place(&net::TlsSettings::login_from),
      {{"distinguished_name", net::CertificateName::kDistinguishedName},
       {"common_name", net::CertificateName::kCommonName},
       {"subject_alternative_name", net::CertificateName::kAlternativeName},
       {"subject_alt_name", net::CertificateName::kAlternativeName}}));
  keys->push_back(ChoiceKey<decltype(place(&net::TlsSettings::login_alternative_name)),
                            net::AlternativeNameType>(
      {"ssl_cert_login_san_type", kTls, "Type of the subject alternative name to use."},
      place(&net::TlsSettings::login_alternative_name),
      {{"dns", net::AlternativeNameType::kDns},
       {"ip", net::AlternativeNameType::kIp},
       {"email", net::AlternativeNameType::kEmail},
       {"uri", net::AlternativeNameType::kUri},
       {"other_name", net::AlternativeNameType::kOther}}));
  keys->push_back(
      NumberKey({"ssl_cert_login_san_index", kTls,
                 "Index of the subject alternative name among those of that type, from 0."},
                place(&net::TlsSettings::login_alternative_name_index), {.min = 0, .max = 255}));
}

}  // namespace

void AddTlsServerKeys(Keys* keys, const std::string& section, const std::string& prefix,
                      TlsPart part) {
  const auto place = [part](auto field) { return Place{part, field}; };
  keys->push_back(TextKey({prefix + "certfile", section,
                           "Server certificate with its chain (PEM). Reloaded when the file is "
                           "replaced, and on SIGHUP."},
                          place(&net::TlsSettings::certificate_file), "a file"));
  keys->push_back(TextKey({prefix + "keyfile", section, "Private key of the certificate (PEM)."},
                          place(&net::TlsSettings::key_file), "a file"));
  keys->push_back(SecretKey({prefix + "password", section, "Password of the private key."},
                            place(&net::TlsSettings::key_password)));
  keys->push_back(TextKey(
      {prefix + "cacertfile", section, "CA certificates to verify client certificates with (PEM)."},
      place(&net::TlsSettings::ca_file), "a file"));
  keys->push_back(ChoiceKey<decltype(place(&net::TlsSettings::verify_peer)), bool>(
      {prefix + "verify", section,
       "verify_peer: request a certificate from each client and refuse clients whose certificate "
       "is not valid."},
      place(&net::TlsSettings::verify_peer), {{"verify_none", false}, {"verify_peer", true}}));
  keys->push_back(FlagKey({prefix + "fail_if_no_peer_cert", section,
                           "With verify_peer, also refuse clients without a certificate."},
                          place(&net::TlsSettings::fail_if_no_peer_certificate)));
  keys->push_back(NumberKey({prefix + "depth", section,
                             "Maximum number of intermediate certificates in a client's chain."},
                            place(&net::TlsSettings::depth), {.min = 0, .max = 255}));
  AddRevocationKeys(keys, section, prefix, part);
  AddProtocolKeys(keys, section, prefix, part);
}

void AddTlsClientKeys(Keys* keys, const std::string& section, const std::string& prefix,
                      const ClientTlsPlace& place) {
  const auto add = [&](const char* name, const char* help, const char* expects, auto set) {
    keys->push_back(
        CustomKey({prefix + name, section, help}, expects,
                  [place, set](const KeyNames& names, std::string_view value, Config* config) {
                    return set(place(names, config), value);
                  }));
  };
  const auto file = [](std::string net::ClientTls::*field) {
    return [field](net::ClientTls& tls, std::string_view value) {
      return !(tls.*field = value).empty();
    };
  };
  add("verify", "verify_peer: verify the server's certificate and its host name.",
      "verify_peer or verify_none", [](net::ClientTls& tls, std::string_view value) {
        tls.verify_peer = value != "verify_none";
        return value == "verify_peer" || value == "verify_none";
      });
  keys->back().default_text = "verify_peer";
  add("cacertfile", "CA certificates to verify the server with (PEM).", "a file",
      file(&net::ClientTls::ca_file));
  keys->back().default_text = "those of the system";
  add("certfile", "The node's client certificate (PEM).", "a file",
      file(&net::ClientTls::certificate_file));
  add("keyfile", "Its private key (PEM).", "a file", file(&net::ClientTls::key_file));
  add("password", "Password of the private key.", "a text",
      [](net::ClientTls& tls, std::string_view value) {
        tls.key_password = base::Secret(std::string(value));
        return true;
      });
  keys->back().is_secret = true;
  add("versions.$n", "Enabled TLS versions, one per key. TLS 1.3 is always enabled.",
      "tlsv1.2 or tlsv1.3", [](net::ClientTls& tls, std::string_view value) {
        if (!std::exchange(tls.has_versions, true)) tls.allows_tls_1_2 = false;
        tls.allows_tls_1_2 |= value != "tlsv1.3";
        return value == "tlsv1.2" || value == "tlsv1.3" || IsOldVersion(value);
      });
  keys->back().default_text = "tlsv1.2 and tlsv1.3";
}

void AddTlsKeys(Keys* keys) {
  AddTlsServerKeys(keys, kTls, "ssl_options.", &Config::tls);
  AddLoginKeys(keys);
}

void AddManagementTlsKeys(Keys* keys) {
  AddTlsServerKeys(keys, "Management HTTP API", "management.ssl.", &Config::management_tls);
}

void AddHttpTlsKeys(Keys* keys) {
  AddTlsServerKeys(keys, "Health and metrics", "prometheus.ssl.", &Config::http_tls);
}

}  // namespace warren::server
