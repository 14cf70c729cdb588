#include "client_cli/s3/server/exchange.h"

#include <netinet/in.h>

#include <cstring>

#include "base/log.h"
#include "client_cli/s3/protocol/errors.h"
#include "client_cli/s3/protocol/text.h"
#include "client_cli/s3/server/connections.h"

namespace gfs::s3 {

namespace {

// Most clients miss a response that comes while they are sending, so an unwanted body is discarded first. The second
// limit applies if the handler had accepted the request.
constexpr std::uint64_t kUnreadMax = 64 << 20, kAbandonedMax = 6ull << 30;
constexpr std::uint64_t kSendBlock = 128 << 10;

MHD_Result collect_header(void* headers, MHD_ValueKind, const char* name, const char* value) {
  const auto [entry, is_new] = static_cast<Fields*>(headers)->try_emplace(lowercase(name));
  entry->second.append(is_new ? "" : ",").append(trimmed(value == nullptr ? "" : value));
  return MHD_YES;
}

// Some clients compare names with case. Those of Amazon's own headers are lowercase.
std::string usual_spelling(std::string name) {
  if (name == "etag") return "ETag";
  if (name.starts_with("x-amz-")) return name;
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (i == 0 || name[i - 1] == '-') name[i] = static_cast<char>(std::toupper(name[i]));
  }
  return name;
}

// Identifies the client's machine. A machine can choose the second half of its IPv6 address, so that is left out.
std::string peer_of(MHD_Connection* connection) {
  const MHD_ConnectionInfo* info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
  if (info == nullptr) return {};
  if (info->client_addr->sa_family != AF_INET6)
    return std::to_string(reinterpret_cast<const sockaddr_in*>(info->client_addr)->sin_addr.s_addr);
  const in6_addr& address = reinterpret_cast<const sockaddr_in6*>(info->client_addr)->sin6_addr;
  return {reinterpret_cast<const char*>(&address),
          IN6_IS_ADDR_V4MAPPED(&address) ? sizeof address : sizeof address / 2};
}

std::unexpected<Error> client_gone() {
  return reject(kIncompleteBody, "the connection was closed before the end of the body");
}

}  // namespace

MHD_Result Exchange::proceed(const char* method, const char* data, std::size_t& size) {
  if (connection_ == nullptr) return MHD_NO;
  if (!std::exchange(started_, true)) {
    start(method);
    if (!awaits_permission_) return MHD_YES;
  }
  if (awaits_permission_) {
    if (response_) return respond();
    awaits_permission_ = !is_read_;
    return is_read_ ? MHD_YES : suspend();
  }
  if (size > 0) return take_body(data, size);
  has_ended_ = true;
  if (reader_) deliver();
  return response_ ? respond() : suspend();
}

void Exchange::end() {
  resume();
  connection_ = nullptr;
  if (auto reader = std::exchange(reader_, std::nullopt)) reader->set(client_gone());
}

void Exchange::start(const char* method) {
  const std::shared_ptr<Exchange> self = shared_from_this();
  HttpRequest request{
      method, target_, {}, [self](std::size_t size) { return self->read_body(size); }, peer_of(connection_)};
  MHD_get_connection_values(connection_, MHD_HEADER_KIND, &collect_header, &request.headers);
  const std::uint64_t length = parse_number(field(request.headers, "content-length")).value_or(0);
  const bool has_body = length > 0 || request.headers.contains("transfer-encoding");
  awaits_permission_ = length > kUnreadMax || (has_body && request.headers.contains("expect"));
  host_.tasks.spawn(host_.handle(std::move(request)), [self](Result<HttpResponse> response) {
    self->response_ = std::move(response).value_or(HttpResponse{kInternalError.status});
    self->resume();
  });
}

Task<Bytes> Exchange::read_body(std::size_t size) {
  if (has_ended_ && discarded_ == 0) co_return Bytes();
  if (connection_ == nullptr || response_) co_await client_gone();
  is_read_ = true;
  wanted_ = size;
  Future<Bytes> bytes = reader_.emplace().future();
  resume();
  co_return co_await std::move(bytes);
}

MHD_Result Exchange::take_body(const char* data, std::size_t& size) {
  while (size > 0 && reader_) {
    const std::size_t count = std::min(size, wanted_ - received_.size());
    if (received_.size() / Connections::kProgressStep != (received_.size() + count) / Connections::kProgressStep)
      host_.note_progress(connection_);
    received_.reserve(wanted_);
    received_.append(data, count);
    data += count;
    size -= count;
    if (received_.size() == wanted_) deliver();
  }
  if (response_) discarded_ += std::exchange(size, 0);
  if (discarded_ > (is_read_ ? kAbandonedMax : kUnreadMax)) return MHD_NO;
  return size > 0 ? suspend() : MHD_YES;
}

// The handler may continue inside this call, and start its next read.
void Exchange::deliver() { std::exchange(reader_, std::nullopt)->set(Bytes::of(std::exchange(received_, {}))); }

MHD_Result Exchange::respond() {
  MHD_Response* response = nullptr;
  if (response_->stream || response_->length > 0u) {
    const std::uint64_t length = response_->length.value_or(MHD_SIZE_UNKNOWN);
    const auto read = [](void* self, std::uint64_t, char* buffer, std::size_t size) {
      return static_cast<Exchange*>(self)->fill(buffer, size);
    };
    response = MHD_create_response_from_callback(length, response_->stream ? std::min(length, kSendBlock) : 1, read,
                                                 this, nullptr);
  } else {
    response = MHD_create_response_from_buffer(response_->body.size(), response_->body.data(), MHD_RESPMEM_PERSISTENT);
  }
  if (response == nullptr) return MHD_NO;
  // libmicrohttpd refuses an empty value.
  for (const auto& [name, value] : response_->headers)
    MHD_add_response_header(response, usual_spelling(name).c_str(), value.empty() ? " " : value.c_str());
  const MHD_Result queued = MHD_queue_response(connection_, response_->status, response);
  MHD_destroy_response(response);
  return queued;
}

ssize_t Exchange::fill(char* buffer, std::size_t size) {
  if (connection_ == nullptr || !response_->stream) return MHD_CONTENT_READER_END_WITH_ERROR;
  if (unsent_.empty() && stream_end_ == 0 && !std::exchange(is_fetching_, true)) {
    unsent_ = {};
    host_.tasks.spawn(response_->stream(), [self = shared_from_this()](Result<Bytes> piece) {
      if (!piece) log::write_limited(log::Level::warn, "s3_download_failed", {{"why", piece.error().text()}});
      self->is_fetching_ = false;
      self->unsent_ = piece.value_or(Bytes());
      if (self->unsent_.empty())
        self->stream_end_ = piece ? MHD_CONTENT_READER_END_OF_STREAM : MHD_CONTENT_READER_END_WITH_ERROR;
      self->resume();
    });
  }
  if (is_fetching_) suspend();
  if (unsent_.empty()) return stream_end_;
  size = std::min(size, unsent_.size());
  std::memcpy(buffer, unsent_.data(), size);
  unsent_ = unsent_.slice(size);
  return static_cast<ssize_t>(size);
}

MHD_Result Exchange::suspend() {
  if (!std::exchange(suspended_, true)) MHD_suspend_connection(connection_);
  return MHD_YES;
}

void Exchange::resume() {
  if (!std::exchange(suspended_, false)) return;
  MHD_resume_connection(connection_);
  host_.note_progress(connection_);
  host_.wake();
}

}  // namespace gfs::s3
