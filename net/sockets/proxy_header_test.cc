#include "net/sockets/proxy_header.h"

#include <string>

#include "gtest/gtest.h"

namespace warren::net {
namespace {

using Kind = ProxyHeader::Kind;

std::string V2(char version_command, char family, const std::string& body) {
  std::string bytes("\r\n\r\n\0\r\nQUIT\n", 12);
  bytes += version_command;
  bytes += family;
  bytes += static_cast<char>(body.size() >> 8);
  bytes += static_cast<char>(body.size() & 0xff);
  return bytes + body;
}

TEST(ProxyHeaderTest, Version1ContainsBothAddresses) {
  const ProxyHeader header = ParseProxyHeader("PROXY TCP4 10.1.2.3 10.0.0.1 56324 5672\r\nAMQP");
  EXPECT_EQ(header.kind, Kind::kProxied);
  EXPECT_EQ(header.bytes, 41u);
  EXPECT_EQ(header.source_address, "10.1.2.3");
  EXPECT_EQ(header.source_port, 56324);
  EXPECT_EQ(header.destination_address, "10.0.0.1");
  EXPECT_EQ(header.destination_port, 5672);
  EXPECT_EQ(ParseProxyHeader("PROXY TCP6 2001:DB8::0:1 ::1 1 2\r\n").source_address, "2001:db8::1");
}

TEST(ProxyHeaderTest, Version1MayBeUnknown) {
  const ProxyHeader header = ParseProxyHeader("PROXY UNKNOWN whatever it says\r\n");
  EXPECT_EQ(header.kind, Kind::kLocal);
  EXPECT_EQ(header.bytes, 32u);
}

TEST(ProxyHeaderTest, Version2ContainsBothAddresses) {
  const std::string body("\x0a\x01\x02\x03\x0a\x00\x00\x01\xdc\x04\x16\x28", 12);
  const std::string bytes = V2(0x21, 0x11, body + "\x04\x00\x01\x00") + "AMQP";
  const ProxyHeader header = ParseProxyHeader(bytes);
  EXPECT_EQ(header.kind, Kind::kProxied);
  EXPECT_EQ(header.bytes, bytes.size() - 4);
  EXPECT_EQ(header.source_address, "10.1.2.3");
  EXPECT_EQ(header.source_port, 56324);
  EXPECT_EQ(header.destination_port, 5672);

  std::string v6(36, '\0');
  v6[15] = 1;
  v6[31] = 2;
  EXPECT_EQ(ParseProxyHeader(V2(0x21, 0x21, v6)).source_address, "::1");
}

TEST(ProxyHeaderTest, Version2OfTheProxyItselfIsLocal) {
  EXPECT_EQ(ParseProxyHeader(V2(0x20, 0x00, "")).kind, Kind::kLocal);
  EXPECT_EQ(ParseProxyHeader(V2(0x21, 0x31, std::string(216, 'x'))).kind, Kind::kLocal);
}

TEST(ProxyHeaderTest, IncompleteHeadersNeedMoreBytes) {
  const std::string body("\x0a\x01\x02\x03\x0a\x00\x00\x01\xdc\x04\x16\x28", 12);
  for (const std::string& whole :
       {std::string("PROXY TCP4 10.1.2.3 10.0.0.1 56324 5672\r\n"), V2(0x21, 0x11, body)}) {
    for (size_t size = 0; size < whole.size(); ++size) {
      EXPECT_EQ(ParseProxyHeader(whole.substr(0, size)).kind, Kind::kNeedMore) << size;
    }
    EXPECT_EQ(ParseProxyHeader(whole).kind, Kind::kProxied);
  }
}

TEST(ProxyHeaderTest, OtherDataIsMalformed) {
  for (const std::string& bytes :
       {std::string("AMQP"), std::string("PROXY TCP4 1.2.3.4 1.2.3.4 1\r\n"),
        std::string("PROXY TCP4 1.2.3.4 1.2.3.4 1 99999\r\n"),
        std::string("PROXY TCP4 1.2.3.4 1.2.3.4 01 2\r\n"),
        std::string("PROXY TCP4 ::1 ::1 1 2\r\n"), std::string("PROXY TCP4 1.2.3.4 1.2.3.4 1 2\n"),
        std::string("PROXY TCP4 1.2.3.4  1.2.3.4 1 2\r\n"), std::string("PROXY UDP4 1 1 1 1\r\n"),
        "PROXY " + std::string(200, 'x'), V2(0x11, 0x11, std::string(12, 'x')),
        V2(0x22, 0x11, std::string(12, 'x')), V2(0x21, 0x11, "short"),
        V2(0x21, 0x11, std::string(2000, 'x'))}) {
    EXPECT_EQ(ParseProxyHeader(bytes).kind, Kind::kMalformed) << bytes;
  }
}

}  // namespace
}  // namespace warren::net
