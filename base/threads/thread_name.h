// Names threads for `top -H` and debuggers.
#pragma once

#include <pthread.h>

#include <string>

namespace warren::base {

// Names the calling thread. The kernel keeps the first 15 characters.
inline void NameThisThread(const std::string& name) {
  pthread_setname_np(pthread_self(), name.substr(0, 15).c_str());
}

}  // namespace warren::base
