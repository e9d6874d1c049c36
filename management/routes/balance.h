// Lost messages in responses.
#pragma once

#include <boost/json/array.hpp>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "management/route.h"
#include "proto/message_admin.pb.h"

namespace warren::management {

// Shows a loss to a user who may read its queue, or its exchange and key if it has reached none.
class LossFilter {
 public:
  // Borrows the pointers.
  LossFilter(const Context* context, const Request* request, std::string vhost)
      : context_(*context), request_(*request), vhost_(std::move(vhost)) {}
  bool operator()(const api::Loss& loss) const;

 private:
  const Context& context_;
  const Request& request_;
  const std::string vhost_;
  mutable std::optional<bool> may_enter_;
  // By kind, name and key.
  mutable std::map<std::tuple<broker::AccessRequest::Kind, std::string, std::string>, bool>
      answers_;
};

// Names users and connections only for a user who may list those of all others.
json::array LossesToJson(const Request& request,
                         const google::protobuf::RepeatedPtrField<api::Loss>& losses);

}  // namespace warren::management
