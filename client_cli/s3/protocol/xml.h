// Writes the XML of responses, and parses that of requests. Pure.
#pragma once

#include <pugixml.hpp>
#include <vector>

#include "client_cli/s3/protocol/http.h"

namespace gfs::s3 {

inline constexpr std::string_view kXmlDeclaration = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
// The owner of all buckets and objects.
inline constexpr std::string_view kOwner = "gfs";

class XmlWriter {
 public:
  explicit XmlWriter(std::string_view root);

  // Names and attributes are written as they are. Values are escaped.
  XmlWriter& open(std::string_view name, std::string_view attributes = {});
  XmlWriter& close();
  XmlWriter& add(std::string_view name, std::string_view value);
  XmlWriter& add(std::string_view name, std::integral auto value) { return add(name, fmt::format("{}", value)); }
  XmlWriter& add_owner(std::string_view name = "Owner", std::string_view attributes = {});
  // Closes all elements.
  HttpResponse response(unsigned status = 200);

 private:
  std::string text_{kXmlDeclaration};
  std::vector<std::string> open_;
};

// Returns the root element, which must have this name.
Result<pugi::xml_node> parse_xml(pugi::xml_document& document, std::string_view text, const char* root);
// All the text in an element, even if comments or CDATA sections divide it.
std::string text_in(pugi::xml_node element);

}  // namespace gfs::s3
