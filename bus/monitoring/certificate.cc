#include "bus/monitoring/certificate.h"

#include <fcntl.h>
#include <gnutls/x509.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <fstream>
#include <iterator>

#include "base/random.h"

namespace gfs::bus {

namespace {

constexpr long kValidSeconds = 100L * 365 * 24 * 3600;  // whoever trusts it trusts this file

constexpr long kLateClock = 24L * 3600;

bool sign(gnutls_x509_crt_t made, gnutls_x509_privkey_t key) {
  const std::time_t now = std::time(nullptr);
  // Firefox refuses two certificates with one name and one number.
  const std::uint64_t serial = (Random::seed_from_machine() & 0x7fffffffffffff7f) | 0x0100000000000001;
  return gnutls_x509_crt_set_version(made, 3) == 0 && gnutls_x509_crt_set_serial(made, &serial, sizeof serial) == 0 &&
         gnutls_x509_crt_set_activation_time(made, std::max(now - kLateClock, 0L)) == 0 &&
         gnutls_x509_crt_set_expiration_time(made, now + kValidSeconds) == 0 &&
         gnutls_x509_crt_set_key(made, key) == 0 && gnutls_x509_crt_set_dn(made, "CN=gfs", nullptr) == 0 &&
         gnutls_x509_crt_set_subject_alt_name(made, GNUTLS_SAN_DNSNAME, "gfs", 3, GNUTLS_FSAN_SET) == 0 &&
         gnutls_x509_crt_sign2(made, made, key, GNUTLS_DIG_SHA256, 0) == 0;
}

// With GnuTLS, which libmicrohttpd brings. Empty: it could not.
std::string make_text() {
  gnutls_x509_privkey_t key = nullptr;
  gnutls_x509_crt_t certificate = nullptr;
  gnutls_datum_t certificate_pem{}, key_pem{};
  const bool made =
      gnutls_x509_privkey_init(&key) == 0 && gnutls_x509_crt_init(&certificate) == 0 &&
      gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0) == 0 &&
      sign(certificate, key) && gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, &certificate_pem) == 0 &&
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

}  // namespace

Result<std::string> certificate_in(const std::string& path) {
  if (std::ifstream file(path); file) return std::string(std::istreambuf_iterator<char>(file), {});
  std::string text = make_text();
  if (text.empty()) return fail(Code::internal, "{}: GnuTLS makes no certificate", path);
  const std::string half = path + ".tmp";
  const int file = ::open(half.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  const bool written =
      file >= 0 && ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size()) && ::fsync(file) == 0;
  const bool closed = file >= 0 && ::close(file) == 0;
  if (written && closed && ::rename(half.c_str(), path.c_str()) == 0) return text;
  return fail(Code::io_error, "{} cannot be written: {}", path, std::strerror(errno));
}

}  // namespace gfs::bus
