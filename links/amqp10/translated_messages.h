// Translates messages between a client of AMQP 0-9-1 and a server of AMQP 1.0.
#pragma once

#include <string>
#include <string_view>

#include "formats/amqp10/conversion/from_amqp091.h"
#include "formats/amqp10/conversion/to_amqp091.h"
#include "formats/amqp10/published.h"

namespace warren::links {

// Each result is valid until the next call, and as long as its arguments. A plain value.
class TranslatedMessages {
 public:
  struct Published {
    std::string_view exchange;
    std::string_view routing_key;
    std::string_view properties;
    std::string_view body;  // Sections, if the properties have broker::kSectionsHeader.
  };
  struct Sent {
    std::string_view head;
    std::string_view body;
  };
  enum class Route : bool { kLeftOut, kInAnnotations };
  // A message keeps its user-id only if the properties have it, too.
  Sent ToServer(const Published& message, Route route, const amqp10::Edits& edits);

  struct Received {
    Published content;
    bool is_redelivered = false;
  };
  enum class Body : bool { kConverted, kSections };
  Received ToClient(std::string_view message, Body body);

 private:
  amqp10::FromAmqp091 from_amqp091_;
  amqp10::ToAmqp091 to_amqp091_;
  std::string bytes_;
  base::Bytes message_;
  base::Bytes body_;
};

}  // namespace warren::links
