// Reads the files of the configuration.
#pragma once

#include <string>

namespace warren::server {

struct FileText {
  std::string text;
  std::string fault;  // Why the file cannot be read. Empty if there is no fault.
};

// Refuses files of more than kConfBytesMax.
FileText ReadTextFile(const std::string& path);

// Also true if this user may not look into the folder: a file there must not be skipped silently.
bool MayExist(const std::string& path);

}  // namespace warren::server
