#include "client_cli/mount/status.h"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <utility>

namespace gfs::mount {

namespace {

using bus::Attributes;
using bus::FileType;
using bus::SpecialFile;

constexpr std::int64_t kNsPerSecond = 1'000'000'000, kNsPerMs = 1'000'000;
constexpr std::int64_t kSecondsMax = ((1LL << 43) - 1) / 1000 - 1;  // an inode stores milliseconds in 44 bits
constexpr std::array<std::pair<SpecialFile, std::uint32_t>, 5> kFileTypes{{{SpecialFile::none, S_IFREG},
                                                                           {SpecialFile::fifo, S_IFIFO},
                                                                           {SpecialFile::socket, S_IFSOCK},
                                                                           {SpecialFile::character_device, S_IFCHR},
                                                                           {SpecialFile::block_device, S_IFBLK}}};

std::int64_t floor_divide(std::int64_t value, std::int64_t by) { return value / by - (value % by < 0 ? 1 : 0); }

std::int64_t ns_of(timespec time, std::int64_t now_ns) {
  if (time.tv_nsec == UTIME_NOW) return now_ns;
  return std::clamp<std::int64_t>(time.tv_sec, -kSecondsMax, kSecondsMax) * kNsPerSecond + time.tv_nsec;
}

timespec timespec_of(std::int64_t ns) {
  const std::int64_t seconds = floor_divide(ns, kNsPerSecond);
  return {.tv_sec = seconds, .tv_nsec = (ns % kNsPerSecond + kNsPerSecond) % kNsPerSecond};
}

void set_mtime(Attributes& attributes, std::int64_t ns) {
  attributes.mtime_ms = floor_divide(ns, kNsPerMs);
  attributes.mtime_ns = static_cast<std::uint32_t>(ns - attributes.mtime_ms * kNsPerMs);
}

std::uint32_t value_or(std::int64_t value, std::uint32_t otherwise) {
  return value == Attributes::kKeep ? otherwise : static_cast<std::uint32_t>(value);
}

}  // namespace

void AttributeChange::add(const StatusChange& change, std::int64_t now_ns) {
  if (change.mode) attributes.mode = *change.mode & Attributes::kModeMax;
  if (change.uid) attributes.uid = *change.uid;
  if (change.gid) attributes.gid = *change.gid;
  if (change.atime) atime_ns = ns_of(*change.atime, now_ns);
  if (change.mtime) set_mtime(attributes, ns_of(*change.mtime, now_ns));
  time_ns = std::max(time_ns + 1, now_ns);
}

void AttributeChange::touch(std::int64_t now_ns) {
  set_mtime(attributes, now_ns);
  time_ns = std::max(time_ns + 1, now_ns);
}

void AttributeChange::show_in(bus::InodeRecord& record) const {
  for (const auto field : {&Attributes::mode, &Attributes::uid, &Attributes::gid}) {
    if (attributes.*field != Attributes::kKeep) record.attributes.*field = attributes.*field;
  }
  if (attributes.mtime_ms != Attributes::kKeepTime) {
    record.attributes.mtime_ms = attributes.mtime_ms;
    record.attributes.mtime_ns = attributes.mtime_ns;
  }
  if (atime_ns != bus::InodeRecord::kNoTime) record.atime_ns = atime_ns;
  record.ctime_ns = std::max(record.ctime_ns, time_ns);
}

bus::MountStep AttributeChange::step(InodeId inode) const {
  bus::MountStep step;
  step.kind = bus::MountStep::Kind::set;
  step.time_ns = time_ns;
  step.inode = inode;
  step.attributes = attributes;
  step.atime_ns = atime_ns;
  return step;
}

std::uint32_t file_type_of(const bus::InodeRecord& record) {
  if (record.type != FileType::file) return record.type == FileType::directory ? S_IFDIR : S_IFLNK;
  const auto* found = std::ranges::find(kFileTypes, record.special, [](const auto& one) { return one.first; });
  return found == kFileTypes.end() ? S_IFREG : found->second;
}

std::uint32_t set_id_bits(std::uint32_t mode) { return mode & (S_ISUID | ((mode & S_IXGRP) != 0 ? S_ISGID : 0)); }

Status status_of(NodeId node, const bus::InodeRecord& record, User owner, Duration valid) {
  const Attributes& attributes = record.attributes;
  const bool directory = record.type == FileType::directory;
  const std::int64_t mtime_ms = std::clamp(attributes.mtime_ms, -kSecondsMax * 1000, kSecondsMax * 1000);
  Status status;
  status.node = node;
  status.mode = file_type_of(record) |
                (record.type == FileType::link ? 0777 : value_or(attributes.mode, directory ? 0755 : 0644));
  status.links = record.links;
  status.uid = value_or(attributes.uid, owner.uid);
  status.gid = value_or(attributes.gid, owner.gid);
  status.device = record.device;
  status.size = record.size;
  // The deleted start of a log must not look like a hole: `tar --sparse` then ignores the errors of its reads.
  status.stored = record.size - (record.begin > hidden_bytes(record) ? 0 : std::min(record.size, record.holes));
  status.mtime = timespec_of(mtime_ms * kNsPerMs + attributes.mtime_ns);
  status.atime = record.atime_ns == bus::InodeRecord::kNoTime ? status.mtime : timespec_of(record.atime_ns);
  status.ctime = record.ctime_ns == 0 ? status.mtime : timespec_of(record.ctime_ns);
  status.valid = valid;
  return status;
}

Result<bus::MountStep> creation_of(const NewInode& inode, const bus::InodeRecord& directory, User owner,
                                   std::int64_t now_ns) {
  bus::MountStep step;
  step.kind = bus::MountStep::Kind::create;
  const std::uint32_t type = inode.mode & S_IFMT;
  const auto* file = std::ranges::find(kFileTypes, type, [](const auto& one) { return one.second; });
  if (file != kFileTypes.end()) {
    step.special = file->first;
    if (type == S_IFCHR || type == S_IFBLK) step.device = inode.device;
  } else if (type == S_IFDIR || type == S_IFLNK) {
    step.type = type == S_IFDIR ? FileType::directory : FileType::link;
    step.target = inode.target;
  } else {
    return fail(Code::invalid_argument, "mode {:o} names no type of file", inode.mode);
  }
  if (type != S_IFLNK) step.attributes.mode = inode.mode & Attributes::kModeMax;
  step.attributes.uid = inode.owner.uid;
  step.attributes.gid = inode.owner.gid;
  if ((value_or(directory.attributes.mode, 0) & S_ISGID) != 0) {
    step.attributes.gid = value_or(directory.attributes.gid, owner.gid);
    if (type == S_IFDIR) step.attributes.mode |= S_ISGID;
  }
  step.time_ns = now_ns;
  set_mtime(step.attributes, now_ns);
  return step;
}

}  // namespace gfs::mount
