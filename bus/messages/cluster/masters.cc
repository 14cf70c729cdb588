#include "bus/messages/cluster/masters.h"

#include "bus/codec/codec_instances.h"

GFS_CODEC(gfs::bus::MasterInfo);
