// TlsContext: certificate, key, trusted authorities and versions for TLS.
#pragma once

#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"

#include "net/settings.h"
#include "net/stream.h"

struct ssl_ctx_st;

namespace warren::net {

class RevocationLists;

// Immutable. Each connection keeps the context with which it began.
class TlsContext {
 public:
  // Reads the files. Errors name the file and contain OpenSSL's reason.
  static absl::StatusOr<std::shared_ptr<const TlsContext>> Load(const TlsSettings& settings);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  ssl_ctx_st* get() const { return context_; }
  const TlsSettings& settings() const { return settings_; }
  const RevocationLists* revocations() const { return revocations_.get(); }  // Null: no check.

 private:
  TlsContext(ssl_ctx_st* context, TlsSettings settings,
             std::unique_ptr<const RevocationLists> revocations);

  ssl_ctx_st* const context_;
  const TlsSettings settings_;
  const std::unique_ptr<const RevocationLists> revocations_;
};

// TlsSlot: the context for new connections.
//
// Thread safety: any thread.
class TlsSlot {
 public:
  explicit TlsSlot(std::shared_ptr<const TlsContext> context) : context_(std::move(context)) {}

  std::shared_ptr<const TlsContext> Current() const {
    const absl::MutexLock lock(&mutex_);
    return context_;
  }
  // Reads the files again; `settings` may name other files. After an error, the old context
  // remains.
  absl::Status Reload(const TlsSettings& settings);

 private:
  mutable absl::Mutex mutex_;
  std::shared_ptr<const TlsContext> context_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace warren::net
