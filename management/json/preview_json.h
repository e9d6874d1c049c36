// The response to a request with ?dry_run=true.
#pragma once

#include "net/http/http_handler.h"
#include "proto/preview.pb.h"

namespace warren::management {

net::HttpResponse AnswerPreview(const admin::v1::Preview& preview);

}  // namespace warren::management
