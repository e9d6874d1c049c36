// Compares the queue machine with the model.
#pragma once

#include <optional>
#include <string>

#include "chaos/queue_model/model.h"
#include "chaos/queue_model/subject.h"

namespace warren::queue_model {

// A violated rule, and the values that violate it.
struct Difference {
  std::string rule;
  std::string details;
};

// Compares the effects of one Apply(), field by field and in order.
std::optional<Difference> CompareEffects(const Effects& expected, const Effects& observed);

// Compares two machines that applied the same commands. All fields must be equal.
std::optional<Difference> CompareTwins(const Effects& one, const Effects& other);

// Compares the balance with the one that the model has counted from the commands.
std::optional<Difference> CompareBalance(const Model& model, const Subject& subject);

// Compares everything else that can be read without consuming messages, and the next deadline.
std::optional<Difference> CompareViews(const Model& model, const Subject& subject);

}  // namespace warren::queue_model
