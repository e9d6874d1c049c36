#include "bench/catalog_bench.h"

#include <malloc.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bench/report.h"
#include "cluster/catalog/catalog.h"
#include "cluster/catalog/codec/codec.h"

namespace warren::bench {
namespace {

using std::chrono::steady_clock;

constexpr int kExchanges = 100;
constexpr int kBindingsPerQueue = 10;

double SecondsSince(steady_clock::time_point begin) {
  return std::chrono::duration<double>(steady_clock::now() - begin).count();
}

double HeapMebibytes() {
  const struct mallinfo2 info = mallinfo2();
  return static_cast<double>(info.uordblks + info.hblkhd) / (1 << 20);
}

class Bench {
 public:
  bool Apply(const cluster::Command& command) {
    changes_.clear();
    const cluster::Outcome outcome = catalog_.Apply(command, &changes_);
    if (!outcome.ok()) std::fprintf(stderr, "catalog bench: %s\n", outcome.error->text.c_str());
    return outcome.ok();
  }

  bool DeclareExchanges() {
    cluster::DeclareExchange declare;
    declare.vhost = "/";
    declare.type = "topic";
    for (int i = 0; i < kExchanges; ++i) {
      declare.name = "exchange-" + std::to_string(i);
      if (!Apply(declare)) return false;
    }
    return true;
  }

  bool DeclareQueues(int count) {
    cluster::DeclareQueue declare;
    declare.vhost = "/";
    declare.members = {cluster::NodeId(1)};
    declare.arguments = {{"x-queue-type", "quorum"}};
    for (int i = 0; i < count; ++i) {
      declare.name = "queue-of-some-service-" + std::to_string(i);
      if (!Apply(declare)) return false;
    }
    return true;
  }

  bool Bind(int queues) {
    cluster::AddBinding add;
    add.binding.vhost = "/";
    for (int i = 0; i < queues; ++i) {
      add.binding.destination = "queue-of-some-service-" + std::to_string(i);
      for (int k = 0; k < kBindingsPerQueue; ++k) {
        add.binding.source = "exchange-" + std::to_string((i + k) % kExchanges);
        add.binding.key = "region." + std::to_string(k) + ".#";
        if (!Apply(add)) return false;
      }
    }
    return true;
  }

  bool PutPolicy() {
    cluster::PutPolicy put;
    put.policy.vhost = "/";
    put.policy.name = "limit";
    put.policy.pattern = "^queue-";
    put.policy.definition = {{"max-length", 1000}};
    return Apply(put);
  }

  const cluster::State& state() const { return catalog_.state(); }

 private:
  cluster::Catalog catalog_;
  std::vector<cluster::Change> changes_;
};

bool MeasureSnapshot(const cluster::State& state) {
  auto begin = steady_clock::now();
  const std::string bytes = cluster::EncodeSnapshot(state);
  PrintFigure("catalog.snapshot.encode_s", SecondsSince(begin), "s");
  PrintFigure("catalog.snapshot.size", static_cast<double>(bytes.size()) / (1 << 20), "MiB");
  begin = steady_clock::now();
  const auto decoded = cluster::DecodeSnapshot(bytes);
  PrintFigure("catalog.snapshot.decode_s", SecondsSince(begin), "s");
  if (!decoded.ok()) std::fprintf(stderr, "catalog bench: the snapshot cannot be decoded\n");
  return decoded.ok();
}

}  // namespace

bool RunCatalogBench(const Options& options) {
  const int queues = options.tiny ? 100 : 100'000;
  const double empty = HeapMebibytes();
  Bench bench;
  if (!bench.DeclareExchanges()) return false;

  auto begin = steady_clock::now();
  if (!bench.DeclareQueues(queues)) return false;
  PrintFigure("catalog.declare", queues / SecondsSince(begin), "queues/s");
  const double with_queues = HeapMebibytes();
  PrintFigure("catalog.bytes_per_queue", (with_queues - empty) * (1 << 20) / queues, "B");

  begin = steady_clock::now();
  if (!bench.Bind(queues)) return false;
  const int bindings = queues * kBindingsPerQueue;
  PrintFigure("catalog.bind", bindings / SecondsSince(begin), "bindings/s");
  PrintFigure("catalog.bytes_per_binding", (HeapMebibytes() - with_queues) * (1 << 20) / bindings,
              "B");
  PrintFigure("catalog.bytes", HeapMebibytes() - empty, "MiB");

  begin = steady_clock::now();
  if (!bench.PutPolicy()) return false;
  PrintFigure("catalog.policy.ms", SecondsSince(begin) * 1000, "ms");
  return MeasureSnapshot(bench.state());
}

}  // namespace warren::bench
