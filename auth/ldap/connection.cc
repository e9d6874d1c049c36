#include "auth/ldap/connection.h"

#include <ldap.h>
#include <openldap.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>

#include "absl/strings/str_cat.h"

#include "base/status_macros.h"

namespace warren::auth::ldap {
namespace {

Stream* StreamOf(Sockbuf_IO_Desc* layer) { return static_cast<Stream*>(layer->sbiod_pvt); }

// libldap retries if errno is EAGAIN, even after a successful read of invalid data.
ber_slen_t WithErrno(int count) {
  errno = count < 0 ? EIO : 0;
  return count;
}

// Data is always "ready", so libldap never waits by itself, but in Stream::Read().
Sockbuf_IO stream_layer = {
    .sbi_setup =
        [](Sockbuf_IO_Desc* layer, void* stream) {
          layer->sbiod_pvt = stream;
          return 0;
        },
    .sbi_remove = nullptr,
    .sbi_ctrl = [](Sockbuf_IO_Desc*, int option,
                   void*) { return option == LBER_SB_OPT_DATA_READY ? 1 : 0; },
    .sbi_read = [](Sockbuf_IO_Desc* layer, void* into,
                   ber_len_t size) { return WithErrno(StreamOf(layer)->Read(into, size)); },
    .sbi_write = [](Sockbuf_IO_Desc* layer, void* from,
                    ber_len_t size) { return WithErrno(StreamOf(layer)->Write(from, size)); },
    .sbi_close = nullptr,
};

berval BytesOf(const std::string& text) { return {text.size(), const_cast<char*>(text.data())}; }

std::string FilterOf(const Search& search) {
  if (search.compared.empty()) return "(objectClass=*)";
  std::string filter;
  for (const std::string& value : search.values) {
    berval raw = BytesOf(value);
    berval escaped = {};
    ldap_bv2escaped_filter_value(&raw, &escaped);
    absl::StrAppend(&filter, "(", search.compared, "=",
                    absl::string_view(escaped.bv_val, escaped.bv_len), ")");
    ber_memfree(escaped.bv_val);
  }
  return search.values.size() == 1 ? filter : absl::StrCat("(|", filter, ")");
}

Entry EntryOf(LDAP* handle, LDAPMessage* message, const std::string& wanted) {
  Entry entry;
  char* const dn = ldap_get_dn(handle, message);
  if (dn != nullptr) entry.dn = dn;
  ldap_memfree(dn);
  if (wanted.empty()) return entry;
  berval** const values = ldap_get_values_len(handle, message, wanted.c_str());
  for (berval** value = values; value != nullptr && *value != nullptr; ++value) {
    entry.values.emplace_back((*value)->bv_val, (*value)->bv_len);
  }
  ldap_value_free_len(values);
  return entry;
}

std::string ResultText(int code) { return absl::StrCat(ldap_err2string(code), " (", code, ")"); }

}  // namespace

Connection::~Connection() {
  stream_.Begin(base::SystemClock().Now() + absl::Milliseconds(100));
  if (handle_ != nullptr) ldap_unbind_ext(handle_, nullptr, nullptr);
}

void Connection::SetLimits(base::MonotonicTime deadline, absl::Duration each) {
  deadline_ = deadline;
  each_ = each;
}

void Connection::BeginOperation() {
  stream_.Begin(std::min(deadline_, base::SystemClock().Now() + each_));
}

absl::Status Connection::Attach() {
  // The first call initialises the library, which two threads must not do at once.
  [[maybe_unused]] static const int initialised =
      ldap_set_option(nullptr, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
  const int code = ldap_init_fd(stream_.descriptor(), LDAP_PROTO_EXT, nullptr, &handle_);
  if (code != LDAP_SUCCESS) return stream_.Fail(ResultText(code));
  const int version = LDAP_VERSION3;
  const int never = LDAP_DEREF_NEVER;
  ldap_set_option(handle_, LDAP_OPT_PROTOCOL_VERSION, &version);
  ldap_set_option(handle_, LDAP_OPT_DEREF, &never);
  // A referral would open a connection to any host, without Stream.
  ldap_set_option(handle_, LDAP_OPT_REFERRALS, LDAP_OPT_OFF);
  Sockbuf* buffer = nullptr;
  ldap_get_option(handle_, LDAP_OPT_SOCKBUF, &buffer);
  ber_len_t bytes_max = kAnswerBytesMax;
  ber_sockbuf_ctrl(buffer, LBER_SB_OPT_SET_MAX_INCOMING, &bytes_max);
  if (ber_sockbuf_add_io(buffer, &stream_layer, LBER_SBIOD_LEVEL_PROVIDER, &stream_) != 0) {
    return stream_.Fail(ResultText(LDAP_NO_MEMORY));
  }
  return absl::OkStatus();
}

absl::Status Connection::Open(const std::string& host, const Settings& settings, SSL_CTX* tls) {
  BeginOperation();
  WARREN_RETURN_IF_ERROR(stream_.Connect(host, settings.port));
  WARREN_RETURN_IF_ERROR(Attach());
  if (settings.uses_starttls) {
    BeginOperation();
    const int sent = ldap_extended_operation(handle_, LDAP_EXOP_START_TLS, nullptr, nullptr,
                                             nullptr, &request_id_);
    WARREN_ASSIGN_OR_RETURN(const int code, Await(sent, LDAP_RES_EXTENDED, [](LDAPMessage*) {}));
    if (code != LDAP_SUCCESS) return stream_.Fail("StartTLS was refused: " + ResultText(code));
  }
  BeginOperation();
  return tls == nullptr ? absl::OkStatus() : stream_.StartTls(tls, host);
}

// Waits for any message: while libldap waits for a certain one, a notification with an empty name
// fails an assertion in it.
absl::StatusOr<int> Connection::Await(int sent, int type,
                                      absl::FunctionRef<void(LDAPMessage*)> on_entry) {
  if (sent != LDAP_SUCCESS) return stream_.Fail(ResultText(sent));
  while (stream_.Check()) {
    timeval at_once = {};
    LDAPMessage* message = nullptr;
    const int received = ldap_result(handle_, LDAP_RES_ANY, LDAP_MSG_ONE, &at_once, &message);
    const std::unique_ptr<LDAPMessage, int (*)(LDAPMessage*)> owner(message, ldap_msgfree);
    if (received == 0 && message == nullptr) continue;
    if (message == nullptr || ldap_msgid(message) != request_id_) break;
    if (received == LDAP_RES_SEARCH_ENTRY) on_entry(message);
    if (received == LDAP_RES_SEARCH_ENTRY || received == LDAP_RES_SEARCH_REFERENCE) continue;
    int code = LDAP_OTHER;
    if (received != type || ldap_parse_result(handle_, message, &code, nullptr, nullptr, nullptr,
                                              nullptr, 0) != LDAP_SUCCESS) {
      break;
    }
    if (code == LDAP_BUSY || code == LDAP_UNAVAILABLE) return stream_.Fail(ResultText(code));
    return code;
  }
  return stream_.Fail("its answer is invalid or unexpected; check the port and auth_ldap.use_ssl");
}

absl::Status Connection::Bind(const std::string& name, const base::Secret& password) {
  bound_as_ = nullptr;
  BeginOperation();
  berval secret = BytesOf(password.Reveal());
  const int sent = ldap_sasl_bind(handle_, name.c_str(), LDAP_SASL_SIMPLE, &secret, nullptr,
                                  nullptr, &request_id_);
  WARREN_ASSIGN_OR_RETURN(const int code, Await(sent, LDAP_RES_BIND, [](LDAPMessage*) {}));
  if (code == LDAP_SUCCESS) return absl::OkStatus();
  // Servers use the last three for locked accounts, and for entries without a password.
  const bool is_refusal = code == LDAP_INVALID_CREDENTIALS || code == LDAP_INVALID_DN_SYNTAX ||
                          code == LDAP_NO_SUCH_OBJECT || code == LDAP_INAPPROPRIATE_AUTH ||
                          code == LDAP_CONSTRAINT_VIOLATION || code == LDAP_UNWILLING_TO_PERFORM;
  return {is_refusal ? absl::StatusCode::kUnauthenticated : absl::StatusCode::kUnknown,
          absl::StrCat("bind as \"", name, "\": ", ResultText(code))};
}

absl::Status Connection::BindUser(const std::string& name, const base::Secret& password) {
  // RFC 4513, 5.1: a server may accept such a bind as an anonymous one.
  if (name.empty() || password.empty()) {
    return absl::UnauthenticatedError("the user's password is needed, and is not known");
  }
  return Bind(name, password);
}

absl::Status Connection::BindSearcher(const Searcher& searcher) {
  if (bound_as_ != nullptr && bound_as_->dn == searcher.dn &&
      bound_as_->password == searcher.password) {
    return absl::OkStatus();
  }
  absl::Status status = Bind(searcher.dn, searcher.password);
  if (status.ok()) bound_as_ = &searcher;
  if (!absl::IsUnauthenticated(status)) return status;
  return absl::PermissionDeniedError(
      absl::StrCat(status.message(), "; check auth_ldap.dn_lookup_bind and auth_ldap.other_bind"));
}

absl::StatusOr<std::vector<Entry>> Connection::Find(const Search& search) {
  constexpr std::array kScopes = {LDAP_SCOPE_BASE, LDAP_SCOPE_ONELEVEL, LDAP_SCOPE_SUBTREE};
  std::string wanted = search.wanted.empty() ? LDAP_NO_ATTRS : search.wanted;
  std::array<char*, 2> attributes = {wanted.data(), nullptr};
  BeginOperation();
  const int sent = ldap_search_ext(
      handle_, search.base.c_str(), kScopes[static_cast<size_t>(search.scope)],
      FilterOf(search).c_str(), attributes.data(), 0, nullptr, nullptr, nullptr, 0, &request_id_);
  std::vector<Entry> entries;
  const auto add = [&](LDAPMessage* message) {
    entries.push_back(EntryOf(handle_, message, search.wanted));
  };
  WARREN_ASSIGN_OR_RETURN(const int code, Await(sent, LDAP_RES_SEARCH_RESULT, add));
  if (code == LDAP_SUCCESS) return entries;
  const bool is_missing = code == LDAP_NO_SUCH_OBJECT || code == LDAP_INVALID_DN_SYNTAX ||
                          code == LDAP_INSUFFICIENT_ACCESS;
  return absl::Status(is_missing ? absl::StatusCode::kNotFound : absl::StatusCode::kUnknown,
                      ResultText(code));
}

}  // namespace warren::auth::ldap
