#include "bus/messages/cluster/masters.h"

#include "bus/codec/codec_instances.h"

GFS_CODEC(gfs::bus::MasterInfo);
GFS_CODEC(gfs::bus::GroupMessage);
GFS_CODEC(gfs::bus::JoinMasters);
GFS_CODEC(gfs::bus::JoinMasters::Reply);
GFS_CODEC(gfs::bus::MeetMaster);
GFS_CODEC(gfs::bus::MeetMaster::Reply);
GFS_CODEC(gfs::bus::FetchEvents);
GFS_CODEC(gfs::bus::FetchEvents::Reply);
GFS_CODEC(gfs::bus::AttendMaster);
GFS_CODEC(gfs::bus::AttendMaster::Reply);
GFS_CODEC(gfs::bus::LeaderChanged);
