#include "queue/effect.h"

namespace warren::queue {

void Effects::Clear() {
  published.clear();
  refused.clear();
  sessions.clear();
  consumers.clear();
  lost.clear();
  deliveries.clear();
  delivered.clear();
  gets.clear();
  dead_letters.clear();
  discarded.clear();
  departures = {};
  cancelled_delayed = 0;
  not_annotated = 0;
  remove = RemoveResult::kNotAsked;
  deleted = 0;
  queue_expired = false;
}

}  // namespace warren::queue
