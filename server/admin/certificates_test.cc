#include "server/admin/certificates.h"

#include "gtest/gtest.h"

namespace warren::server {
namespace {

TEST(CertificatesTest, IncludeThoseBetweenNodesAndOfTheAdminPort) {
  Config config;
  config.cluster.certificate_file = "node.pem";
  config.cluster.ca_file = "nodes-ca.pem";
  config.admin.certificate_file = "admin.pem";
  EXPECT_EQ(CertificatesOf("clustering", config).certificate, "node.pem");
  EXPECT_EQ(CertificatesOf("clustering", config).authority, "nodes-ca.pem");
  EXPECT_EQ(CertificatesOf("admin", config).certificate, "admin.pem");
  EXPECT_EQ(CertificatesOf("amqp", config).certificate, "");
}

}  // namespace
}  // namespace warren::server
