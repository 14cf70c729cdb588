// Operator requests for backups, orphans and promotion. They are used like the methods of Filesystem, on the same
// thread.
#pragma once

#include "bus/messages/backup.h"
#include "client_cli/client/filesystem.h"

namespace gfs::cli {

using client::Filesystem;

// Starts a backup if `backup` is 0. Otherwise polls that backup; repeat the call until it is ready.
Task<bus::BeginBackup::Reply> begin_backup(Filesystem& filesystem, std::uint64_t backup = 0);
// Reads and verifies the next piece, starting at `offset`. Returns no bytes at the end.
Task<Bytes> read_backup(Filesystem& filesystem, std::uint64_t backup, std::uint64_t offset);

Task<bus::ListOrphans::Reply> list_orphans(Filesystem& filesystem, ServerId server, ChunkHandle after);
Task<bus::DropOrphans::Reply> drop_orphans(Filesystem& filesystem, bus::DropOrphans ask);
// Reads and verifies up to 1 MiB of an orphan from this server.
Task<Bytes> read_orphan(Filesystem& filesystem, bus::Address server, ChunkHandle handle, std::uint64_t offset);

// Promotes the standby at this address, and waits until it serves requests. With `master_is_off`, the chunkservers need
// not confirm that the old master is down.
Task<bus::PromoteShadow::Reply> promote_shadow(Filesystem& filesystem, bus::Address shadow, bool master_is_off);

}  // namespace gfs::cli
