#include <algorithm>

#include "base/status_macros.h"
#include "cli/migration/migration.h"
#include "cli/table.h"

namespace warren::cli {
namespace {

struct MigrationStep {
  std::string_view name;
  absl::Status (*run)(Migration&);
  bool needs_start;
};

absl::Status FinishEitherDirection(Migration& migration) {
  if (migration.is_aborting()) {
    return absl::FailedPreconditionError(
        "migrate abort has not ended: repeat it, or reverse it with migrate start");
  }
  const bool is_back = migration.direction() == Migration::Direction::kBack;
  return is_back ? AbortMigration(migration) : FinishMigration(migration);
}

constexpr MigrationStep kMigrationSteps[] = {
    {"check", CheckMigration, false},  {"start", StartMigration, false},
    {"status", ShowMigration, true},   {"finish", FinishEitherDirection, true},
    {"abort", AbortMigration, true},   {"back", MigrateBack, false},
    {"follow", FollowMigration, true},
};

absl::Status Migrate(Call& call) {
  const auto* const step =
      std::ranges::find(kMigrationSteps, call.Get("step"), &MigrationStep::name);
  if (step == std::end(kMigrationSteps)) {  // Not quoted: it may be a URL with a password.
    return absl::InvalidArgumentError(
        "the step must be check, start, follow, status, finish, abort or back");
  }
  absl::StatusOr<Migration> migration = Migration::Open(&call);
  if (!migration.ok()) return migration.status();
  if (step->needs_start && !migration->is_started()) {
    return absl::FailedPreconditionError("no migration is in progress");
  }
  if (step->needs_start) WARREN_RETURN_IF_ERROR(migration->LimitToStarted());
  return step->run(*migration);
}

}  // namespace

CommandGroup MigrationCommands() {
  return {"Migration",
          {{.name = "migrate",
            .help = "Move from a running RabbitMQ to this cluster. check: report what will work, "
                    "differ or fail. start: import the definitions and link the queues. follow: "
                    "copy new messages of streams until the migration ends. status: "
                    "show the messages and clients that are left. finish: move the remaining "
                    "messages and remove the links. abort: return all messages to RabbitMQ. back: "
                    "copy the definitions to a RabbitMQ, and move the messages there while the "
                    "clients move; end it with finish. Each "
                    "step can be repeated after a failure. With --vhost, a step only concerns that "
                    "virtual host.",
            .arguments = {{"step", "check, start, follow, status, finish, abort or back"},
                          {"url",
                           "RabbitMQ's management API with an administrator, such as "
                           "http://admin@old.example:15672; the password is read from the standard "
                           "input. Not needed after start",
                           Count::kOptional}},
            .options =
                {{"amqp", "uris",
                  "RabbitMQ's nodes, such as amqp://a.example,amqp://b.example; default: "
                  "the host of the URL"},
                 {"offsets", "names",
                  "The names of stored offsets in streams, such as billing,audit, if "
                  "RabbitMQ cannot list them"},
                 {"accept-auto-delete", "",
                  "check, start: accept auto-delete queues with a backlog, which RabbitMQ "
                  "deletes if their link fails as the last consumer"},
                 {"accept-subscribers", "",
                  "check, start, back: accept bound queues that are exclusive or server-named. "
                  "They have no links, so their consumers must move together with the publishers"},
                 {"accept-differences", "",
                  "Accept queues, exchanges, limits and permissions "
                  "that differ in the cluster that receives the messages. It may then drop some"},
                 {"check", "", "With back: only report what RabbitMQ cannot do"},
                 {"report", "file", "finish, abort: also save the report as JSON"},
                 {"accept-gaps", "",
                  "finish, abort: end even if retention has deleted messages of a stream "
                  "before they were copied"},
                 {"delete-user", "",
                  "finish, abort: delete the user of the URL in this cluster, unless it is "
                  "the last administrator"}},
            .timeout = absl::Hours(12),
            .is_harmful = true,
            .run = Migrate}}};
}

}  // namespace warren::cli
