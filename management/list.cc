#include "management/list.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <memory>
#include <numeric>
#include <optional>
#include <string>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

#include "cluster/catalog/pattern.h"

namespace warren::management {
namespace {

constexpr int64_t kPageSizeDefault = 100;
constexpr int64_t kPageSizeMax = 500;
constexpr size_t kFilterBytesMax = 1024;
constexpr size_t kSortKeyBytesMax = 1024;  // The rest of a value does not affect the order.

using Order = std::vector<size_t>;  // Row numbers.

// ---- Sorting ------------------------------------------------------------------------------------

// A value to sort by. The order is the same as in RabbitMQ: numbers; booleans and missing values;
// lists and objects; strings.
struct SortKey {
  std::variant<double, std::string> value;
  int rank = 0;
  friend bool operator<(const SortKey& a, const SortKey& b) {
    return a.rank != b.rank ? a.rank < b.rank : a.value < b.value;
  }
};

const json::value* FindPath(const json::object& object, std::string_view path) {
  const json::object* inside = &object;
  while (true) {
    const size_t dot = path.find('.');
    const std::string_view name = path.substr(0, dot);
    const json::value* const value = inside->if_contains({name.data(), name.size()});
    if (value == nullptr || dot == std::string_view::npos) return value;
    inside = value->if_object();
    if (inside == nullptr) return nullptr;
    path.remove_prefix(dot + 1);
  }
}

SortKey KeyOf(const json::value* value) {
  if (value == nullptr) return {.value = "undefined", .rank = 1};
  if (value->is_number()) return {.value = value->to_number<double>(), .rank = 0};
  if (value->is_string()) {
    const json::string& text = value->get_string();
    return {.value = std::string(text.data(), std::min(text.size(), kSortKeyBytesMax)), .rank = 3};
  }
  const bool is_simple = value->is_bool() || value->is_null();
  return {.value = json::serialize(*value).substr(0, kSortKeyBytesMax), .rank = is_simple ? 1 : 2};
}

void Sort(const Request& request, const Rows& rows, Order* order) {
  const std::string by = request.query.Get("sort");
  std::vector<bool> has_value(rows.size);
  if (!by.empty()) {
    const Columns columns(by);
    std::vector<SortKey> keys(rows.size);
    for (const size_t row : *order) {
      const json::object object = rows.make(row, columns);
      const json::value* const value = FindPath(object, by);
      keys[row] = KeyOf(value);
      has_value[row] = value != nullptr && !value->is_null();
    }
    std::stable_sort(order->begin(), order->end(),
                     [&keys](size_t a, size_t b) { return keys[a] < keys[b]; });
  }
  if (request.query.IsTrue("sort_reverse")) std::reverse(order->begin(), order->end());
  if (request.query.IsTrue("absent_last")) {
    std::stable_partition(order->begin(), order->end(), [&](size_t row) { return has_value[row]; });
  }
}

// ---- Filtering ----------------------------------------------------------------------------------

// Applies the parameter `name`. Returns nullopt if the regular expression is invalid, too long or
// too slow.
std::optional<Order> Filter(const Request& request, const Rows& rows) {
  Order order(rows.size);
  std::iota(order.begin(), order.end(), size_t{0});
  const std::string wanted = request.query.Get("name");
  if (wanted.empty()) return order;
  if (wanted.size() > kFilterBytesMax) return std::nullopt;
  std::shared_ptr<const cluster::Pattern> pattern;
  if (request.query.IsTrue("use_regex")) {
    auto compiled = cluster::Pattern::Compile("(?i)" + wanted);
    if (!compiled.ok()) return std::nullopt;
    pattern = *std::move(compiled);
  }
  const std::string lower = absl::AsciiStrToLower(wanted);
  const Columns columns("name");
  cluster::PatternBudget budget = cluster::PatternBudget::ForNames(rows.size);
  bool is_aborted = false;
  std::erase_if(order, [&](size_t row) {
    if (is_aborted) return true;
    const json::object object = rows.make(row, columns);
    const json::value* const name = object.if_contains("name");
    if (name == nullptr || !name->is_string()) return true;
    const std::string text(name->get_string().data(), name->get_string().size());
    if (pattern == nullptr) return !absl::StrContains(absl::AsciiStrToLower(text), lower);
    const cluster::Pattern::Result result = pattern->Compare(text, &budget);
    is_aborted = result == cluster::Pattern::Result::kAborted;
    return result != cluster::Pattern::Result::kMatch;
  });
  if (is_aborted) return std::nullopt;
  return order;
}

// ---- Answers ------------------------------------------------------------------------------------

// Returns nullopt if the list is too long.
std::optional<std::string> Serialize(const Request& request, const Rows& rows,
                                     Order::const_iterator begin, Order::const_iterator end) {
  const Columns columns = request.columns();
  std::string text = "[";
  for (auto row = begin; row != end; ++row) {
    if (row != begin) text += ',';
    text += json::serialize(columns.Select(rows.make(*row, columns)));
    if (text.size() > request.list_bytes_max) return std::nullopt;
  }
  text += ']';
  return text;
}

net::HttpResponse ListTooLong(const Request& request) {
  return BadRequest(absl::StrCat("the list has more than ", request.list_bytes_max,
                                 " bytes; select less with `columns` or `page`, or use a user with "
                                 "the tag monitoring"));
}

struct Page {
  int64_t number = 0;
  int64_t size = kPageSizeDefault;
};

std::optional<Page> ReadPage(const Query& query) {
  Page page;
  const std::string* const size = query.Find("page_size");
  if (!absl::SimpleAtoi(query.Get("page"), &page.number)) return std::nullopt;
  if (size != nullptr && !absl::SimpleAtoi(*size, &page.size)) return std::nullopt;
  return page;
}

net::HttpResponse AnswerPage(const Request& request, const Rows& rows, const Page& page) {
  if (page.number < 1 || page.size < 1 || page.size > kPageSizeMax) {
    return Failure(400, "invalid_pagination_parameters",
                   Text(absl::StrCat("Invalid pagination parameters: page number ", page.number,
                                     ", page size ", page.size)));
  }
  std::optional<Order> order = Filter(request, rows);
  if (!order) return BadRequest("Pagination parameters are invalid");
  const auto length = static_cast<int64_t>(order->size());
  // If the last page is full, the next page is empty. Other pages after the last one are errors.
  if (page.number - 1 > length / page.size) {
    return Failure(400, "page_out_of_range",
                   Text(absl::StrCat("Page out of range, page: ", page.number,
                                     " page size: ", page.size, ", len: ", length)));
  }
  Sort(request, rows, &*order);
  const int64_t from = std::min((page.number - 1) * page.size, length);
  const int64_t to = std::min(from + page.size, length);
  const auto items = Serialize(request, rows, order->begin() + from, order->begin() + to);
  if (!items) return ListTooLong(request);
  return JsonText(200,
                  absl::StrCat("{\"filtered_count\":", length, ",\"item_count\":", to - from,
                               ",\"items\":", *items, ",\"page\":", page.number,
                               ",\"page_count\":", (length + page.size - 1) / page.size,
                               ",\"page_size\":", page.size, ",\"total_count\":", rows.size, "}"));
}

}  // namespace

Rows RowsOf(std::vector<json::object> objects) {
  const auto shared = std::make_shared<const std::vector<json::object>>(std::move(objects));
  return {.size = shared->size(), .make = [shared](size_t row, const Columns& columns) {
            return columns.Select((*shared)[row]);
          }};
}

net::HttpResponse AnswerList(const Request& request, const Rows& rows) {
  Order order(rows.size);
  std::iota(order.begin(), order.end(), size_t{0});
  Sort(request, rows, &order);
  std::optional<std::string> text = Serialize(request, rows, order.begin(), order.end());
  return text ? JsonText(200, *std::move(text)) : ListTooLong(request);
}

net::HttpResponse AnswerPages(const Request& request, const Rows& rows) {
  if (!request.query.Find("page")) return AnswerList(request, rows);
  const std::optional<Page> page = ReadPage(request.query);
  if (!page) return BadRequest("Pagination parameters are invalid");
  return AnswerPage(request, rows, *page);
}

net::HttpResponse AnswerObject(const Request& request, const json::object& object) {
  return Json(200, json::value(request.columns().Select(object)));
}

}  // namespace warren::management
