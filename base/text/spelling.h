// Suggestions for misspelt words.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

namespace warren::base {

// Returns the number of letters to change, insert or remove to turn one word into the other. Costs
// the product of the lengths.
size_t EditDistance(std::string_view a, std::string_view b);

// Returns the word that is most similar to `word`, or the first of several. At most a third of the
// letters, or one letter, may differ. Returns an empty string if there is none.
std::string_view NearestWord(std::string_view word, std::span<const std::string_view> words);

}  // namespace warren::base
