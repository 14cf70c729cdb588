#include "client_cli/cli/session/request_option.h"

#include "base/text.h"

namespace gfs::cli {

std::vector<Option> with_request_options(std::vector<Option> options) {
  options.push_back({0, "req", "CLIENT:SEQ", "retry the request with this id; it is applied at most once"});
  options.push_back({0, "show-req", "", "print the request's id"});
  return options;
}

Result<std::optional<RequestId>> given_request(const Arguments& arguments, std::size_t things) {
  if (!arguments.has("req")) return std::optional<RequestId>();
  std::string text = arguments.value("req");
  std::size_t colon = text.find(':');
  std::optional<ClientId> client = ClientId::parse(std::string_view(text).substr(0, colon));
  const std::uint64_t sequence =
      colon == std::string::npos ? 0 : parse_integer<std::uint64_t>(text.substr(colon + 1)).value_or(0);
  if (!client || client->nil() || sequence == 0) {
    return fail(Code::invalid_argument, "--req {}: an id looks like 0f0e...-...:7, as errors and --show-req print it",
                escape_for_terminal(text.substr(0, 100)));
  }
  if (things != 1) return fail(Code::invalid_argument, "--req {} is one request: name one path, not {}", text, things);
  return std::optional(RequestId{*client, sequence});
}

void print_mutation(Session& session, const Arguments& arguments, Json json) {
  std::optional<RequestId> request = session.request();
  std::string id = request ? request->text() : "";
  if (session.out().json()) {
    json["req"] = nullptr;
    if (request) json["req"] = id;
    session.out().object(std::move(json));
  } else if (arguments.has("show-req")) {
    session.out().line(id);
  }
}

}  // namespace gfs::cli
