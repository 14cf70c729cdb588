// Keys, tokens and key files survive a round trip, and invalid input is rejected.
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "bus/security/key_file.h"
#include "bus/security/roles.h"

namespace gfs::bus {
namespace {

Secret secret_of(std::uint8_t first) {
  Secret secret;
  for (std::size_t i = 0; i < Secret::kSize; ++i) secret.bytes[i] = static_cast<std::uint8_t>(first + i);
  return secret;
}

TEST(Keys, AreTheSameForTheSameSeed) {
  const KeyPair one = KeyPair::from(secret_of(1)), other = KeyPair::from(secret_of(2));
  EXPECT_EQ(one.key, KeyPair::from(secret_of(1)).key);
  EXPECT_NE(one.key, other.key);
  EXPECT_EQ(one.key.text().size(), 43u);
  EXPECT_EQ(PublicKey::parse(one.key.text()).value(), one.key);
  EXPECT_EQ(Secret::parse(one.secret.text()).value(), one.secret);
  EXPECT_NE(KeyPair::random().key, KeyPair::random().key);
}

TEST(Keys, OtherTextIsNoKeyAndIsNotRepeated) {
  const std::string good = KeyPair::from(secret_of(1)).key.text();
  for (const std::string& text : {std::string(), good + "A", good.substr(1), std::string(43, '!'), std::string(43, 'A'),
                                  good.substr(0, 20) + "\n" + good.substr(21)}) {
    const Result<PublicKey> key = PublicKey::parse(text);
    ASSERT_FALSE(key) << text;
    EXPECT_EQ(key.error().code, Code::malformed);
    if (!text.empty()) EXPECT_EQ(key.error().message.find(text), std::string::npos);
  }
}

Token token() {
  Token token{secret_of(7), *ClusterId::parse("00112233-4455-6677-8899-aabbccddeeff"), {}};
  token.masters = {{"tcp://10.0.0.1:7500", KeyPair::from(secret_of(1)).key},
                   {"tcp://[fd00::2]:7500", KeyPair::from(secret_of(2)).key}};
  return token;
}

TEST(Tokens, ComeBackWhole) {
  const Result<Token> back = Token::parse(token().text() + "\n");
  ASSERT_TRUE(back) << back.error().text();
  EXPECT_EQ(back->secret, token().secret);
  EXPECT_EQ(back->cluster, token().cluster);
  EXPECT_EQ(back->masters, token().masters);
  EXPECT_TRUE(Token::looks_like_one(token().text()));
  for (const char* address : {"tcp://10.0.0.1:7500", "gfs1.lan", "gfs1.storage.example.org", "gfs1.lan:7500"})
    EXPECT_FALSE(Token::looks_like_one(address)) << address;
}

TEST(Tokens, AreAcceptedAsPeoplePasteThem) {
  const std::string good = token().text(), first = good.substr(0, 76), rest = good.substr(76);
  for (const std::string& pasted :
       {" " + good + "\t", "\"" + good + "\".", "\u201c" + good + "\u201d", "`" + good + "`\u00a0", "\ufeff" + good,
        first + "\r\n  " + rest, "> " + first + "\n> " + rest, first + "\\\n" + rest, first + "\u200b" + rest}) {
    EXPECT_EQ(unwrap_token(pasted), good);
    EXPECT_TRUE(Token::looks_like_one(pasted));
    EXPECT_TRUE(Token::parse(pasted));
  }
}

TEST(Tokens, AChangedOneIsNone) {
  const std::string good = token().text();
  for (std::size_t i = 0; i < good.size(); ++i) {
    std::string bad = good;
    bad[i] = bad[i] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(Token::parse(bad)) << i;
    EXPECT_FALSE(Token::parse(good.substr(0, i))) << i;
  }
  EXPECT_FALSE(Token::parse(good + "AAAA"));
  EXPECT_FALSE(Token::parse("gfs1." + std::string(1 << 20, 'A')));
}

class KeyFileTest : public testing::Test {
 protected:
  KeyFileTest() {
    char name[] = "/tmp/gfs-keys-XXXXXX";
    folder = ::mkdtemp(name);
    path = folder + "/deep/key";
    file.cluster = token().cluster;
    file.name = "pi3";
    file.role = "chunkserver";
    file.pair = KeyPair::from(secret_of(3));
    file.masters = token().masters;
  }
  ~KeyFileTest() override { std::filesystem::remove_all(folder); }

  std::string folder, path;
  KeyFile file;
};

TEST_F(KeyFileTest, IsForItsOwnerAlone) {
  ASSERT_TRUE(file.save(path));
  struct stat status{};
  ASSERT_EQ(::stat(path.c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777, 0600u);
  ASSERT_EQ(::stat((folder + "/deep").c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777, 0700u);
  const Result<KeyFile> back = KeyFile::load(path);
  ASSERT_TRUE(back) << back.error().text();
  EXPECT_EQ(back->pair.key, file.pair.key);
  EXPECT_EQ(back->pair.secret, file.pair.secret);
  EXPECT_EQ(back->masters, file.masters);
  EXPECT_EQ(back->name, "pi3");

  ::chmod(path.c_str(), 0640);
  EXPECT_EQ(KeyFile::load(path).error().code, Code::refused);
  ::chmod(path.c_str(), 0600);
  EXPECT_EQ(KeyFile::load(folder).error().code, Code::refused);
  EXPECT_EQ(KeyFile::load(folder + "/nothing").error().code, Code::not_found);
}

TEST_F(KeyFileTest, IsReadAndReplacedThroughALink) {
  const std::string link = folder + "/link";
  std::filesystem::create_symlink(path, link);
  EXPECT_EQ(KeyFile::load(link).error().code, Code::refused) << "a missing target is not the same as having no key";
  ASSERT_TRUE(file.save(path));
  file.name = "renewed";
  ASSERT_TRUE(file.save(link));
  EXPECT_TRUE(std::filesystem::is_symlink(link));
  EXPECT_EQ(KeyFile::load(link).value().name, "renewed");
  ::chmod(path.c_str(), 0644);
  EXPECT_EQ(KeyFile::load(link).error().code, Code::refused);
}

TEST_F(KeyFileTest, NoOtherFileIsOverwrittenThroughALink) {
  const std::string link = folder + "/link", other = folder + "/other";
  std::ofstream(other) << "other";
  std::filesystem::create_symlink(other, link);
  ASSERT_TRUE(file.save(link));
  EXPECT_EQ(std::filesystem::file_size(other), 5u);
}

TEST_F(KeyFileTest, ASecretInPlaceOfThePathIsNotRepeated) {
  for (const std::string& given : {file.text(), file.pair.secret.text(), token().text()}) {
    const Error error = KeyFile::load(given).error();
    EXPECT_EQ(error.code, Code::invalid_argument);
    EXPECT_TRUE(error.message.ends_with("was given where the path of a key file is expected")) << error.message;
  }
}

TEST_F(KeyFileTest, ReplacesTheOldOne) {
  ASSERT_TRUE(file.save(path));
  file.pair = KeyPair::from(secret_of(9));
  ASSERT_TRUE(file.save(path));
  EXPECT_EQ(KeyFile::load(path).value().pair.key, file.pair.key);
  EXPECT_FALSE(std::filesystem::exists(path + ".tmp"));
}

TEST_F(KeyFileTest, DamagedTextIsRefusedWithoutTheSecret) {
  const std::string good = file.text(), secret = file.pair.secret.text();
  EXPECT_TRUE(KeyFile::parse(good));
  for (const std::string& bad : {std::string(), good.substr(0, good.find("secret")), good.substr(0, good.size() - 3),
                                 good + "x = 1\n", "masters = [\"x\"]\n" + good}) {
    const Result<KeyFile> parsed = KeyFile::parse(bad);
    ASSERT_FALSE(parsed) << bad;
    EXPECT_EQ(parsed.error().code, Code::malformed);
    EXPECT_EQ(parsed.error().message.find(secret), std::string::npos);
  }
}

TEST(RoleNames, GoBothWays) {
  for (Role role : {kMaster, kShadow, kChunkserver, kClient, kReader, kAdmin, kMetrics})
    EXPECT_EQ(role_named(name_of(role)).value(), role);
  EXPECT_FALSE(role_named("guest")) << "nobody can be invited as one";
  EXPECT_EQ(role_named("root").error().code, Code::invalid_argument);
}

}  // namespace
}  // namespace gfs::bus
