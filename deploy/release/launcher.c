// Starts a program of the archive with the archive's loader and libraries (docs/decisions/0061).
// Linked statically, so that it needs no library and no shell of the system.
//
//   bin/NAME             a copy of this launcher, or a link to one
//   libexec/NAME         the program
//   libexec/loader/NAME  a hard link to the loader. pgrep and warrenctl find the process by it.
//   lib/                 the loader and the libraries
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

enum { kKeep = 0, kCannotStart = 127 };

static void Fail(const char* what, const char* path) {
  fprintf(stderr,
          "%s: %s %s: %s. Unpack the whole archive, and link to its programs instead of copying "
          "them.\n",
          program_invocation_short_name, what, path, strerror(errno));
  exit(kCannotStart);
}

static char* PathOf(const char* root, const char* folder, const char* name) {
  char* path = NULL;
  if (asprintf(&path, "%s/%s%s", root, folder, name) < 0) Fail("no memory for a path in", root);
  return path;
}

// Removes the last part of an absolute path, and returns it.
static const char* CutName(char* path) {
  char* const slash = strrchr(path, '/');
  if (slash == NULL) return "";
  *slash = '\0';
  return slash + 1;
}

// The libraries know only Debian's paths. The user's own variables take precedence.
static void AdaptToTheSystem(void) {
  static const char* const kAuthorities[] = {
      "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch, Alpine
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora, RHEL, Amazon Linux
      "/etc/ssl/ca-bundle.pem",                             // SUSE
      "/etc/ssl/cert.pem"};
  for (size_t i = 0; i < sizeof(kAuthorities) / sizeof(*kAuthorities); ++i) {
    if (access(kAuthorities[i], R_OK) == 0) setenv("SSL_CERT_FILE", kAuthorities[i], kKeep);
  }
  setenv("SSL_CERT_DIR", "/etc/ssl/certs", kKeep);
  // The system's settings and plugins are for its own versions of these libraries.
  setenv("OPENSSL_CONF", "/dev/null", kKeep);
  setenv("SASL_PATH", "/dev/null", kKeep);
}

int main(int argc, char** argv) {
  const char* const called = (const char*)getauxval(AT_EXECFN);
  char* const root = realpath(called, NULL);
  if (root == NULL) Fail("cannot find", called);
  const char* const name = CutName(root);
  CutName(root);
  char* const loader = PathOf(root, "libexec/loader/", name);

  // warrenctl behaves like the program of RabbitMQ by whose name it is called.
  // The loader expands $ORIGIN; a path would be split at its colons.
  char* const own_name = argc > 0 ? argv[0] : (char*)name;
  char* const first[] = {own_name,
                         "--argv0",
                         own_name,
                         "--inhibit-cache",
                         "--library-path",
                         "$ORIGIN/../lib",
                         PathOf(root, "libexec/", name)};
  const size_t count = sizeof(first) / sizeof(*first);
  char** const words = calloc(count + (size_t)argc + 1, sizeof(char*));
  if (words == NULL) Fail("no memory for the arguments of", name);
  memcpy(words, first, sizeof(first));
  for (int i = 1; i < argc; ++i) words[count + (size_t)i - 1] = argv[i];

  AdaptToTheSystem();
  execv(loader, words);
  Fail("cannot start", loader);
}
