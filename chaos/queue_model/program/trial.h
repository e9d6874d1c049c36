// Trial: applies one history to the model and to the subject, and compares them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "chaos/queue_model/comparison.h"
#include "chaos/queue_model/driver.h"
#include "chaos/queue_model/history.h"
#include "chaos/queue_model/model.h"
#include "chaos/queue_model/subject.h"

namespace warren::queue_model {

// Also compares a second subject that is serialized and restored from time to time. This must not
// change its behavior.
class Trial {
 public:
  enum class Look { kNo, kYes };

  Trial(const QueueConfig& config, const MakeSubject& make_subject);

  // Fills in the entry's stamp and applies it. With `look`, also compares the views. Do not
  // continue after a difference.
  std::optional<Difference> Step(Entry& entry, Look look);

  // Fills in the stamp if the command uses its session's next number.
  static void CompleteStamp(const Model& model, Entry& entry);

  const Model& model() const { return model_; }
  const Effects& effects() const { return expected_; }  // The model's effects of the last step.

 private:
  std::optional<Difference> Examine();
  std::optional<Difference> Restore();
  std::optional<Difference> JudgeDeadline(const Entry& entry);

  Model model_;
  std::unique_ptr<Subject> subject_;
  std::unique_ptr<Subject> twin_;
  Effects expected_;
  Effects observed_;
  Effects of_twin_;
  uint64_t idle_ticks_ = 0;  // Consecutive ticks for which only the subject reports due work.
};

struct Outcome {
  uint64_t operations = 0;
  uint64_t steps = 0;
  std::optional<Difference> difference;  // Found in the last step.
};

// Runs all commands of one setup. Calls `on_entry`, if it is set, before each of them.
using OnEntry = std::function<void(const Entry&)>;
Outcome RunSetupOf(const RunSetup& setup, const MakeSubject& make_subject,
                   const OnEntry& on_entry = nullptr);

// Returns the first `steps` commands of the setup. Needs no subject.
History HistoryOf(const RunSetup& setup, uint64_t steps);

// The first difference. Replay() compares the views after each entry and fills in the stamps.
struct Failing {
  size_t step = 0;
  Difference difference;
};
std::optional<Failing> Replay(History& history, const MakeSubject& make_subject);

}  // namespace warren::queue_model
