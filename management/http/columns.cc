#include "management/http/columns.h"

#include <boost/json/array.hpp>

namespace warren::management {

Columns::Columns(std::string_view text) : all_(false) {
  while (!text.empty()) {
    const size_t comma = text.find(',');
    Columns* part = this;
    for (std::string_view path = text.substr(0, comma); !path.empty();) {
      const size_t dot = path.find('.');
      const auto [field, is_new] = part->fields_.try_emplace(std::string(path.substr(0, dot)));
      part->lengths_ |= BitOfLength(field->first);
      part = &field->second;
      if (dot == std::string_view::npos) {
        part->all_ = true;
        break;
      }
      if (is_new) part->all_ = false;
      path.remove_prefix(dot + 1);
    }
    if (comma == std::string_view::npos) break;
    text.remove_prefix(comma + 1);
  }
}

json::object Columns::Select(const json::object& object) const {
  if (all_) return object;
  json::object selected;
  for (const auto& [name, columns] : fields_) {
    const auto* const found = object.find(name);
    if (found != object.end()) selected[name] = columns.Select(found->value());
  }
  return selected;
}

json::value Columns::Select(const json::value& value) const {
  if (all_) return value;
  if (const json::object* const object = value.if_object()) return Select(*object);
  if (const json::array* const array = value.if_array()) {
    json::array selected;
    for (const json::value& each : *array) selected.push_back(Select(each));
    return selected;
  }
  return value;
}

}  // namespace warren::management
