#include "server/config/text_file.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

#include "server/config/conf_file.h"

namespace warren::server {

bool MayExist(const std::string& path) {
  return access(path.c_str(), F_OK) == 0 || errno == EACCES;
}

FileText ReadTextFile(const std::string& path) {
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::fopen(path.c_str(), "re"), &std::fclose);
  if (file == nullptr) return {.text = "", .fault = std::strerror(errno)};
  FileText read;
  std::array<char, 65'536> part = {};
  while (read.text.size() <= kConfBytesMax) {
    const size_t count = std::fread(part.data(), 1, part.size(), file.get());
    read.text.append(part.data(), count);
    if (count < part.size()) break;
  }
  if (std::ferror(file.get()) != 0) read.fault = std::strerror(errno);
  if (read.text.size() > kConfBytesMax) read.fault = "is larger than 1 MiB";
  return read;
}

}  // namespace warren::server
