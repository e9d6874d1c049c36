#include "server/admin/link_control.h"

#include <boost/json/serialize.hpp>

namespace warren::server {

grpc::Status ChangeLinks(const AdminContext& admin, const grpc::ServerContext& call,
                         const AuditEntry& entry, const KeyChange& change) {
  return admin.Done(
      call, entry,
      admin.broker().ChangeParameterKey({.vhost = entry.vhost,
                                         .component = std::string(change.component),
                                         .name = entry.name,
                                         .key = std::string(change.key),
                                         .value_json = boost::json::serialize(change.value)},
                                        admin.calls().AuditorOf(call).get()));
}

boost::json::value RateLimitJson(uint32_t rate) {
  return rate > 0 ? boost::json::value(int64_t{rate}) : nullptr;
}

}  // namespace warren::server
