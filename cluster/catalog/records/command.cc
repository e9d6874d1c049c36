#include "cluster/catalog/records/command.h"

#include <utility>

namespace warren::cluster {

Command ToCommand(Step step) {
  return std::visit([](auto&& one) -> Command { return std::forward<decltype(one)>(one); },
                    std::move(step));
}

}  // namespace warren::cluster
