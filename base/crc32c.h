// CRC-32C (Castagnoli), the checksum of all binary formats: RFC 3720 section 12.1, reflected
// polynomial 0x82F63B78, initial value and final xor all ones. Detects every burst error of up to
// 32 bits. Does not protect against deliberate changes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace warren::base {

// Returns Crc32c(a + bytes), given `crc`, which is Crc32c(a). So a long input can be processed in
// parts, starting with crc = 0.
uint32_t Crc32cExtend(uint32_t crc, std::string_view bytes);

inline uint32_t Crc32c(std::string_view bytes) { return Crc32cExtend(0, bytes); }

namespace crc32c_internal {

// The two implementations, exposed for tests. ExtendHardware() uses the instruction of x86-64 or
// arm64, and requires HardwareAvailable().
uint32_t ExtendPortable(uint32_t crc, std::string_view bytes);
bool HardwareAvailable();
uint32_t ExtendHardware(uint32_t crc, std::string_view bytes);

}  // namespace crc32c_internal

}  // namespace warren::base
