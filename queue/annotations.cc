#include "queue/annotations.h"

#include <algorithm>

#include "base/coding.h"

namespace warren::queue {

void AppendAnnotation(const Annotation& annotation, std::string* encoded) {
  base::PutLengthPrefixed(encoded, annotation.name);
  base::PutLengthPrefixed(encoded, annotation.value);
}

std::optional<std::vector<Annotation>> DecodeAnnotations(std::string_view encoded) {
  if (encoded.size() > kAnnotationBytesMax) return std::nullopt;
  std::vector<Annotation> all;
  for (base::Reader reader(encoded); !reader.AtEnd();) {
    const std::optional<std::string_view> name = reader.LengthPrefixed();
    const std::optional<std::string_view> value = reader.LengthPrefixed();
    if (!name || !value || all.size() == kAnnotationsMax) return std::nullopt;
    all.push_back({*name, *value});
  }
  return all;
}

std::optional<std::string> MergeAnnotations(std::string_view earlier, std::string_view added) {
  const auto old = DecodeAnnotations(earlier);
  const auto fresh = DecodeAnnotations(added);
  if (!old || !fresh) return std::nullopt;
  std::string merged;
  for (const Annotation& each : *old) {
    if (std::ranges::count(*fresh, each.name, &Annotation::name) == 0)
      AppendAnnotation(each, &merged);
  }
  merged += added;
  if (!DecodeAnnotations(merged)) return std::nullopt;
  return merged;
}

}  // namespace warren::queue
