// A file, directory or link as ls and stat give it with --json. The field names are frozen (tests/cli/verbs_test.cc).
#pragma once

#include "client_cli/cli/output/output.h"
#include "client_cli/client/filesystem.h"

namespace gfs::cli {

// As ls and stat call it.
inline std::string_view type_text(client::FileType type) {
  return type == client::FileType::directory ? "dir" : type == client::FileType::link ? "link" : "file";
}

// The same, but a special file is named by its kind.
inline std::string_view type_text(const client::FileInfo& info) {
  switch (info.special) {
    case bus::SpecialFile::fifo:
      return "fifo";
    case bus::SpecialFile::socket:
      return "socket";
    case bus::SpecialFile::character_device:
      return "chardev";
    case bus::SpecialFile::block_device:
      return "blockdev";
    case bus::SpecialFile::none:
      break;
  }
  return type_text(info.type);
}

inline Json file_json(const client::FileInfo& info) {
  Json json{{"path", info.path},        {"type", type_text(info.type)},
            {"size", info.size},        {"replicas", info.replicas},
            {"chunks", info.chunks},    {"mtime_ms", info.mtime_ms},
            {"inode", hex(info.inode)}, {"mode", nullptr},
            {"uid", nullptr},           {"gid", nullptr},
            {"mtime_ns", info.mtime_ns}};
  if (info.mode >= 0) json["mode"] = fmt::format("{:04o}", info.mode);
  if (info.uid >= 0) json["uid"] = info.uid;
  if (info.gid >= 0) json["gid"] = info.gid;
  if (info.type == client::FileType::link) json["target"] = info.target;
  if (info.special != bus::SpecialFile::none) json["special"] = type_text(info);
  return json;
}

inline std::string_view ack_text(bus::AckMode ack) { return ack == bus::AckMode::primary ? "primary" : "all"; }

}  // namespace gfs::cli
