#include "management/http/gzip_stream.h"

#include "base/check.h"

namespace warren::management {

GzipStream::GzipStream() {
  constexpr int kGzipFormat = 16;  // Added to zlib's window size.
  WARREN_CHECK(deflateInit2(&stream_, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + kGzipFormat,
                            MAX_MEM_LEVEL, Z_DEFAULT_STRATEGY) == Z_OK);
}

GzipStream::~GzipStream() { deflateEnd(&stream_); }

std::string GzipStream::Add(const std::string& part) {
  // zlib does not change its input.
  stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(part.data()));
  stream_.avail_in = static_cast<uInt>(part.size());
  std::string compressed;
  size_t size = 0;
  do {
    compressed.resize(size + part.size() / 4 + 1024);
    stream_.next_out = reinterpret_cast<Bytef*>(compressed.data() + size);
    stream_.avail_out = static_cast<uInt>(compressed.size() - size);
    deflate(&stream_, Z_SYNC_FLUSH);
    size = compressed.size() - stream_.avail_out;
  } while (stream_.avail_out == 0);
  compressed.resize(size);
  return compressed;
}

}  // namespace warren::management
