// GzipStream: compresses a text in parts. The client can decompress each part when it arrives.
#pragma once

#include <zlib.h>

#include <string>

namespace warren::management {

// If a part repeats text of earlier parts, this text needs only a few bytes.
//
// Thread safety: one thread at a time.
class GzipStream {
 public:
  GzipStream();
  ~GzipStream();
  GzipStream(const GzipStream&) = delete;
  GzipStream& operator=(const GzipStream&) = delete;

  // Returns the compressed part.
  std::string Add(const std::string& part);

 private:
  z_stream stream_ = {};
};

}  // namespace warren::management
