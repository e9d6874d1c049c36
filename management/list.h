// Lists of objects in responses: sorted, filtered and split into pages.
#pragma once

#include <boost/json/object.hpp>
#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

#include "management/http/columns.h"
#include "management/request.h"
#include "net/http/http_handler.h"

namespace warren::management {

// The objects of a list in their default order. They are created on demand: to sort 10,000 queues
// by one field, only that field is computed for each queue.
struct Rows {
  size_t size = 0;
  // Creates an object. It must contain the given columns, and may contain others.
  std::function<json::object(size_t row, const Columns& columns)> make;
};
// Returns rows for existing objects.
Rows RowsOf(std::vector<json::object> objects);

// Returns a response with all rows. Applies the parameters `columns`, `sort` and `sort_reverse`.
net::HttpResponse AnswerList(const Request& request, const Rows& rows);
// Returns a response with one page of the rows. Also applies the parameters `page`, `page_size`,
// `name` and `use_regex`. Without `page`, ignores the other three, and returns all rows.
net::HttpResponse AnswerPages(const Request& request, const Rows& rows);
// Returns a response with one object. Applies the parameter `columns`.
net::HttpResponse AnswerObject(const Request& request, const json::object& object);

}  // namespace warren::management
