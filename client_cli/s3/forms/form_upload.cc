#include "client_cli/s3/forms/form_upload.h"

#include "client_cli/s3/forms/form_decoder.h"
#include "client_cli/s3/forms/form_policy.h"
#include "client_cli/s3/protocol/description.h"
#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/tags.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/protocol/xml.h"

namespace gfs::s3 {

namespace {

constexpr std::size_t kFieldsPiece = 8 << 10, kFilePiece = 64 << 10;
constexpr std::string_view kFilenameVariable = "${filename}";
constexpr auto kSignatureFields =
    std::to_array<std::string_view>({"x-amz-algorithm", "x-amz-credential", "x-amz-date", "x-amz-signature"});

struct FormBody {
  Source source;
  FormDecoder decoder;
  std::string file = {};  // decoded, and not returned yet
  std::uint64_t returned = 0;
  SizeRange sizes = {};
};

Task<> decode_more(FormBody& body, std::size_t size) {
  const Bytes piece = co_await body.source(size);
  if (piece.empty()) co_await reject(kMalformedPOSTRequest, "the form ends before its last delimiter");
  co_await body.decoder.decode(piece.view(), body.file);
}

Task<Bytes> read_form_file(std::shared_ptr<FormBody> body, std::size_t size) {
  while (body->file.size() < size && !body->decoder.has_whole_file()) co_await decode_more(*body, kFilePiece);
  const std::uint64_t known = body->returned + body->file.size();
  if (known > body->sizes.most)
    co_await reject(kEntityTooLarge, "the policy allows at most {} bytes", body->sizes.most);
  if (body->decoder.has_whole_file() && known < body->sizes.least)
    co_await reject(kEntityTooSmall, "the policy requires at least {} bytes", body->sizes.least);
  std::string piece = std::exchange(body->file, body->file.substr(std::min(size, body->file.size())));
  piece.resize(std::min(size, piece.size()));
  body->returned += piece.size();
  co_return Bytes::of(std::move(piece));
}

Result<> insert_filename(Fields& fields, std::string_view filename) {
  std::size_t added = 0;
  for (auto& [name, value] : fields) {
    if (name != "key" && name != "content-disposition" && !name.starts_with("x-amz-meta-")) continue;
    for (std::size_t at = value.find(kFilenameVariable); at != value.npos;
         at = value.find(kFilenameVariable, at + filename.size())) {
      if ((added += filename.size()) > FormDecoder::kFieldsMax)
        return reject(kMalformedPOSTRequest, "the file's name makes the fields of the form too long");
      value.replace(at, kFilenameVariable.size(), filename);
    }
  }
  return {};
}

// The policy covers only fields, so a header that asks for something can be neither obeyed nor ignored.
Result<> check_no_options(const Fields& headers) {
  constexpr auto kLabels = std::to_array<std::string_view>({"x-amz-date", "x-amz-user-agent", "x-amz-content-sha256"});
  for (const auto& [name, value] : headers) {
    if ((name.starts_with("if-") || name.starts_with("x-amz-")) && std::ranges::count(kLabels, name) == 0)
      return reject(kInvalidRequest, "{} must be a field of the form, not a header", name);
  }
  return {};
}

// Other fields are only data of the page.
Result<Fields> headers_of_form(const Fields& fields) {
  Fields headers;
  for (const auto& [name, value] : fields) {
    const bool is_header = name.starts_with("x-amz-") || name.starts_with("if-") || name == "content-md5" ||
                           std::ranges::count(kContentHeaders, name) > 0;
    if (is_header && std::ranges::count(kSignatureFields, name) == 0) headers[name] = value;
    if (name == "acl") headers["x-amz-acl"] = value;
  }
  if (headers.contains("x-amz-copy-source")) return reject(kInvalidArgument, "a form cannot copy an object");
  if (!fields.contains("tagging")) return headers;
  Result<std::string> tags = tags_in_xml(field(fields, "tagging"), kObjectTagsMax);
  if (!tags) return fail(std::move(tags));
  headers["x-amz-tagging"] = tags_as_header(*tags);
  return headers;
}

}  // namespace

bool is_form_upload(const HttpRequest& request, const Target& target) {
  return request.method == "POST" && !target.bucket.empty() && target.key.empty() && target.query.empty() &&
         lowercase(field(request.headers, "content-type")).starts_with("multipart/form-data");
}

Task<FormUpload> FormUpload::open(const Settings& settings, HttpRequest& request, Target& target, WallMs now) {
  co_await check_no_options(request.headers);
  FormDecoder decoder = co_await FormDecoder::of(field(request.headers, "content-type"));
  const auto body = std::make_shared<FormBody>(request.body, std::move(decoder));
  while (!body->decoder.has_all_fields()) co_await decode_more(*body, kFieldsPiece);
  Fields fields = body->decoder.fields();
  FormUpload form;
  if (settings.access_keys) form.signer_ = co_await authenticate_form(fields, co_await settings.access_keys());
  if (!fields.contains("key")) co_await reject(kInvalidArgument, "the form needs a field named key, before the file");
  if (fields["key"].contains(kFilenameVariable) && body->decoder.filename().empty())
    co_await reject(kInvalidArgument, "no file was chosen");
  form.bucket_ = fields["bucket"] = target.bucket;
  co_await insert_filename(fields, body->decoder.filename());
  form.key_ = fields["key"];
  if (fields.contains("policy")) body->sizes = co_await check_policy(fields, now);
  co_await check_key(form.key_);
  form.location_ = fmt::format("{}/{}", without_slash(target.sent_path), percent_encode(form.key_, "/"));
  form.redirect_ = field(fields, fields.contains("success_action_redirect") ? "success_action_redirect" : "redirect");
  form.status_ = field(fields, "success_action_status");
  if (!is_header_value(form.redirect_)) co_await reject(kInvalidArgument, "the redirect has an invalid character");

  request.method = "PUT";
  request.headers = co_await headers_of_form(fields);
  request.body = [body](std::size_t size) { return read_form_file(body, size); };
  target.key = form.key_;
  co_return form;
}

HttpResponse FormUpload::respond(HttpResponse stored) const {
  const std::string etag = stored.headers["etag"];
  stored.status = status_ == "200" ? 200 : 204;
  stored.headers["location"] = location_;
  if (!redirect_.empty()) {
    const std::size_t fragment = std::min(redirect_.find('#'), redirect_.size());
    const std::string page = redirect_.substr(0, fragment);
    stored.status = 303;
    stored.headers["location"] =
        fmt::format("{}{}bucket={}&key={}&etag={}{}", page, page.contains('?') ? '&' : '?', percent_encode(bucket_),
                    percent_encode(key_), percent_encode(etag), redirect_.substr(fragment));
  } else if (status_ == "201") {
    XmlWriter xml("PostResponse");
    HttpResponse created =
        xml.add("Location", location_).add("Bucket", bucket_).add("Key", key_).add("ETag", etag).response(201);
    created.headers.merge(stored.headers);
    return created;
  }
  return stored;
}

}  // namespace gfs::s3
