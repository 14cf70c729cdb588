#include "chunkserver/replica/local_socket_service.h"

#include <gtest/gtest.h>

namespace gfs::chunkserver {

TEST(LocalSocketService, OnlyAnotherPortMeansAProxy) {
  EXPECT_FALSE(is_behind_proxy("tcp://0.0.0.0:7510", ""));
  EXPECT_FALSE(is_behind_proxy("tcp://0.0.0.0:7510", "tcp://pi1:7510"));
  EXPECT_TRUE(is_behind_proxy("tcp://0.0.0.0:7510", "tcp://pi1:17510"));
}

}  // namespace gfs::chunkserver
