// Fields of a Decision that share a slot in a checkpoint keep the released encoding, and survive a reload.
#include "master/state/client_sessions.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

class StoredDecisionTest : public testing::Test {
 protected:
  std::string encoded(const Decision& decision) const {
    ClientSessions sessions;
    sessions.add(request_, 0, decision, 1000);
    std::string piece;
    EXPECT_TRUE(sessions.freeze().next(piece));
    return piece;
  }
  Decision reloaded(const Decision& decision) const {
    ClientSessions sessions;
    EXPECT_TRUE(sessions.load(encoded(decision)));
    const ClientSessions::Record* record = sessions.find(request_);
    return record != nullptr ? record->decision : Decision();
  }

 private:
  const RequestId request_{ClientId{.bytes = {1}}, 1};
};

TEST_F(StoredDecisionTest, AFileErrorIsStoredAsTheDirectoryCount) {
  const Decision pack{.file_error = Code::not_found};
  EXPECT_EQ(encoded(pack), encoded({.directories = static_cast<std::uint64_t>(Code::not_found)}));
  EXPECT_EQ(reloaded(pack).file_error, Code::not_found);
  EXPECT_EQ(encoded(reloaded(pack)), encoded(pack));
}

TEST_F(StoredDecisionTest, ATrashDeadlineIsStoredAsTheMtime) {
  const Decision removal{.directories = 70'000, .trash_until = 5000};
  EXPECT_EQ(encoded(removal), encoded({.info = {.mtime_ms = 5000}, .directories = 70'000}));
  EXPECT_EQ(reloaded(removal).trash_until, 5000);
  EXPECT_EQ(encoded(reloaded(removal)), encoded(removal));
}

}  // namespace
}  // namespace gfs::master
