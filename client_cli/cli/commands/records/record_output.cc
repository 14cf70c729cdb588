#include "client_cli/cli/commands/records/record_output.h"

#include "bus/codec/base64.h"
#include "client_cli/transfer/transfer.h"

namespace gfs::cli {

namespace {

using client::Record;

std::string length_prefix(std::size_t size) {
  std::string prefix;
  for (int shift = 24; shift >= 0; shift -= 8) prefix += static_cast<char>(size >> shift);
  return prefix;
}

// JSON strings cannot hold arbitrary bytes: a record that is not UTF-8 is encoded as base64.
Json record_json(const std::string& path, const Record& record) {
  Json json{{"path", path}, {"offset", record.offset}, {"length", record.bytes.size()}};
  const bool text = is_utf8(record.bytes.view());
  json["record"] = text ? record.bytes.str() : base64(record.bytes.view());
  if (!text) json["base64"] = true;
  return json;
}

}  // namespace

std::string record_text(const std::string& path, const Record& record, bool json, bool length_prefixed) {
  if (json) {
    Json whole{{"v", 1}};
    whole.update(record_json(path, record));
    return json_text(whole) + "\n";
  }
  if (length_prefixed) return length_prefix(record.bytes.size()) + record.bytes.str();
  return record.bytes.str() + "\n";
}

std::string job_text(const std::string& queue, const client::Job& job, bool json, bool length_prefixed) {
  if (job.path.empty() || !json) return record_text(queue, job, json, length_prefixed);
  return json_text(with_raw_bytes({{"v", 1}, {"path", job.path}, {"job", job.id().text()}, {"tries", job.tries()}})) +
         "\n";
}

void print_record(Output& out, const std::string& path, const Record& record, bool length_prefixed) {
  out.data(record_text(path, record, out.json(), length_prefixed));
}

}  // namespace gfs::cli
