// A transport for nodes that are not clustered.
#pragma once

#include "replication/transport/factory.h"

namespace warren::broker {

// Returns a transport without peers, port, streams and threads.
replication::TransportFactory StandaloneTransport();

}  // namespace warren::broker
