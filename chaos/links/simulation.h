// One run of the link simulator. It checks the rules of the broker simulator for both clusters, and
// these:
//
//   ALinkRunsOnOneNode              at all times, among the processes that are not paused
//   LinksStoreMessagesOnce          no destination receives a second copy of a message
//   ConfirmedMessagesAreDelivered   at the destination, if the source has confirmed them
//   AllLinksRun                     before the first fault, and again after the last one
//   BindingsAreRestored             after a source exchange was deleted and declared again
#pragma once

#include <cstdint>
#include <string>

#include "chaos/links/setup.h"
#include "chaos/seed_runs/seed_program.h"

namespace warren::link_sim {

LinkSetup DrawSetup(uint64_t seed);
std::string Describe(const LinkSetup& setup);
seed_runs::SeedResult Simulate(const LinkSetup& setup, const seed_runs::SeedTrace& trace = nullptr);

}  // namespace warren::link_sim
