#include "client_cli/s3/handlers/fixed_settings.h"

#include <algorithm>

#include "client_cli/s3/data/payload.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

Result<> check_fixed_value(const Fields& query, std::string_view text) {
  const char* name = query.contains("acl") ? "AccessControlPolicy" : "VersioningConfiguration";
  pugi::xml_document document;
  Result<pugi::xml_node> root = parse_xml(document, text, name);
  if (!root) return fail(std::move(root));
  if ((root->child("Status") && text_in(root->child("Status")) != "Suspended") ||
      text_in(root->child("MfaDelete")) == "Enabled")
    return reject(kNotImplemented, "versioning is not supported: use the trash or snapshots");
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
  xml.add_owner("Grantee", R"(xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="CanonicalUser")");
  co_return xml.add("Permission", "FULL_CONTROL").response();
}

Task<HttpResponse> change_fixed_setting(Call& call) {
  if (!(co_await call.require_subject()).writable) co_await reject(kAccessDenied, "this access key is read-only");
  if (const Bytes text = co_await read_document(call); !text.empty())
    co_await check_fixed_value(call.target.query, text.view());
  co_return HttpResponse();
}

}  // namespace gfs::s3
