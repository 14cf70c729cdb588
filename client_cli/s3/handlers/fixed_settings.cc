#include "client_cli/s3/handlers/fixed_settings.h"

#include <algorithm>

#include "client_cli/s3/data/payload.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

constexpr std::string_view kAllUsers = "http://acs.amazonaws.com/groups/global/AllUsers";

std::unexpected<Error> stays_public() {
  return reject(kNotImplemented, "all objects of this bucket are public: use `gfs-cli s3 public BUCKET off`");
}

Result<> check_fixed_value(const Call& call, std::string_view text) {
  const Fields& query = call.target.query;
  const char* name = query.contains("acl") ? "AccessControlPolicy" : "VersioningConfiguration";
  pugi::xml_document document;
  Result<pugi::xml_node> root = parse_xml(document, text, name);
  if (!root) return fail(std::move(root));
  if ((root->child("Status") && text_in(root->child("Status")) != "Suspended") ||
      text_in(root->child("MfaDelete")) == "Enabled")
    return reject(kNotImplemented, "versioning is not supported: use the trash or snapshots");
  if (call.has_public_acl && query.contains("acl")) {
    const auto is_public_read = [](const pugi::xml_node& grant) {
      return text_in(grant.child("Grantee").child("URI")) == kAllUsers && text_in(grant.child("Permission")) == "READ";
    };
    pugi::xml_node list = root->child("AccessControlList");
    if (!list.remove_child(list.find_child(is_public_read))) return stays_public();
  }
  const auto grants = root->child("AccessControlList").children("Grant");
  const auto is_owners = [](const pugi::xml_node& grant) {
    return text_in(grant.child("Grantee").child("ID")) == kOwner &&
           text_in(grant.child("Permission")) == "FULL_CONTROL";
  };
  const bool revokes_all = query.contains("acl") && grants.begin() == grants.end();
  if (revokes_all || !std::all_of(grants.begin(), grants.end(), is_owners))
    return reject(kNotImplemented, "ACLs are not supported: use `gfs-cli s3 public`, or an access key for the bucket");
  return {};
}

}  // namespace

Task<HttpResponse> get_fixed_setting(Call& call) {
  (void)co_await call.require_subject();
  if (call.target.query.contains("location")) co_return XmlWriter("LocationConstraint").response();
  if (call.target.query.contains("versioning")) co_return XmlWriter("VersioningConfiguration").response();
  XmlWriter xml("AccessControlPolicy");
  xml.add_owner().open("AccessControlList").open("Grant");
  if (call.has_public_acl && !call.target.key.empty()) {  // for a bucket, READ would mean listing
    xml.open("Grantee", R"(xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="Group")");
    xml.add("URI", kAllUsers).close();
    xml.add("Permission", "READ").close().open("Grant");
  }
  xml.add_owner("Grantee", R"(xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser")");
  co_return xml.add("Permission", "FULL_CONTROL").response();
}

Task<HttpResponse> change_fixed_setting(Call& call) {
  if (!(co_await call.require_subject()).writable) co_await reject(kAccessDenied, "this access key is read-only");
  if (call.has_public_acl && !call.header("x-amz-acl").empty()) co_await stays_public();
  if (const Bytes text = co_await read_document(call); !text.empty()) co_await check_fixed_value(call, text.view());
  co_return HttpResponse();
}

}  // namespace gfs::s3
