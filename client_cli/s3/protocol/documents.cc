#include "client_cli/s3/protocol/documents.h"

#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

constexpr std::size_t kDeletedMax = 1000;

}  // namespace

Result<PartList> parse_part_list(std::string_view text) {
  pugi::xml_document document;
  Result<pugi::xml_node> root = parse_xml(document, text, "CompleteMultipartUpload");
  if (!root) return fail(std::move(root));
  PartList list;
  for (const pugi::xml_node element : root->children("Part")) {
    const std::uint64_t number = parse_number(trimmed(text_in(element.child("PartNumber")))).value_or(0);
    if (number == 0 || number > kPartsMax) return reject(kInvalidPart, "a part number must be from 1 to {}", kPartsMax);
    if (!list.empty() && number <= list.rbegin()->first)
      return reject(kInvalidPartOrder, "the part numbers must be ascending");
    ListedPart& part = list[number];
    part.etag = trimmed(text_in(element.child("ETag")));
    for (const Algorithm algorithm : kChecksumAlgorithms) {
      const std::string checksum = text_in(element.child(("Checksum" + algorithm_name(algorithm)).c_str()));
      if (!checksum.empty()) part = {part.etag, algorithm, checksum};
    }
  }
  if (list.empty()) return reject(kMalformedXML, "an upload needs at least one part");
  return list;
}

Result<Deletions> parse_deletions(std::string_view text) {
  pugi::xml_document document;
  Result<pugi::xml_node> root = parse_xml(document, text, "Delete");
  if (!root) return fail(std::move(root));
  Deletions all{.quiet = root->child("Quiet").text().as_bool()};
  for (const pugi::xml_node object : root->children("Object")) {
    const std::string version = text_in(object.child("VersionId"));
    if ((!version.empty() && version != "null") || object.child("Size") || object.child("LastModifiedTime"))
      return reject(kNotImplemented, "versions, and conditions on the size or the time, are not supported");
    if (!object.child("Key")) return reject(kMalformedXML, "an object has no key");
    Fields& conditions = all.keys.emplace_back(text_in(object.child("Key")), Fields()).second;
    if (object.child("ETag")) conditions["if-match"] = text_in(object.child("ETag"));
  }
  if (all.keys.empty() || all.keys.size() > kDeletedMax)
    return reject(kMalformedXML, "one request deletes 1 to {} objects", kDeletedMax);
  return all;
}

}  // namespace gfs::s3
