// Converts between the attributes of local files and cluster files. As with `cp -a`, only root preserves owners.
#pragma once

#include <sys/stat.h>

#include <string>

#include "bus/messages/types.h"

namespace gfs::transfer {

// Owner and group are left out unless this process may set them.
bus::Attributes attributes_of(const struct stat& found);
// Returns the attributes of a file in the cluster.
bus::Attributes attributes_of(const bus::FileInfo& info);
// Keeps only the attributes that this process may set locally. A file whose owner is not kept loses its set-id bits.
bus::Attributes attributes_here(bus::Attributes attributes, bus::FileType type);

// The extended attribute in which a copy records the order of its source (bus::FileInfo::written_ms).
inline const std::string kStoredOrderKey = "user.mirror.gfs.written";
// Returns 0 if the file has none.
std::int64_t stored_order(const std::string& path);

// Both overloads set the given attributes, with the time last, and return 0 or the errno.
int set_attributes(int descriptor, const bus::Attributes& attributes);
// Does not follow a link.
int set_attributes(const std::string& path, bool is_link, const bus::Attributes& attributes);

}  // namespace gfs::transfer
