// The parts of the question RECENT that tell what has become of messages and clients.
#pragma once

#include <span>

#include "broker/broker.h"
#include "operations/context/context.h"
#include "operations/statistics/samples.h"

namespace warren::operations {

// Fills Sample::outcomes and Sample::uses.
void SampleOutcomes(std::span<const broker::QueueRow> queues, Sample* sample);
void SampleUses(std::span<const broker::ConnectionRow> connections,
                std::span<const broker::ConsumerRow> consumers, const broker::Topology& topology,
                Sample* sample);

// `window` has the samples of kRecentPeriod.
void PutOutcomes(std::span<const std::shared_ptr<const Sample>> window, reports::Recent* recent);
void PutGrowingUses(const Samples& samples, reports::Recent* recent);
void PutRecurrences(broker::LossLedger* ledger, reports::Recent* recent);

}  // namespace warren::operations
