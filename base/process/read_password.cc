#include "base/process/read_password.h"

#include <termios.h>
#include <unistd.h>

#include <csignal>
#include <iostream>

namespace warren::base {
namespace {

// Global, because the signal handler has no other way to access it.
termios terminal_before = {};  // NOLINT(*-avoid-non-const-global-variables)

void RestoreTerminal(int signal_number) {
  tcsetattr(STDIN_FILENO, TCSANOW, &terminal_before);
  std::signal(signal_number, SIG_DFL);
  std::raise(signal_number);
}

}  // namespace

std::string ReadPassword(const std::string& prompt) {
  std::string password;
  if (tcgetattr(STDIN_FILENO, &terminal_before) != 0) {  // The input is not a terminal.
    std::getline(std::cin, password);
    return password;
  }
  std::cerr << prompt;
  termios silent = terminal_before;
  silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  std::signal(SIGINT, RestoreTerminal);
  std::signal(SIGTERM, RestoreTerminal);
  tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
  std::getline(std::cin, password);
  tcsetattr(STDIN_FILENO, TCSAFLUSH, &terminal_before);
  std::signal(SIGINT, SIG_DFL);
  std::signal(SIGTERM, SIG_DFL);
  std::cerr << "\n";
  return password;
}

}  // namespace warren::base
