#include "management/document.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

#include "base/text/text.h"
#include "management/example.h"

namespace warren::management {
namespace {

constexpr char kIntroduction[] =
    R"(# The management HTTP API

For developers of scripts and tools. Warren implements RabbitMQ's management API on port 15672 (`management.tcp.port`).
Each node answers for the whole cluster. This page is generated from the routes in `management/`.

**Requests**

- Users log in with HTTP basic authentication, or with `Authorization: Bearer` and an
  [OAuth 2 token](authentication.md#oauth-2). The status is 503 if an authentication backend cannot decide.
- A user needs one of the tags `management`, `policymaker`, `monitoring` and `administrator`.
  An administrator may do everything that the other tags permit.
- In the column *access*, *users of the virtual host* means users with permissions in it. Other users receive 404.
- `management.path_prefix` adds a prefix to all paths, for example for a proxy.
- Names in paths are percent-encoded: the virtual host `/` is `%2F`.
- Request bodies are JSON objects. The column *function* lists their fields after a colon: "Sets a parameter: value"
  means the body `{"value":...}`.
- A body may have 2 MiB and 100,000 values. Only definitions and published messages may be larger, up to
  `management.http.max_body_size`.
- Routes that have a dry run accept `?dry_run=true`. They then change nothing, and return a
  [preview](operations.md#preview-a-change). Other routes answer 400 to this parameter.
- A user without the tag `monitoring` gets one request about clients at a time while those of its virtual host use over
  16 MiB. The overview and the details of a queue are such requests.
- Each user has a share of the threads: 16 changes and 4 reads at a time, or fewer while other users are busy. Of the
  changes that take messages, set policies, are dry runs or have more than 64 KiB, 3 run at a time. Further requests wait
  for up to 20 seconds; beyond 256, they get 503. Administrators have a reserve. Deleting a user ends its requests.
  In a cluster with several virtual hosts, the users who may enter only the same one run 4 of these costly changes together.
- Without the tag `monitoring`, a list may take 4 % of the node's memory limit, and at least 6 MiB. A longer one gets 400.
  The global parameters that policymakers set may take a third of that.
- After many failed logins, requests from the same address wait up to two seconds.
- While an alarm is active, only administrators can publish messages.
- Browsers may only send changes from the web UI, and from the sites in `management.cors.allow_origins`.

**Responses**

- Errors are `{"error":...,"reason":...}`.
- The parameter `columns=a,b.c` selects fields. Lists also support `sort=a.b` and `sort_reverse=true`.
  With `absent_last=true`, which RabbitMQ does not have, objects without the field come last in both directions.
- Lists of queues, exchanges, connections, channels and virtual hosts can be split into pages and filtered: `page`,
  `page_size`, `name`, `use_regex`.
- Responses can include past values. `lengths_age=60&lengths_incr=5` adds the lengths of queues in the last 60 seconds,
  every 5 seconds. `msg_rates`, `data_rates` and `node_stats` work in the same way for messages, bytes and nodes.
- For health checks, the column *function* contains a statement. The status is 200 if it is true, and otherwise 503 with
  the reason.
- While a node is down or does not answer, responses lack its connections and the counts of its queues. The response
  header `x-warren-missing-nodes` then lists such nodes, and so does `missing_nodes` in `/api/overview`.
  Events of `/api/live` have the header's text in `missing_nodes`.
- A *silent* node sends heartbeats, but no report. It has `is_silent` in `/api/nodes`. The queues that it may lead have
  the state `unknown`, and `object_totals` lacks `connections` and `channels`. `message_stats` and `churn_rates` are
  empty. The status is 503 for an object that may be on this node, and for health checks that need its report.
- A change that must reach all nodes, such as closing a user's connections, has the status 503 if a node is silent or
  down. The other nodes have carried it out.
- A change of policies is answered when their queues have applied it. The response header `x-warren-warning` names
  queues that do not answer. They apply the change later. It also says where a policy works differently than in RabbitMQ.
- `why_not_ready` in `/api/overview` is present while the answering node refuses clients, and gives the reason.
  `why_not_operable` is the same, but ignores the role of the site. `site_role` is present if the cluster has a standby, or is one.

**The standby.** `/api/standby` has the same fields as `warrenctl standby status --formatter json`.

| field | meaning |
|---|---|
| `role`, `epoch` | `alone`, `active`, `standby`, `handing_over`, `taking_over` or `replaced`; each promotion increases the epoch |
| `state`, `summary` | `not_paired`, `following`, `copying`, `lagging`, `incomplete`, `disconnected`, `switching_over`, `promoting`, `handed_over` or `replaced`; the same as a sentence |
| `is_healthy` | the state is `following`: the sites are connected, and the last cut is at most 5 s old and includes all queues |
| `last_cut`, `last_cut_us` | the standby has the messages that were confirmed before this time |
| `incomplete_queues` | the exceptions, with `vhost`, `name`, `why` and, if it is known, `lag_seconds`; only `group` names a queue that this site lacks |
| `lag_seconds`, `lag_bytes` | the age of the last cut, or the larger lag of an incomplete queue; an estimate of the data that the standby has not received |
| `peers`, `peer_role`, `peer_epoch`, `problem` | the other site's addresses; its role and epoch while it is connected; why the last connection has failed |
| `max_lag_seconds`, `blocks_publishers` | the lowest `standby-max-lag` of any queue, if it is in force; whether the lag of a queue is above its limit |
| `blocked_queues` | the queues whose publishers wait at this node, with `vhost`, `name`, `max_lag_seconds` and, if it is known, `lag_seconds` |
| `set_aside` | the copies that this site has set aside, with `id`, `vhost`, `name`, `cause`, `since`, `state` and, if it is known, `messages`; see [the guide](disaster-recovery.md#when-the-active-site-goes-backwards) |
| `peer_set_aside` | their number at the other site, while it is connected |
| `runs_alone` | since a failover there was no complete standby, so `standby-confirm` and `standby-max-lag` are not in force |
| `switchover_failure`, `kept_user` | why the last switchover has failed; the user that this cluster keeps as a standby |

**Backups.** `/api/backup` has the fields of `warrenctl backup_status`.

| field | meaning |
|---|---|
| `last_backup`, `last_backup_us`, `age_seconds` | the cut of the last complete backup that was taken from this cluster, and its age |
| `follows` | `warrenctl backup --follow` has stored it |
| `max_age_seconds`, `is_overdue` | the limit of `warren.backup.max_age`; whether the age is above it |
| `summary` | the age as a sentence |

**Unknown values** are absent.

- A queue without a reachable leader has no counts. In `queue_totals` and in virtual hosts, `unknown_queues` is the number
  of such queues, and the sums are those of the others. If no queue is known, the sums are absent.
- `NAME_details` lacks a rate that is unknown, and the samples whose value is unknown or lacks a queue. Samples of
  counters before `complete_since` lack a node that has started later.
- If samples of a sum of queue lengths are unknown, for example because a node has stopped, `NAME_at_least_details` has
  lower bounds: the sums of the queues whose samples are known.
- A link that no reachable node runs has the state `unknown`, an empty `node`, and no counters.
- Some fields are [constants](constant-values.md), because RabbitMQ's tools need them and Warren does not measure them.

**Versions of RabbitMQ.** Where they differ, Warren follows 4.3. The exceptions keep older clients working:

- Warren keeps routes that 4.x has removed: `/api/auth`, the health check `node-is-mirror-sync-critical`, and the
  download of `/cli/rabbitmqadmin`.
- Mirrored classic queues have `slave_nodes`, `synchronised_slave_nodes` and `recoverable_slaves`, as in 3.x, while they
  have a leader. They also have `leader`, `members` and `online`.
- Lists of queues contain all fields, as in 3.12. RabbitMQ 4 returns most of them only from `/api/queues/detailed`.
- Queues that are neither durable nor exclusive are permitted, unless the configuration denies this deprecated feature.
- `/api/healthchecks/node` checks the node, as in RabbitMQ 3. In RabbitMQ 4 it always succeeds.

On a node with more than 1,000 queues, the sums of messages and consumers in `/api/overview` are up to 6 seconds old.

**Examples** use this shell function:

```sh
api() { curl -sS -u admin:PASSWORD -X "$1" "http://localhost:15672/api$2" ${3:+-H content-type:application/json -d "$3"}; }
```

| method | path | access | function | example |
|---|---|---|---|---|
)";

const char* NameOf(Access access) {
  switch (access) {
    case Access::kPublic:
      return "no login";
    case Access::kManagement:
      return "users with a tag";
    case Access::kVhostVisible:
      return "users of the virtual host, monitoring";
    case Access::kVhost:
      return "users of the virtual host";
    case Access::kPolicymaker:
      return "policymaker";
    case Access::kMonitoring:
      return "monitoring";
    case Access::kAdministrator:
      return "administrator";
  }
  return "";
}

std::string CommandOf(const Route& route) {
  const Example example = ExampleOf(route);
  std::string path = example.path.substr(sizeof("/api") - 1);
  if (path.find_first_of("?(") != std::string::npos) path = absl::StrCat("'", path, "'");
  const std::string body = example.body.empty() ? "" : absl::StrCat(" '", example.body, "'");
  return absl::StrCat("api ", base::Text(route.method), " ", path, body);
}

}  // namespace

std::string DocumentRoutes(const RouteTable& table) {
  std::string text = kIntroduction;
  for (const Route& route : table.routes()) {
    const std::string path = absl::StrReplaceAll(base::Text(route.path), {{"?}", "}"}});
    absl::StrAppend(&text, "| ", base::Text(route.method), " | `", path, "` | ",
                    NameOf(route.access), " | ", base::Text(route.summary),
                    route.has_dry_run ? ". Has a dry run" : "", " | `", CommandOf(route), "` |\n");
  }
  return text;
}

}  // namespace warren::management
