#include "bus/messages/keys.h"

#include "bus/codec/codec_instances.h"

GFS_CODEC(gfs::bus::KeyInfo);
GFS_CODEC(gfs::bus::InviteKey);
GFS_CODEC(gfs::bus::InviteKey::Reply);
GFS_CODEC(gfs::bus::JoinCluster);
GFS_CODEC(gfs::bus::JoinCluster::Reply);
GFS_CODEC(gfs::bus::ListKeys);
GFS_CODEC(gfs::bus::ListKeys::Reply);
GFS_CODEC(gfs::bus::RevokeKeys);
GFS_CODEC(gfs::bus::RevokeKeys::Reply);
GFS_CODEC(gfs::bus::RenewKey);
GFS_CODEC(gfs::bus::WatchKeys);
GFS_CODEC(gfs::bus::WatchKeys::Reply);
GFS_CODEC(gfs::bus::BeginKeys);
GFS_CODEC(gfs::bus::BeginKeys::Reply);
GFS_CODEC(gfs::bus::RequireKeys);
GFS_CODEC(gfs::bus::RequireKeys::Reply);
GFS_CODEC(gfs::bus::AdoptKey);
GFS_CODEC(gfs::bus::Introduce);
GFS_CODEC(gfs::bus::Introduce::Reply);
