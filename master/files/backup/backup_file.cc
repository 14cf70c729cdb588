#include "master/files/backup/backup_file.h"

#include <algorithm>

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "bus/codec/codec_instances.h"

GFS_CODEC(gfs::master::BackupAbout);

namespace gfs::master {

namespace {

constexpr std::string_view kMagic{"GFSBKUP\n", 8};
constexpr std::size_t kFixed = 8 + 4 + 4;
constexpr std::size_t kAboutMax = 64 << 10;
constexpr std::size_t kCrcSize = 4;

}  // namespace

std::string BackupEncoder::begin(const BackupAbout& about, std::uint32_t format) {
  const Bytes packed = bus::encode(about);
  std::string text(kMagic);
  put(text, format);
  put_text(text, packed.view());
  crc_ = crc32c(text);
  return text;
}

void BackupEncoder::add(std::string_view checkpoint) { crc_ = crc32c(checkpoint, crc_); }

std::string BackupEncoder::end() const {
  std::string text;
  put(text, crc_);
  return text;
}

Result<> BackupDecoder::decode_about() {
  const std::string_view seen = std::string_view(left_).substr(0, kMagic.size());
  if (!kMagic.starts_with(seen)) return fail(Code::corrupt, "this is not a backup of a gfs master");
  if (left_.size() < kFixed) return {};
  ByteReader in(std::string_view(left_).substr(kMagic.size()));
  const std::uint32_t format = in.u32(), size = in.u32();
  continuous_ = format == kContinuousFormat;
  if (format != kBackupFormat && !continuous_)
    return fail(Code::wrong_version, "format {}, this program reads up to {}", format, kContinuousFormat);
  if (size > kAboutMax) return fail(Code::corrupt, "its header is damaged");
  if (left_.size() < kFixed + size) return {};
  Result<BackupAbout> about = bus::decode<BackupAbout>(Bytes::of(left_.substr(kFixed, size)));
  if (!about || about->cluster.nil() || about->index == 0) return fail(Code::corrupt, "its header is damaged");
  about_ = std::move(*about);
  begins_at_ = kFixed + size;
  crc_ = crc32c(std::string_view(left_).substr(0, begins_at_));
  return {};
}

Result<> BackupDecoder::feed(std::string_view bytes) {
  std::string head;
  if (!has_about()) {
    left_ += bytes;
    Result<> decoded = decode_about();
    if (!decoded || !has_about()) return decoded;
    head = std::exchange(left_, {});
    bytes = std::string_view(head).substr(begins_at_);
  }
  const std::string_view checkpoint = bytes.substr(0, std::min<std::uint64_t>(bytes.size(), about_.size - taken_));
  taken_ += checkpoint.size();
  crc_ = crc32c(checkpoint, crc_);
  left_ += bytes.substr(checkpoint.size());
  if (!continuous_ && left_.size() > kCrcSize) return fail(Code::corrupt, "there are bytes after its end");
  Result<> taken = checkpoint.empty() ? Result<>() : take_(checkpoint);
  return taken && continuous_ ? decode_log() : taken;
}

Result<> BackupDecoder::decode_log() {
  const std::string name = segment_name(about_.index + 1);
  if (log_.end == 0) {
    if (left_.size() < kCrcSize + kSegmentHeaderSize) return {};
    if (ByteReader(left_).u32() != crc_) return fail(Code::corrupt, "its checksum does not match");
    Result<SegmentContent> begun = begin_segment(name, Bytes::of(left_.substr(kCrcSize, kSegmentHeaderSize)), nullptr);
    if (!begun) return fail(std::move(begun));
    log_ = std::move(*begun);
    left_.erase(0, kCrcSize + kSegmentHeaderSize);
  }
  const std::uint64_t before = log_.end;
  Result<> good = continue_segment(name, Bytes::of(std::string(left_)), SegmentPiece::inner, log_, nullptr);
  left_.erase(0, log_.end - before);
  if (good && take_entries_ && !log_.records.empty()) good = take_entries_(log_.records);
  log_.records.clear();
  constexpr std::size_t kTornMax = 4 * kRecordMax;  // more than one write
  return good && left_.size() > kTornMax ? check_end_of_log(SegmentPiece::rest) : good;
}

std::string BackupDecoder::describe_torn_end() const {
  if (log_.end == 0 || left_.empty()) return {};
  return fmt::format("{} bytes after entry {} are ignored; they are an unfinished write, or damaged", left_.size(),
                     log_.next - 1);
}

Result<> BackupDecoder::check_end_of_log(SegmentPiece piece) const {
  SegmentContent rest = log_;
  if (continue_segment({}, Bytes::of(std::string(left_)), piece, rest, nullptr)) return {};
  return fail(Code::corrupt,
              "its log is damaged at entry {}; to use the entries before that, truncate a copy of the file to {} bytes",
              log_.next, log_begins_at() + log_.end);
}

Result<> BackupDecoder::finish() const {
  if (!has_about()) return fail(Code::corrupt, "it is empty, or truncated in its header");
  if (log_.end != 0) return check_end_of_log(SegmentPiece::rest_of_last);
  if (left_.size() < kCrcSize)
    return fail(Code::corrupt, "it is truncated: it has {} of {} bytes", begins_at_ + taken_ + left_.size(),
                begins_at_ + about_.size + kCrcSize);
  if (ByteReader(left_).u32() != crc_) return fail(Code::corrupt, "its checksum does not match");
  return {};
}

}  // namespace gfs::master
