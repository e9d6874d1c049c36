// The version fields of RabbitMQ's API.
#pragma once

#include <openssl/crypto.h>

#include <boost/json/object.hpp>

#include "base/rabbitmq_version.h"

namespace warren::management {

inline void PutVersions(boost::json::object* object) {
  (*object)["rabbitmq_version"] = base::kRabbitMqVersion;
  (*object)["erlang_version"] = "27.3";  // There is no Erlang; clients compare the version.
  (*object)["erlang_full_version"] = "none";
  (*object)["crypto_lib_version"] = OpenSSL_version(OPENSSL_VERSION);
}

}  // namespace warren::management
