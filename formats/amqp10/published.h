// The checks for a message that a client publishes, and changes that links make to it.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"

#include "formats/amqp10/sections.h"

namespace warren::amqp10 {

// Like Sections::Parse(), and checks all that consumers rely on. Returns INVALID_ARGUMENT for a
// malformed message, and RESOURCE_EXHAUSTED for one beyond a limit.
absl::Status ParsePublished(std::string_view message, Sections* sections);

struct Edits {
  using Texts = std::map<std::string, std::string, std::less<>>;
  // Returns whether `properties` may have this name, such as reply_to.
  static bool IsTextProperty(std::string_view name);

  bool empty() const {
    return !removes_user_id && properties.empty() && application_properties.empty() &&
           annotations.empty();
  }

  bool removes_user_id = false;
  Texts properties = {};
  Texts application_properties = {};
  Texts annotations = {};
};

// Returns the message with the edits. The parts of the bare message without one keep their bytes.
// `sections` must refer to `message`, and have a body.
std::string Edit(std::string_view message, const Sections& sections, const Edits& edits);

}  // namespace warren::amqp10
