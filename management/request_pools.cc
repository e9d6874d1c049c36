#include "management/request_pools.h"

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "management/http/reply.h"

namespace warren::management {
namespace {

// LiveUpdates and the server's limit for connections bound these requests. A refusal would be sent
// to the streams of a watch under Entrance::mutex, and could wait for their compression.
constexpr size_t kRoomWithWatches = SIZE_MAX / 2;

// In the order of Lane. One user gets half of the threads outside the reserve, and half of the room
// to wait.
constexpr std::array<net::BlockingHttpHandler::Limits, kLanes> kPoolLimits = {{
    {.running_max = 12, .reserve = 4, .waiting_max = 512},  // Large lists use memory and CPU time.
    {.running_max = 40, .reserve = 8, .waiting_max = 512},  // Terraform makes 10 changes at a time.
    {.running_max = 8, .reserve = 2, .waiting_max = 512},
    {.running_max = 12, .reserve = 4, .waiting_max = 512},
    {.running_max = 6, .reserve = 2, .waiting_max = kRoomWithWatches},
    {.running_max = 2, .reserve = 0, .waiting_max = kRoomWithWatches},
}};

}  // namespace

// A backend may answer a login after the pools were destroyed.
struct RequestPools::Entrance {
  std::mutex mutex;
  RequestPools* pools = nullptr;
  std::vector<std::weak_ptr<Arrival>> large;  // Requests with large bodies.
};

struct RequestPools::Arrival {
  net::HttpRequest request;
  std::unique_ptr<net::HttpReplier> replier;
  bool is_watch = false;
};

RequestPools::RequestPools(Platform platform)
    : platform_(std::move(platform)), entrance_(std::make_shared<Entrance>()) {
  entrance_->pools = this;
  for (size_t lane = 0; lane < kLanes; ++lane) {
    for (std::unique_ptr<net::BlockingHttpHandler>& pool : pools_[lane]) {
      pool = std::make_unique<net::BlockingHttpHandler>(platform_.clock, kPoolLimits[lane], nullptr,
                                                        RefuseRequest);
    }
  }
}

RequestPools::~RequestPools() {
  const std::lock_guard lock(entrance_->mutex);
  entrance_->pools = nullptr;
}

void RequestPools::Handle(net::HttpRequest request, std::unique_ptr<net::HttpReplier> replier) {
  Receive(std::make_shared<Arrival>(Arrival{std::move(request), std::move(replier)}));
}

void RequestPools::Watches::Handle(net::HttpRequest request,
                                   std::unique_ptr<net::HttpReplier> replier) {
  pools_.Receive(std::make_shared<Arrival>(
      Arrival{.request = std::move(request), .replier = std::move(replier), .is_watch = true}));
}

void RequestPools::Receive(const std::shared_ptr<Arrival>& arrival) {
  // A full server must be able to replace connections whose logins wait.
  arrival->replier->ChargeTo("address " + arrival->request.peer_address);
  if (arrival->request.body.size() > net::HttpScreen::kSmallBodyBytesMax) {
    // The server no longer counts the body of a client that has left, but its login may still wait.
    const std::lock_guard lock(entrance_->mutex);
    std::erase_if(entrance_->large, [](const std::weak_ptr<Arrival>& each) {
      const std::shared_ptr<Arrival> earlier = each.lock();
      if (earlier == nullptr || earlier->replier == nullptr) return true;
      if (!earlier->replier->IsWanted()) std::string().swap(earlier->request.body);
      return false;
    });
    entrance_->large.push_back(arrival);
  }
  platform_.receive(arrival->request, [entrance = entrance_, arrival](Reception reception) {
    const std::lock_guard lock(entrance->mutex);
    if (entrance->pools != nullptr) entrance->pools->Enqueue(arrival.get(), std::move(reception));
  });
}

void RequestPools::Enqueue(Arrival* arrival, Reception reception) {
  const bool is_small_watch = arrival->is_watch && reception.lane != Lane::kLargeRead;
  const auto lane = static_cast<size_t>(is_small_watch ? Lane::kWatch : reception.lane);
  net::BlockingHttpHandler& pool = *pools_[lane][reception.may_wait_for_backend ? 1 : 0];
  const base::Share share = reception.share;
  reception.replier = arrival->replier.get();
  pool.Run(share, std::move(arrival->replier),
           [this, request = std::move(arrival->request), reception = std::move(reception)] {
             return platform_.answer(request, reception);
           });
}

}  // namespace warren::management
