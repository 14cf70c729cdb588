// What --listen tcp://NAME:PORT binds.
#include "bus/names/resolve_listen.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "bus/address.h"
#include "bus/host_address.h"
#include "tests/bus/names/fake_names.h"

namespace gfs::bus {
namespace {

TEST(ResolveListen, BindsTheHostsOwnAddress) {
  FakeNames names;
  names.table["localhost"] = {"127.0.0.1", "::1"};
  names.table["board"] = {"192.0.2.1", "127.0.1.1"};  // the first is reserved for documentation, so it is never local
  names.table["other"] = {"192.0.2.1"};
  struct Case {
    Address given, bound;
  };
  for (const Case& one : {Case{"tcp://localhost:7500", "tcp://127.0.0.1:7500"},
                          {"tcp://board:0", "tcp://127.0.1.1:0"},
                          {"tcp://127.0.0.1:7500", "tcp://127.0.0.1:7500"},
                          {"tcp://[::1]:7500", "tcp://[::1]:7500"},
                          {"tcp://*:7500", "tcp://*:7500"},
                          {"tcp://lo:7500", "tcp://lo:7500"},
                          {"ipc:///run/gfs", "ipc:///run/gfs"},
                          {"inproc://master", "inproc://master"},
                          {"", ""}}) {
    Address address = one.given;
    const Result<> resolved = resolve_listen(address, names);
    EXPECT_TRUE(resolved) << one.given << ": " << resolved.error().text();
    EXPECT_EQ(address, one.bound);
  }
  Address address = "tcp://other:7500";
  EXPECT_EQ(resolve_listen(address, names).error().code, Code::invalid_argument);
  address = "tcp://nosuchhost:7500";
  EXPECT_THAT(resolve_listen(address, names).error().message, testing::HasSubstr("unknown host nosuchhost"));
  EXPECT_EQ(address, "tcp://nosuchhost:7500");
}

TEST(ResolveListen, AnAddressThatIsMissingIsNamed) {
  FakeNames names;
  names.table["own"] = {"192.0.2.1", "127.0.1.1"};
  names.table["other"] = {"192.0.2.1"};
  for (const char* address : {"tcp://127.0.0.1:7500", "tcp://*:7500", "tcp://own:7500", "tcp://lo:7500", "0.0.0.0:7504",
                              "ipc:///run/gfs:1", "off", ""})
    EXPECT_TRUE(check_own_address(address, names)) << address;
  for (const char* address : {"tcp://192.0.2.1:7500", "192.0.2.1:7504", "tcp://other:7500"})
    EXPECT_THAT(check_own_address(address, names).error().message, testing::HasSubstr("192.0.2.1")) << address;
  EXPECT_THAT(check_own_address("tcp://nosuchhost:7500", names).error().message, testing::HasSubstr("unknown host"));
}

TEST(ResolveListen, ANodeIsKnownByItsNameAndItsNumbers) {
  EXPECT_EQ(listen_names("tcp://localhost:7500").front(), "tcp://localhost:7500");
  EXPECT_THAT(listen_names("tcp://localhost:7500"), testing::Contains("tcp://127.0.0.1:7500"));
  EXPECT_THAT(listen_names("tcp://10.0.0.1:7500"), testing::ElementsAre("tcp://10.0.0.1:7500"));
}

TEST(AddressOfHost, NamesAndNumbersAreToldApart) {
  struct Case {
    Address address;
    std::string host;
  };
  for (const Case& one : {Case{"tcp://pi1.lan:7500", "pi1.lan"},
                          {"tcp://10.0.0.1:7500", ""},
                          {"tcp://[fe80::1%eth0]:7500", ""},
                          {"tcp://*:7500", ""},
                          {"ipc://pi1.lan:7500", ""},
                          {"inproc://pi1", ""}}) {
    EXPECT_EQ(host_name(one.address), one.host) << one.address;
  }
  EXPECT_EQ(with_host("tcp://pi1.lan:7500", "10.0.0.1"), "tcp://10.0.0.1:7500");
  EXPECT_EQ(with_host("tcp://pi1.lan:7500", "fe80::1%eth0"), "tcp://[fe80::1%eth0]:7500");
}

// The system's own service, with a name that needs no network.
TEST(SystemNames, KnowsLocalhost) {
  Address address = "tcp://localhost:7500";
  const Result<> resolved = resolve_listen(address);
  EXPECT_TRUE(resolved) << resolved.error().text();
  EXPECT_EQ(address, "tcp://127.0.0.1:7500");
}

}  // namespace
}  // namespace gfs::bus
