#include "base/monitoring/http_post.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <memory>

namespace gfs {

namespace {

constexpr const char* kCurlFile = "libcurl.so.4";
constexpr std::size_t kReplyKept = 4096;

// The libcurl of the tarball knows only Debian's location. The tarball's own list comes last.
constexpr std::array kAuthorityFiles{
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora and RHEL
    "/etc/pki/tls/certs/ca-bundle.crt",                   // their older releases
    "/etc/ssl/ca-bundle.pem",                             // SUSE
    "/etc/ssl/cert.pem",                                  // Alpine and others
    "/opt/gfs/share/ca-certificates.crt",
};

struct Curl {
  template <class Function>
  Function* symbol(const char* name) const {
    return library == nullptr ? nullptr : reinterpret_cast<Function*>(::dlsym(library, name));
  }

  void* library = ::dlopen(kCurlFile, RTLD_NOW | RTLD_LOCAL);
  decltype(&curl_easy_init) init = symbol<decltype(curl_easy_init)>("curl_easy_init");
  decltype(&curl_easy_cleanup) cleanup = symbol<decltype(curl_easy_cleanup)>("curl_easy_cleanup");
  decltype(&curl_easy_setopt) set = symbol<decltype(curl_easy_setopt)>("curl_easy_setopt");
  decltype(&curl_easy_getinfo) get = symbol<decltype(curl_easy_getinfo)>("curl_easy_getinfo");
  decltype(&curl_easy_perform) perform = symbol<decltype(curl_easy_perform)>("curl_easy_perform");
  decltype(&curl_easy_strerror) explain = symbol<decltype(curl_easy_strerror)>("curl_easy_strerror");
};

const Curl& loaded_curl() {
  static const Curl curl;
  return curl;
}

// Returns nullptr if libcurl's default is to be used. A file that exists but cannot be read is not skipped.
const char* find_authorities(const Curl& curl, CURL* request) {
  const auto exists = [](const char* path) { return ::access(path, F_OK) == 0; };
  const char* usual = nullptr;
  if (curl.get(request, CURLINFO_CAINFO, &usual) != CURLE_OK || usual == nullptr || exists(usual)) return nullptr;
  const auto* const found = std::ranges::find_if(kAuthorityFiles, exists);
  return found == kAuthorityFiles.end() ? nullptr : *found;
}

std::size_t keep_reply(char* data, std::size_t size, std::size_t count, void* reply) {
  std::string& body = static_cast<HttpReply*>(reply)->body;
  body.append(data, std::min(size * count, kReplyKept - body.size()));
  return size * count;
}

int is_stopped(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return *static_cast<const std::atomic<bool>*>(stop) ? 1 : 0;
}

}  // namespace

Result<> check_http_address(std::string_view address) {
  const std::string_view rest = address.substr(address.find("//") + 2);
  if (rest.empty() || rest.front() == '/') return fail(Code::invalid_argument, "the address has no host");
  if (std::ranges::any_of(rest, [](unsigned char one) { return one <= ' '; }))
    return fail(Code::invalid_argument, "the address has a space or a control character in it");
  return {};
}

void prepare_posts() {
  const Curl& curl = loaded_curl();
  if (curl.library != nullptr) curl.cleanup(curl.init());
}

Result<HttpReply> http_post(HttpPost post, const std::atomic<bool>& stop) {
  const Curl& curl = loaded_curl();
  if (curl.library == nullptr) return fail(Code::unavailable, "{} is missing: install the package libcurl4", kCurlFile);
  const std::unique_ptr<CURL, decltype(curl.cleanup)> request(curl.init(), curl.cleanup);
  if (!request) return fail(Code::unavailable, "libcurl cannot start");
  std::vector<curl_slist> headers(post.headers.size());
  for (std::size_t i = 0; i < headers.size(); ++i)
    headers[i] = {post.headers[i].data(), i + 1 < headers.size() ? &headers[i + 1] : nullptr};
  HttpReply reply;
  const auto set = [&](CURLoption option, auto value) { curl.set(request.get(), option, value); };
  set(CURLOPT_URL, post.address.c_str());
  if (const char* authorities = find_authorities(curl, request.get())) {
    set(CURLOPT_CAINFO, authorities);
    set(CURLOPT_PROXY_CAINFO, authorities);
  }
  set(CURLOPT_USERAGENT, "gfs/" GFS_VERSION);
  set(CURLOPT_HTTPHEADER, headers.data());
  set(CURLOPT_POSTFIELDS, post.body.c_str());
  set(CURLOPT_TIMEOUT_MS, static_cast<long>(to_ms(post.patience)));
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // does not wait for a silent name server
  set(CURLOPT_WRITEFUNCTION, &keep_reply);
  set(CURLOPT_WRITEDATA, &reply);
  set(CURLOPT_XFERINFOFUNCTION, &is_stopped);
  set(CURLOPT_XFERINFODATA, &stop);
  set(CURLOPT_NOPROGRESS, 0L);
  if (const CURLcode code = curl.perform(request.get()); code != CURLE_OK)
    return fail(Code::unavailable, "{}", curl.explain(code));
  curl.get(request.get(), CURLINFO_RESPONSE_CODE, &reply.status);
  return reply;
}

Result<> post_json(const std::string& address, const std::string& json, Duration patience,
                   const std::atomic<bool>& stop) {
  Result<HttpReply> reply = http_post({.address = address, .body = json, .patience = patience}, stop);
  if (!reply) return fail(std::move(reply));
  if (reply->status / 100 != 2) return fail(Code::unavailable, "the reply has the HTTP status {}", reply->status);
  return {};
}

}  // namespace gfs
