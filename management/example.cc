#include "management/example.h"

#include <string_view>

#include "absl/strings/str_replace.h"

#include "base/text/text.h"

namespace warren::management {
namespace {

// Applies to routes whose path contains `part`. The first entry that applies is used.
struct ForPath {
  std::string_view part;
  const char* text;
};

// The values of the argument {name}.
constexpr ForPath kNames[] = {
    {"/queues/", "invoices"},
    {"/mqtt/sessions/", "oven-7"},
    {"/mqtt/retained/", "ovens%2F7%2Fstate"},
    {"/exchanges/", "events"},
    {"policies/", "short"},
    {"/vhost-limits/", "max-queues"},
    {"/user-limits/", "max-channels"},
    {"/global-parameters/", "team"},
    {"/parameters/", "archive"},
    {"/shovels/", "archive"},
    {"/connections/", "10.0.0.7%3A41234%20-%3E%2010.0.0.1%3A5672"},
    {"/channels/", "10.0.0.7%3A41234%20-%3E%2010.0.0.1%3A5672%20(1)"},
    {"/api/consumers/", "worker-1"},
    {"/super-streams/", "payments"},
    {"/stream/", "payments-0"},
    {"/traces/", "all"},
    {"/trace-files/", "all.log"},
    {"/feature-flags/", "quorum_queue"},
};

// The bodies of requests with PUT and POST.
constexpr ForPath kBodies[] = {
    {"/login", "username=alice&password=s3cret"},
    {"/oauth/authorize",
     R"({"server":"warren","redirect_uri":"https://HOST/js/oidc-oauth/login-callback.html"})"},
    {"/oauth/token", R"({"server":"warren","grant_type":"refresh_token","refresh_token":"TOKEN"})"},
    {"/auth/explain", R"({"user":"alice","vhost":"/","queue":"orders"})"},
    {"/oauth/portal", "access_token=TOKEN"},
    {"/super-streams/", R"({"partitions":3,"arguments":{"max-age":"7D"}})"},
    {"/cluster-name", R"({"name":"production"})"},
    {"/rebalance/", ""},
    {"/deletion/protection", ""},
    {"/start/", ""},
    {"/feature-flags/", ""},
    {"/vhosts/", R"({"description":"Orders of the shop"})"},
    {"/grow", R"({"strategy":"all","vhost_pattern":".*","queue_pattern":".*"})"},
    {"/replicas/", R"({"node":"warren@node1"})"},
    {"/actions", R"({"action":"sync"})"},
    {"/get", R"({"count":1,"ackmode":"ack_requeue_true","encoding":"auto"})"},
    {"/move", R"({"destination":"parked","count":10})"},
    {"/redrive", R"({"queue":"orders","reason":"rejected","rate":100})"},
    {"/selected", R"({"action":"delete","messages":["FINGERPRINT"]})"},
    {"/{name}/type", R"({"type":"quorum"})"},
    {"/queues/", R"({"durable":true,"arguments":{"x-queue-type":"quorum"}})"},
    {"/publish",
     R"({"routing_key":"paid","properties":{},"payload":"hello","payload_encoding":"string"})"},
    {"/route", R"({"routing_key":"paid"})"},
    {"/exchanges/", R"({"type":"topic","durable":true})"},
    {"/bindings/", R"({"routing_key":"paid"})"},
    {"/bulk-delete", R"({"users":["alice"]})"},
    {"/users/", R"({"password":"s3cret","tags":"management"})"},
    {"/topic-permissions/", R"({"exchange":"events","write":"^paid$","read":".*"})"},
    {"/permissions/", R"({"configure":"^invoices","write":".*","read":".*"})"},
    {"policies/",
     R"({"pattern":"^invoices","definition":{"max-length":1000},"apply-to":"queues"})"},
    {"/parameters/vhost-limits/", R"({"value":{"max-queues":100}})"},
    {"-limits/", R"({"value":100})"},
    {"/global-parameters/", R"({"value":"payments"})"},
    {"/parameters/", R"({"value":{"src-uri":"amqp:///orders","src-queue":"invoices",)"
                     R"("dest-uri":"amqp://archive.example.org","dest-queue":"invoices"}})"},
    {"/definitions/", R"({"queues":[{"name":"parked","durable":true}]})"},
    {"/definitions", R"({"vhosts":[{"name":"orders"}]})"},
    {"/all-configuration", R"({"vhosts":[{"name":"orders"}]})"},
    {"/shovels/", R"({"value":true})"},
    {"/traces/", R"({"format":"json","pattern":"#"})"},
};

template <size_t kSize>
const char* Find(const ForPath (&table)[kSize], std::string_view path) {
  for (const ForPath& entry : table) {
    if (path.contains(entry.part)) return entry.text;
  }
  return "";
}

}  // namespace

Example ExampleOf(const Route& route) {
  Example example;
  example.path =
      absl::StrReplaceAll(base::Text(route.path), {{"{name}", Find(kNames, route.path)},
                                                   {"{vhost}", "orders"},
                                                   {"{vhost?}", "orders"},
                                                   {"{node}", "warren@node1"},
                                                   {"{user}", "alice"},
                                                   {"{password}", "s3cret"},
                                                   {"{source}", "events"},
                                                   {"{exchange}", "events"},
                                                   {"{channel}", Find(kNames, "/channels/")},
                                                   {"{kind}", "q"},
                                                   {"{destination}", "invoices"},
                                                   {"{properties}", "paid"},
                                                   {"{component}", "shovel"},
                                                   {"{key}", "paused"},
                                                   {"{state}", "down"},
                                                   {"{id}", "5f0c22a1"},
                                                   {"{copy}", "4711"},
                                                   {"{port}", "5672"},
                                                   {"{protocols}", "amqp"},
                                                   {"{within}", "1"},
                                                   {"{unit}", "months"},
                                                   {"{pattern}", "%5Einvoices"}});
  if (route.path == "/api/live") example.path += "?watch=5:/api/overview";
  if (route.path.ends_with("/find-message")) example.path += "?id=4711";
  const bool has_body =
      route.method == "PUT" || route.method == "POST" || route.path.ends_with("/replicas/delete");
  if (has_body) example.body = Find(kBodies, route.path);
  return example;
}

}  // namespace warren::management
