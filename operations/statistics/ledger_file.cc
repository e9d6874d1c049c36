#include "operations/statistics/ledger_file.h"

#include <string>

#include "base/coding.h"
#include "base/crc32c.h"
#include "operations/statistics/balance.h"
#include "replication/log/disk/posix_file_system.h"
#include "replication/log/disk/replace_file.h"

namespace warren::operations {
namespace {

constexpr char kLedgerFileName[] = "losses";
constexpr size_t kLedgerFileBytesMax = size_t{64} << 20;

absl::StatusOr<reports::Accounts> ReadAccounts(const std::string& directory) {
  log::PosixFileSystem files;
  const absl::StatusOr<std::string> bytes =
      log::ReadSmallFile(&files, directory + "/" + kLedgerFileName, kLedgerFileBytesMax);
  if (!bytes.ok()) return bytes.status();
  base::Reader reader(*bytes);
  const std::optional<uint32_t> crc = reader.Fixed32();
  const std::string rest = bytes->substr(bytes->size() - reader.remaining());
  reports::Accounts accounts;
  if (crc != base::Crc32c(rest) || !accounts.ParseFromString(rest))
    return absl::DataLossError("the file is damaged");
  return accounts;
}

}  // namespace

LedgerFile::~LedgerFile() {
  if (!thread_) return;
  thread_.reset();
  Save();
}

void LedgerFile::Start() {
  const absl::MutexLock lock(&mutex_);
  state_ = State::kStarted;
  thread_.emplace("losses", kInterval, [this] {
    Load();
    Save();
    return kInterval;
  });
}

void LedgerFile::Load() {
  const absl::MutexLock lock(&mutex_);
  if (state_ != State::kStarted || !host_.HasStarted()) return;
  state_ = State::kLoaded;
  const absl::StatusOr<reports::Accounts> stored = ReadAccounts(host_.facts().data_directory);
  if (!stored.ok()) {
    if (!absl::IsNotFound(stored.status()))
      log_.Warning("losses.not_read", {{"why", stored.status()}});
    return;
  }
  broker::LossLedger::Accounts accounts;
  for (const reports::Account& each : stored->accounts()) accounts[each.vhost()] = FromReport(each);
  ledger_.Add(accounts);
}

void LedgerFile::Save() {
  {
    const absl::MutexLock lock(&mutex_);
    if (state_ != State::kLoaded) return;
  }
  const uint64_t version = ledger_.version();
  if (version == saved_version_) return;
  reports::Accounts all;
  for (const auto& [vhost, account] : ledger_.accounts()) {
    if (account.counts.Sum() + account.events.size() > 0)
      *all.add_accounts() = ToReport(vhost, account);
  }
  const std::string encoded = all.SerializeAsString();
  std::string bytes;
  base::PutFixed32(&bytes, base::Crc32c(encoded));
  log::PosixFileSystem files;
  const absl::Status saved =
      log::ReplaceFile(&files, host_.facts().data_directory, kLedgerFileName, bytes + encoded);
  if (saved.ok()) {
    saved_version_ = version;
  } else {
    log_.Warning("losses.not_saved", {{"why", saved}});
  }
}

}  // namespace warren::operations
