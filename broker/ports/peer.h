// The client's end of a connection.
#pragma once

#include "net/peer.h"

namespace warren::broker {

using net::EndText;
using net::NameOf;
using net::Peer;

}  // namespace warren::broker
