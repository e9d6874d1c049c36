#pragma once

// Continues broker.h with the messages of the admin API.

#include "proto/admin.pb.h"
#include "proto/backup_admin.pb.h"
#include "proto/message_admin.pb.h"
#include "proto/preview.pb.h"
#include "proto/reports.pb.h"
#include "proto/standby_admin.pb.h"
#include "tools/cmake/precompiled/broker.h"
