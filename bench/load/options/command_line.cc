// Parses the command line of warren-perf. Uses the option names of PerfTest where possible.
#include <algorithm>
#include <array>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

#include "CLI/CLI.hpp"
#include "base/status_macros.h"
#include "bench/load/options/options.h"
#include "bench/load/options/raw_options.h"

namespace warren::load {
namespace {

constexpr const char* kExamples = R"(
Examples:
  warren-perf -z 10                        one producer, one consumer, as fast as it goes
  warren-perf -x 1 -y 1 -s 1024 -c 256 -f persistent -q 200 -A 50 -z 30 --html run.html
                                           durable and confirmed, with a page of plots
  warren-perf -x 100 -y 100 -r 10 -qp 'q-%d' -qpf 1 -qpt 100
                                           100 slow producers, each with its queue
  warren-perf -x 0 -y 2 -u orders -p --exit-when empty
                                           read what is in the queue "orders", then stop
  warren-perf -h rabbitmq-stream://guest:guest@127.0.0.1 -u events -y 3 -z 10
                                           a stream with three readers, over the stream protocol
  warren-perf --sink -s 16 -z 5            what this tool itself can do
  warren-perf -x 0 -y 0 --idle-connections 10000 -z 60

Exit codes: 0 all is well; 1 messages were lost, duplicated or out of order, or a connection
failed; 2 the command line is invalid.)";

// PerfTest has options with several letters after a single dash. CLI11 would parse them as several
// options with one letter.
struct Alias {
  std::string_view given;
  std::string_view meant;
};
constexpr std::array<Alias, 22> kAliases = {{
    {"-ad", "--auto-delete"},
    {"-ca", "--consumer-args"},
    {"-ct", "--confirm-timeout"},
    {"-ew", "--exit-when"},
    {"-mpr", "--metrics-prometheus"},
    {"-ms", "--use-millis"},
    {"-qa", "--queue-args"},
    {"-qp", "--queue-pattern"},
    {"-qpf", "--queue-pattern-from"},
    {"-qpt", "--queue-pattern-to"},
    {"-qq", "--quorum-queue"},
    {"-sco", "--stream-consumer-offset"},
    {"-sq", "--stream-queue"},
    {"-st", "--drain"},
    {"--shutdown-timeout", "--drain"},
    {"--framemax", "--frame-max"},
    {"-X", "--producer-channel-count"},
    {"-Y", "--consumer-channel-count"},
    {"-H", "--uris"},
    {"-L", "--consumer-latency"},
    {"-M", "--frame-max"},
    {"-?", "--help"},
}};

std::vector<std::string> Translate(int argc, const char* const* argv) {
  std::vector<std::string> arguments;
  for (int i = argc - 1; i > 0; --i) {  // CLI11 expects the arguments in reverse order.
    std::string_view argument = argv[i];
    const size_t equals = argument.find('=');
    const std::string_view name = argument.substr(0, equals);
    std::string translated(argument);
    for (const Alias& alias : kAliases) {
      if (name != alias.given) continue;
      translated = std::string(alias.meant);
      if (equals != std::string_view::npos) translated += argument.substr(equals);
    }
    arguments.push_back(std::move(translated));
  }
  return arguments;
}

// The help shows all options added after this call under the heading.
void Head(CLI::App* app, const char* heading) { app->option_defaults()->group(heading); }

void AddLoad(CLI::App* app, Options* options, RawOptions* raw) {
  Head(app, "Load");
  app->add_option("-x,--producers", options->producers, "Producers")->capture_default_str();
  app->add_option("-y,--consumers", options->consumers, "Consumers")->capture_default_str();
  app->add_option("--producer-channel-count", options->producer_channels,
                  "Number of channels per producer, each with its own messages (-X)");
  app->add_option("--consumer-channel-count", options->consumer_channels,
                  "Number of channels per consumer (-Y)");
  app->add_option("--idle-connections", options->idle_connections,
                  "Number of additional idle connections");
  app->add_option("--threads", options->threads, "Threads")->capture_default_str();
  app->add_option("--header-values", options->header_values,
                  "Give messages the header n, with this many values in turn")
      ->check(CLI::Range(0, 10'000));
  app->add_option("-s,--size", options->size, "Message size in bytes")->capture_default_str();
  app->add_option("-r,--rate", options->rate, "Messages per second for each producer");
  app->add_option("-R,--consumer-rate", options->consumer_rate,
                  "Messages per second for each consumer");
  app->add_option("--consumer-latency", raw->consumer_latency,
                  "Time that a consumer needs for a message: microseconds, or 5ms (-L)");
  app->add_option("-c,--confirm", options->confirm,
                  "Publish with confirms, with at most this number of unconfirmed messages");
  app->add_option("--confirm-timeout", raw->confirm_timeout, "Timeout for confirms (-ct)");
  app->add_option("-f,--flag", raw->flags, "persistent or mandatory. Can be repeated");
  app->add_flag("-a,--autoack", options->auto_ack, "Consume with automatic acknowledgement");
  app->add_option("-A,--multi-ack-every", options->multi_ack_every,
                  "Number of messages per acknowledgement")
      ->capture_default_str();
  app->add_option("-q,--qos", options->prefetch, "Prefetch count of each consumer. 0: unlimited");
}

void AddTopology(CLI::App* app, Options* options, RawOptions* raw) {
  Head(app, "Queues and exchange");
  app->add_option("-u,--queue", options->queue, "Queue name");
  app->add_option("--queue-pattern", options->queue_pattern,
                  "Pattern for queue names, with %d for the number (-qp)");
  app->add_option("--queue-pattern-from", options->queue_from,
                  "First number in the pattern (-qpf)");
  app->add_option("--queue-pattern-to", options->queue_to, "Last number in the pattern (-qpt)");
  app->add_flag("--quorum-queue", options->quorum, "Declare quorum queues (-qq)");
  app->add_option("--queue-args", raw->queue_args, "Queue arguments: NAME=VALUE,... (-qa)");
  app->add_option("--consumer-args", raw->consumer_args,
                  "Consumer arguments: NAME=VALUE,... (-ca)");
  app->add_option("--auto-delete", raw->auto_delete, "Declare auto-delete queues (-ad)");
  app->add_option("--durable", raw->durable,
                  "Declare durable queues (default: if -f persistent is given)");
  app->add_flag("-p,--predeclared", options->predeclared,
                "Use existing queues and exchanges, and do not delete them");
  app->add_option("-e,--exchange", options->exchange, "Exchange name");
  app->add_option("-t,--type", raw->type, "Exchange type, and also its name if -e is not given");
  app->add_option("-k,--routing-key", raw->routing_key, "Routing key");
}

void AddStreams(CLI::App* app, Options* options, RawOptions* raw) {
  Head(app, "Streams");
  app->add_flag("--stream-queue", options->stream_queue,
                "The queues are streams: each consumer receives all messages (-sq)");
  app->add_option(
      "--stream-consumer-offset", raw->stream_offset,
      "first, last, next (default), an offset, or a time like 2026-06-03T08:45:54Z (-sco)");
  app->add_option("--batch-size", options->batch_size,
                  "Stream protocol: maximum number of messages per frame")
      ->capture_default_str();
  app->add_option("--initial-credits", options->initial_credits,
                  "Stream protocol: number of chunks that a consumer requests in advance")
      ->capture_default_str();
}

void AddRun(CLI::App* app, Options* options, RawOptions* raw) {
  Head(app, "Duration and output");
  app->add_option("-z,--time", raw->time, "Publishing time (seconds, or 500ms, 2m)");
  app->add_option("-C,--pmessages", options->producer_messages, "Number of messages per producer");
  app->add_option("-D,--cmessages", options->consumer_messages, "Number of messages per consumer");
  app->add_option(
      "--exit-when", raw->exit_when,
      "When to stop: empty (the queues are empty) or idle (no more messages arrive) (-ew)");
  app->add_option("--idle-after", raw->idle_after,
                  "Time without messages that counts as idle (default: 3 seconds)");
  app->add_option("--drain", raw->drain, "Timeout at the end for messages that were sent (-st)");
  app->add_flag("--allow-loss", options->allow_loss,
                "Queues may drop messages: count lost messages, but do not fail. Implied by "
                "--queue-args with a length limit or TTL");
  app->add_option("-i,--interval", raw->interval, "Interval of the output in seconds (default: 1)");
  app->add_option("-d,--id", options->id, "Name of the run");
}

void AddConnections(CLI::App* app, Options* options, RawOptions* raw) {
  Head(app, "Connections");
  app->add_option(
      "-h,--uri", raw->uri,
      "amqp[s]://, mqtt[s]://, or rabbitmq-stream[+tls]:// for the stream protocol (default: "
      "amqp://guest:guest@127.0.0.1:5672/)");
  app->add_option("--uris", raw->uris,
                  "Several URIs, separated by commas, which connections use in turn (-H)");
  app->add_option("--protocol", raw->protocol, "For amqp[s]://: amqp091 (default) or amqp10")
      ->check(CLI::IsMember({"amqp091", "amqp10"}));
  app->add_option("--mqtt-qos", options->mqtt_qos, "MQTT: the QoS of messages and subscriptions")
      ->check(CLI::Range(0, 2))
      ->capture_default_str();
  app->add_option("--consumer-protocol", raw->consumer_protocol, "If consumers use the other one")
      ->check(CLI::IsMember({"amqp091", "amqp10"}));
  app->add_option("-b,--heartbeat", options->heartbeat_seconds, "Seconds")->capture_default_str();
  app->add_option("--frame-max", options->frame_max, "Maximum frame size (-M)")
      ->capture_default_str();
  app->add_option("--connecting-max", options->connecting_max,
                  "Number of connections to open in parallel")
      ->capture_default_str();
  app->add_option("--tls-ca-file", options->tls_ca_file,
                  "CA certificates to verify server certificates");
  app->add_flag("--sink", options->sink, "Use a server in this process that discards all messages");
}

void AddOutput(CLI::App* app, Options* options) {
  Head(app, "Output");
  app->add_option("--json-output", options->json_output,
                  "Write the summary as JSON to this file. -: standard output");
  app->add_flag("--use-millis")
      ->description("Accepted for PerfTest's scripts. Latencies always have their unit (-ms)");
  app->add_option("--html", options->html, "Write an HTML page with plots");
  app->add_option("--metrics-prometheus", options->metrics_prometheus,
                  "Serve metrics at [ADDRESS:]PORT (default: port 8080) (-mpr)")
      ->expected(0, 1);
  app->add_flag("--quiet", options->quiet, "Print only the summary");
}

// Returns the first unknown argument; prefers an option to its value.
std::string UnknownOf(const CLI::App& app, int argc, const char* const* argv) {
  const std::vector<std::string> unknown = app.remaining();
  std::string first;
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    if (std::find(unknown.begin(), unknown.end(), argument) == unknown.end()) continue;
    if (argument.front() == '-') return absl::StrCat("unknown option ", argument);
    if (first.empty()) first = argument;
  }
  return absl::StrCat("'", first, "' is not an argument of any option");
}

}  // namespace

absl::StatusOr<Options> ParseOptions(int argc, const char* const* argv) {
  Options options;
  RawOptions raw;
  CLI::App app(
      "Publishes to and consumes from a broker, with AMQP 0-9-1 or the stream protocol. Measures\n"
      "rates and latencies, and checks that no message is lost, duplicated or out of order.");
  app.name("warren-perf");
  app.footer(kExamples);
  app.set_help_flag("--help", "Print this help");
  AddLoad(&app, &options, &raw);
  AddTopology(&app, &options, &raw);
  AddStreams(&app, &options, &raw);
  AddRun(&app, &options, &raw);
  AddConnections(&app, &options, &raw);
  AddOutput(&app, &options);
  try {
    app.parse(Translate(argc, argv));
  } catch (const CLI::CallForHelp&) {
    return absl::CancelledError(app.help());
  } catch (const CLI::ExtrasError&) {
    return absl::InvalidArgumentError(UnknownOf(app, argc, argv));
  } catch (const CLI::ParseError& error) {
    return absl::InvalidArgumentError(error.what());
  }
  if (!raw.uris.empty()) options.uris = absl::StrSplit(raw.uris, ',', absl::SkipEmpty());
  if (!raw.uri.empty()) options.uris = {raw.uri};
  if (options.uris.empty()) return absl::InvalidArgumentError("--uris is empty");
  if (app.count("--metrics-prometheus") > 0 && options.metrics_prometheus.empty()) {
    options.metrics_prometheus = "8080";
  }
  raw.has_routing_key = app.count("--routing-key") > 0;
  WARREN_RETURN_IF_ERROR(Interpret(raw, &options));
  return options;
}

}  // namespace warren::load
