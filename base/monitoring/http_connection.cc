#include "base/monitoring/http_connection.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace gfs {

namespace {

constexpr const char* kCurlFile = "libcurl.so.4";
constexpr std::size_t kReplyKept = 4096;

// The libraries of the tarball know only Debian's location. The tarball's own list comes last.
constexpr std::array kAuthorityFiles{
    "/etc/ssl/certs/ca-certificates.crt",                 // Debian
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

std::size_t keep_reply(char* data, std::size_t size, std::size_t count, void* reply) {
  std::string& body = static_cast<HttpReply*>(reply)->body;
  body.append(data, std::min(size * count, kReplyKept - body.size()));
  return size * count;
}

int is_given_up(void* gives_up, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return (*static_cast<const std::function<bool()>*>(gives_up))() ? 1 : 0;
}

}  // namespace

// A file that exists but cannot be read is not skipped.
const char* system_authorities() {
  const auto* const found =
      std::ranges::find_if(kAuthorityFiles, [](const char* path) { return ::access(path, F_OK) == 0; });
  return found == kAuthorityFiles.end() ? nullptr : *found;
}

Result<HttpConnection> HttpConnection::create(const Settings& settings) {
  const Curl& curl = loaded_curl();
  if (curl.library == nullptr) return fail(Code::unavailable, "{} is missing: install the package libcurl4", kCurlFile);
  Handle handle(curl.init(), curl.cleanup);
  if (!handle) return fail(Code::unavailable, "libcurl cannot start");
  const auto set = [&](CURLoption option, auto value) { curl.set(handle.get(), option, value); };
  if (const char* authorities = system_authorities()) {
    set(CURLOPT_CAINFO, authorities);
    set(CURLOPT_PROXY_CAINFO, authorities);
  }
  if (!settings.authorities.empty()) {
    set(CURLOPT_CAINFO, settings.authorities.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  if (!settings.user.empty()) {
    set(CURLOPT_USERNAME, settings.user.c_str());
    set(CURLOPT_PASSWORD, settings.password.c_str());
  }
  set(CURLOPT_USERAGENT, "gfs/" GFS_VERSION);
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // does not wait for a silent name server
  set(CURLOPT_WRITEFUNCTION, &keep_reply);
  set(CURLOPT_XFERINFOFUNCTION, &is_given_up);
  return HttpConnection(std::move(handle));
}

Result<HttpReply> HttpConnection::post(HttpPost request, const std::function<bool()>& gives_up) {
  const Curl& curl = loaded_curl();
  std::vector<curl_slist> headers(request.headers.size());
  for (std::size_t i = 0; i < headers.size(); ++i)
    headers[i] = {request.headers[i].data(), i + 1 < headers.size() ? &headers[i + 1] : nullptr};
  HttpReply reply;
  const auto set = [&](CURLoption option, auto value) { curl.set(handle_.get(), option, value); };
  set(CURLOPT_URL, request.address.c_str());
  set(CURLOPT_HTTPHEADER, headers.data());
  set(CURLOPT_POSTFIELDS, request.body.c_str());
  set(CURLOPT_TIMEOUT_MS, static_cast<long>(to_ms(request.patience)));
  set(CURLOPT_WRITEDATA, &reply);
  set(CURLOPT_XFERINFODATA, &gives_up);
  set(CURLOPT_NOPROGRESS, 0L);
  const CURLcode code = curl.perform(handle_.get());
  set(CURLOPT_NOPROGRESS, 1L);  // `gives_up` does not outlive this call
  if (code != CURLE_OK) return fail(Code::unavailable, "{}", curl.explain(code));
  curl.get(handle_.get(), CURLINFO_RESPONSE_CODE, &reply.status);
  return reply;
}

}  // namespace gfs
