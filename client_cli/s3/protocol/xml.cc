#include "client_cli/s3/protocol/xml.h"

#include <algorithm>

#include "bus/codec/base64.h"
#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/text.h"

namespace gfs::s3 {

namespace {

constexpr std::ptrdiff_t kMarkupMax = 100'000;  // bounds the parser's memory; 10,000 parts need 80,000 tags

// The parser would cut a text there, so a key would name another object.
bool has_nul(std::string_view text) {
  for (std::size_t at = text.find("&#"); at != text.npos; at = text.find("&#", at + 2)) {
    const std::string_view digits = split_once(text.substr(at + 2, 16), ';').first;
    const auto code = digits.starts_with('x') ? parse_number(digits.substr(1), 16) : parse_number(digits);
    if (code && (*code == 0 || *code > 0x10ffff || digits.size() == 16)) return true;
  }
  return text.contains('\0');
}

}  // namespace

XmlWriter::XmlWriter(std::string_view root) {
  open(root, root == "Error" || root == "PostResponse" ? "" : R"(xmlns="http://s3.amazonaws.com/doc/2006-03-01/")");
}

XmlWriter& XmlWriter::open(std::string_view name, std::string_view attributes) {
  text_.append("<").append(name).append(attributes.empty() ? "" : " ").append(attributes).append(">");
  open_.emplace_back(name);
  return *this;
}

XmlWriter& XmlWriter::close() {
  text_.append("</").append(open_.back()).append(">");
  open_.pop_back();
  return *this;
}

XmlWriter& XmlWriter::add(std::string_view name, std::string_view value) {
  if (!is_utf8(value)) return add(name, percent_encode(value, " /"));
  open(name);
  for (const char c : value) {
    constexpr std::array kEntities{"&lt;", "&gt;", "&amp;", "&quot;"};
    if (const std::size_t special = std::string_view("<>&\"").find(c); special < kEntities.size()) {
      text_ += kEntities[special];
    } else if (static_cast<unsigned char>(c) < ' ') {
      text_ += fmt::format("&#{};", static_cast<int>(c));
    } else {
      text_ += c;
    }
  }
  return close();
}

XmlWriter& XmlWriter::add_owner(std::string_view name, std::string_view attributes) {
  return open(name, attributes).add("ID", kOwner).add("DisplayName", kOwner).close();
}

HttpResponse XmlWriter::response(unsigned status) {
  while (!open_.empty()) close();
  return {status, {{"content-type", "application/xml"}}, std::move(text_)};
}

Result<pugi::xml_node> parse_xml(pugi::xml_document& document, std::string_view text, const char* root) {
  if (std::ranges::count(text, '<') > kMarkupMax || std::ranges::count(text, '=') > kMarkupMax)
    return reject(kMalformedXML, "the XML has too many elements");
  if (has_nul(text)) return reject(kMalformedXML, "the XML has an invalid character");
  // A key may consist of white space, and may contain a carriage return.
  constexpr unsigned kOptions = pugi::parse_cdata | pugi::parse_escapes | pugi::parse_ws_pcdata;
  const pugi::xml_parse_result parsed = document.load_buffer(text.data(), text.size(), kOptions, pugi::encoding_utf8);
  if (!parsed || !document.child(root))
    return reject(kMalformedXML, "the body must be well-formed XML with the root element {}", root);
  return document.child(root);
}

std::string text_in(pugi::xml_node element) {
  std::string text;
  for (const pugi::xml_node child : element.children()) text += child.value();
  return text;
}

}  // namespace gfs::s3
