#pragma once

// Continues engine.h with the headers of AMQP, the catalog and the broker.

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "amqp/client/connection.h"
#include "broker/broker.h"
#include "tools/cmake/precompiled/engine.h"
