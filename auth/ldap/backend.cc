#include "auth/ldap/backend.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

#include "auth/ldap/evaluate.h"
#include "auth/ldap/own_name.h"
#include "auth/ldap/user.h"
#include "base/status_macros.h"

namespace warren::auth::ldap {
namespace {

constexpr size_t kCredentialBytesMax = 1024;  // Longer names and passwords are refused.

// UNAUTHENTICATED is a refusal; all other errors mean that the directory could not decide.
class LoginJob final : public Job {
 public:
  // An empty password is not checked.
  LoginJob(User user, std::shared_ptr<Pool> pool, broker::LoginFn done)
      : user_(std::move(user)), pool_(std::move(pool)), done_(std::move(done)) {}

  absl::Status Run(Connection* connection, const Rules& rules) override {
    const Settings& settings = rules.settings;
    trace_.clear();
    user_.tags.clear();
    user_.name = user_.login_name;
    user_.identity.clear();
    user_.dn = Filled(settings.user_dn_pattern, Escaping::kUserName);
    user_.bind_name = settings.user_bind_pattern.empty()
                          ? user_.dn
                          : Filled(settings.user_bind_pattern, Escaping::kUserName);
    WARREN_RETURN_IF_ERROR(user_.password.empty() ? Identify(connection, settings)
                                                  : Authenticate(connection, settings));
    keeps_password_ = IsTheUser(settings.other_bind);
    if (!keeps_password_) WARREN_RETURN_IF_ERROR(connection->BindSearcher(settings.other_bind));
    if (!keeps_password_ || user_.identity.empty()) {
      WARREN_RETURN_IF_ERROR(ReadEntry(connection, settings));
    }
    return FindTags(connection, rules);
  }

  void Finish(const absl::Status& status) override {
    if (!status.ok()) {
      std::string why(status.message());
      pool_->LogDecision(user_.name, "login: " + why);
      return done_({.why_not = std::move(why), .is_error = !absl::IsUnauthenticated(status)});
    }
    pool_->LogDecision(user_.name, absl::StrCat("login: accepted as \"", user_.dn, "\"", trace_));
    if (!keeps_password_) user_.password = {};
    done_({.principal = MakePrincipal(std::move(user_), pool_)});
  }

 private:
  std::string Filled(const std::string& pattern, Escaping escaping) const {
    return Fill(pattern, {.username = user_.login_name}, escaping);
  }

  // An entry without exactly one name is identified by its DN.
  void SetOwnName(const std::string& name, const std::string& dn) {
    if (!name.empty()) user_.name = name;
    user_.identity = name.empty() ? dn : name;
  }

  absl::Status ReadEntry(Connection* connection, const Settings& settings) {
    const absl::StatusOr<std::string> dn = FindEntry(connection, user_.dn);
    if (absl::IsUnavailable(dn.status())) return dn.status();
    user_.has_entry = dn.ok() && !keeps_password_;
    if (!user_.identity.empty()) return absl::OkStatus();
    if (dn.ok()) {
      SetOwnName(UserNameInDn(settings.user_dn_pattern, *dn), *dn);
    } else {  // Directories ignore at least case and extra spaces.
      user_.identity = absl::AsciiStrToLower(user_.name);
      absl::RemoveExtraAsciiWhitespace(&user_.identity);
    }
    return absl::OkStatus();
  }

  absl::Status LookUpDn(Connection* connection, const Settings& settings) {
    const Search search{.base = settings.dn_lookup_base,
                        .scope = Search::Scope::kSubtree,
                        .compared = settings.dn_lookup_attribute,
                        .values = {Filled(settings.user_dn_pattern, Escaping::kNone)},
                        .wanted = settings.dn_lookup_attribute};
    WARREN_ASSIGN_OR_RETURN(const std::vector<Entry> found, connection->Find(search),
                            "search below auth_ldap.dn_lookup_base");
    if (found.size() != 1) {
      return absl::UnauthenticatedError(absl::StrCat(found.size(), " entries have ",
                                                     search.compared, "=", search.values[0],
                                                     "; one is needed"));
    }
    const Entry& entry = found.front();
    user_.dn = entry.dn;
    SetOwnName(
        entry.values.size() == 1 ? UserNameIn(settings.user_dn_pattern, entry.values[0]) : "",
        entry.dn);
    return absl::OkStatus();
  }

  absl::Status Authenticate(Connection* connection, const Settings& settings) {
    const bool has_lookup = !settings.dn_lookup_attribute.empty();
    if (!has_lookup || IsTheUser(settings.dn_lookup_bind)) {
      WARREN_RETURN_IF_ERROR(connection->BindUser(user_.bind_name, user_.password));
      return has_lookup ? LookUpDn(connection, settings) : absl::OkStatus();
    }
    WARREN_RETURN_IF_ERROR(connection->BindSearcher(settings.dn_lookup_bind));
    absl::Status found = LookUpDn(connection, settings);
    if (absl::IsUnauthenticated(found)) {
      // Takes about as long as a wrong password, which hides whether the user exists.
      const absl::Status bound =
          connection->BindUser("cn=no such user," + settings.dn_lookup_base, base::Secret("none"));
      if (absl::IsUnavailable(bound)) return bound;
    }
    if (!found.ok()) return found;
    user_.bind_name = user_.dn;
    return connection->BindUser(user_.bind_name, user_.password);
  }

  // Without a password, only the user's entry shows that the user exists.
  absl::Status Identify(Connection* connection, const Settings& settings) {
    const bool has_lookup = !settings.dn_lookup_attribute.empty();
    const bool has_own_account = has_lookup && !IsTheUser(settings.dn_lookup_bind);
    WARREN_RETURN_IF_ERROR(
        connection->BindSearcher(has_own_account ? settings.dn_lookup_bind : settings.other_bind));
    return has_lookup ? LookUpDn(connection, settings) : FindEntry(connection, user_.dn).status();
  }

  absl::Status FindTags(Connection* connection, const Rules& rules) {
    for (const auto& [tag, query] : rules.tags) {
      std::string trace;
      const absl::StatusOr<bool> result =
          Evaluate(query, {.variables = {.username = user_.name, .user_dn = user_.dn},
                           .directory = connection,
                           .group_base = rules.settings.group_lookup_base,
                           .trace = &trace});
      if (absl::IsUnavailable(result.status())) return result.status();
      if (result.value_or(false)) user_.tags.push_back(tag);
      absl::StrAppend(&trace_, "; tag ", tag, ": ", trace);
    }
    return absl::OkStatus();
  }

  User user_;
  const std::shared_ptr<Pool> pool_;
  broker::LoginFn done_;
  bool keeps_password_ = false;
  std::string trace_;
};

// Returns null if the server must be asked.
const char* RefusalOf(const broker::Credentials& credentials, bool checks_password) {
  const std::string& password = credentials.secret.Reveal();
  if (credentials.kind == broker::Credentials::Kind::kToken && !credentials.is_authenticated) {
    return "LDAP accepts no tokens";
  }
  if (credentials.user.empty()) return "the user's name is empty";
  if (credentials.user.size() > kCredentialBytesMax) return "the user's name is too long";
  if (!checks_password) return nullptr;
  if (credentials.kind != broker::Credentials::Kind::kPassword) {
    return "a login without a password needs auth_ldap.other_bind = anon, or an account there";
  }
  if (password.empty()) return "the password is empty";
  // A server may end the password there, and find it empty.
  if (password.contains('\0')) return "the password contains a zero byte";
  return password.size() > kCredentialBytesMax ? "the password is too long" : nullptr;
}

}  // namespace

absl::StatusOr<std::shared_ptr<Backend>> Backend::Create(Settings settings, base::Logger log) {
  WARREN_ASSIGN_OR_RETURN(RulesPointer rules, MakeRules(std::move(settings)));
  return std::make_shared<Backend>(std::make_shared<Pool>(std::move(rules), std::move(log)));
}

Backend::Backend(std::shared_ptr<Pool> pool) : pool_(std::move(pool)) {}
Backend::~Backend() { pool_->Stop(); }
void Backend::Stop() { pool_->Stop(); }
std::string_view Backend::name() const { return kBackendName; }

absl::Status Backend::Reload(Settings settings) {
  WARREN_ASSIGN_OR_RETURN(RulesPointer rules, MakeRules(std::move(settings)));
  pool_->SetRules(std::move(rules));
  return absl::OkStatus();
}

void Backend::LogIn(const broker::Credentials& credentials, const broker::Peer&,
                    broker::LoginFn done) {
  const bool checks_password =
      (credentials.kind == broker::Credentials::Kind::kPassword && !credentials.is_authenticated) ||
      IsTheUser(pool_->rules()->settings.other_bind);
  if (const char* const why = RefusalOf(credentials, checks_password)) {
    return done({.why_not = why});
  }
  User user{.name = credentials.user,
            .login_name = credentials.user,
            .password = checks_password ? credentials.secret : base::Secret()};
  pool_->Submit(std::make_unique<LoginJob>(std::move(user), pool_, std::move(done)));
}

}  // namespace warren::auth::ldap
