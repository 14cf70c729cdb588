#include "bus/monitoring/certificate.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gnutls/x509.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>

#include "base/log.h"
#include "base/random.h"
#include "bus/security/key_file.h"

namespace gfs::bus {

namespace {

constexpr long kValidSeconds = 100L * 365 * 24 * 3600;  // clients pin this certificate, so it need not expire

constexpr long kLateClock = 24L * 3600;

constexpr std::size_t kPemMax = 256 << 10;

// A name that a certificate cannot hold is left out.
void add_certified_name(gnutls_x509_crt_t made, const std::string& name) {
  if (name.empty() || name == "0.0.0.0" || name == "::") return;
  std::array<char, sizeof(in6_addr)> ip{};
  const unsigned size = ::inet_pton(AF_INET, name.c_str(), ip.data()) == 1    ? sizeof(in_addr)
                        : ::inet_pton(AF_INET6, name.c_str(), ip.data()) == 1 ? sizeof(in6_addr)
                                                                              : 0;
  if (size > 0) {
    (void)gnutls_x509_crt_set_subject_alt_name(made, GNUTLS_SAN_IPADDRESS, ip.data(), size, GNUTLS_FSAN_APPEND);
  } else {
    (void)gnutls_x509_crt_set_subject_alt_name(made, GNUTLS_SAN_DNSNAME, name.data(),
                                               static_cast<unsigned>(name.size()), GNUTLS_FSAN_APPEND);
  }
}

bool sign(gnutls_x509_crt_t made, gnutls_x509_privkey_t key, const std::string& host) {
  utsname system{};
  (void)::uname(&system);
  for (const std::string& name : {host, std::string(system.nodename)}) add_certified_name(made, name);
  const std::time_t now = std::time(nullptr);
  // Firefox rejects two certificates with the same issuer and serial number.
  const std::uint64_t serial = (Random::seed_from_machine() & 0x7fffffffffffff7f) | 0x0100000000000001;
  return gnutls_x509_crt_set_version(made, 3) == 0 && gnutls_x509_crt_set_serial(made, &serial, sizeof serial) == 0 &&
         gnutls_x509_crt_set_activation_time(made, std::max(now - kLateClock, 0L)) == 0 &&
         gnutls_x509_crt_set_expiration_time(made, now + kValidSeconds) == 0 &&
         gnutls_x509_crt_set_key(made, key) == 0 && gnutls_x509_crt_set_dn(made, "CN=gfs", nullptr) == 0 &&
         gnutls_x509_crt_set_subject_alt_name(made, GNUTLS_SAN_DNSNAME, "gfs", 3, GNUTLS_FSAN_APPEND) == 0 &&
         gnutls_x509_crt_sign2(made, made, key, GNUTLS_DIG_SHA256, 0) == 0;
}

// Generates the PEM text with GnuTLS, which libmicrohttpd already depends on. Returns an empty string on failure.
std::string make_text(const std::string& host) {
  gnutls_x509_privkey_t key = nullptr;
  gnutls_x509_crt_t certificate = nullptr;
  gnutls_datum_t certificate_pem{}, key_pem{};
  const bool made =
      gnutls_x509_privkey_init(&key) == 0 && gnutls_x509_crt_init(&certificate) == 0 &&
      gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) == 0 &&
      sign(certificate, key, host) &&
      gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, &certificate_pem) == 0 &&
      gnutls_x509_privkey_export2_pkcs8(key, GNUTLS_X509_FMT_PEM, nullptr, GNUTLS_PKCS_PLAIN, &key_pem) == 0;
  std::string text;
  for (const gnutls_datum_t& part : {certificate_pem, key_pem}) {
    if (made) text.append(part.data, part.data + part.size);
    gnutls_free(part.data);
  }
  gnutls_x509_crt_deinit(certificate);
  gnutls_x509_privkey_deinit(key);
  return text;
}

Result<std::string> create_pem(const std::string& path, const std::string& host) {
  std::string text = make_text(host);
  if (text.empty()) return fail(Code::internal, "GnuTLS cannot generate a certificate for {}", path);
  const std::string half = path + ".tmp";
  const int file = ::open(half.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  const bool written =
      file >= 0 && ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) && ::fsync(file) == 0;
  const bool closed = file >= 0 && ::close(file) == 0;
  if (written && closed && ::rename(half.c_str(), path.c_str()) == 0) return text;
  return fail(Code::io_error, "{} cannot be written: {}", path, std::strerror(errno));
}

Result<std::string> read_pem(const std::string& path) {
  std::string text(kPemMax, '\0');
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  const ssize_t size = file < 0 ? -1 : ::read(file, text.data(), text.size());
  const int why = errno;
  if (file >= 0) ::close(file);
  if (size < 0) {
    return fail(Code::io_error, "{} cannot be read: {}{}", path, std::strerror(why),
                why == EACCES ? ". Give the file to the user that runs this daemon" : "");
  }
  return text.substr(0, static_cast<std::size_t>(size));
}

Result<> check_pem(const std::string& path, std::string text) {
  const gnutls_datum_t pem{reinterpret_cast<unsigned char*>(text.data()), static_cast<unsigned>(text.size())};
  gnutls_certificate_credentials_t credentials = nullptr;
  int status = gnutls_certificate_allocate_credentials(&credentials);
  if (status >= 0) {
    status = gnutls_certificate_set_x509_key_mem(credentials, &pem, &pem, GNUTLS_X509_FMT_PEM);
    gnutls_certificate_free_credentials(credentials);
  }
  if (status >= 0) return {};
  return fail(Code::invalid_argument, "{} must contain a certificate and its unencrypted key, as PEM: {}", path,
              gnutls_strerror(status));
}

}  // namespace

Result<std::string> certificate_in(const std::string& path, const std::string& host) {
  // A file that cannot be read, or a link whose target is missing, is still the operator's.
  if (struct stat there{}; ::lstat(path.c_str(), &there) != 0 && errno == ENOENT) return create_pem(path, host);
  Result<std::string> text = read_pem(path);
  if (!text) return text;
  if (Result<> usable = check_pem(path, *text); !usable) return fail(std::move(usable));
  return text;
}

Result<std::string> certificate_or_copy(const std::string& path, const std::string& host) {
  Result<std::string> text = certificate_in(path, host);
  struct stat there{};
  if (::lstat(path.c_str(), &there) != 0 || !S_ISREG(there.st_mode) || ::access(path.c_str(), R_OK) != 0) return text;
  Result<std::string> copy = read_private_file(path + ".copy");
  if (text && (!copy || *copy != *text)) (void)write_private_file(path + ".copy", *text, true);
  if (text || !copy || !check_pem(path, *copy)) return text;
  log::error("certificate_damaged", {{"why", text.error().message}, {"then", "the last good one is used"}});
  return copy;
}

}  // namespace gfs::bus
