# Compiler and linker settings for all targets. The presets in CMakePresets.json set the options.
# No build type defines NDEBUG; WARREN_CHECK does not depend on it.

set(WARREN_SANITIZE "" CACHE STRING "Value of -fsanitize= for the whole build; empty for none")
option(WARREN_FUZZ "Build the fuzz targets with libFuzzer (clang only)" OFF)

include(CheckCXXSourceCompiles)
set(needs_gcc_16 "#include <version>\nstatic_assert(_GLIBCXX_RELEASE >= 16); int main() {}")
check_cxx_source_compiles("${needs_gcc_16}" WARREN_HAS_GCC_16_BY_DEFAULT)
if(NOT WARREN_HAS_GCC_16_BY_DEFAULT)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT CMAKE_CROSSCOMPILING)
    # clang looks for GCC only in /usr, so it is given the g++ of PATH.
    execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc)
    execute_process(COMMAND g++ -print-file-name=libstdc++.so.6 OUTPUT_VARIABLE libstdcxx)
    cmake_path(GET libgcc PARENT_PATH gcc_folder)
    cmake_path(GET libstdcxx PARENT_PATH library_folder)
    string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${gcc_folder}")
    add_link_options("-Wl,-rpath,${library_folder}")
  endif()
  check_cxx_source_compiles("${needs_gcc_16}" WARREN_HAS_GCC_16)
  if(NOT WARREN_HAS_GCC_16)
    unset(WARREN_HAS_GCC_16 CACHE)
    message(FATAL_ERROR "Warren needs the standard library of GCC 16 or later, but ${CMAKE_CXX_COMPILER} has another one. "
                        "Put g++ 16 into PATH; docs/install.md says how.")
  endif()
endif()

# A warning that only a newer compiler has must not stop a user's first build.
if("${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16|Clang 22)\\.")
  set(is_reference_compiler ON)
else()
  set(is_reference_compiler OFF)
endif()
option(WARREN_WERROR "Treat warnings as errors" ${is_reference_compiler})
option(WARREN_TOGETHER "Compile the sources of a target in groups, which takes a third of the time" ON)
set(WARREN_GROUP_SIZE 100 CACHE STRING "Sources in such a group. Large groups suit full builds, small ones frequent changes")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are none, and a scanned source cannot be in a group.
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
if(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "-O")
  set(CMAKE_CXX_FLAGS_DEBUG "-O1 -g")
endif()
# Backtraces and profiles have the names of functions. Line numbers would take a seventh of the build time; the
# preset dev has them, and variables.
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")

include_directories("${PROJECT_SOURCE_DIR}")  # Includes are paths from the root: "base/check.h".
add_compile_options(-Wall -Wextra -Wconversion -Wshadow)
# Programs that link Warren get these too. Debian's Abseil includes <ciso646>, which has a #warning. Without the macro,
# conda-forge's GCC measures the timeouts of condition variables by the wall clock.
set(WARREN_PUBLIC_OPTIONS -Wno-cpp -D_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
add_compile_options(${WARREN_PUBLIC_OPTIONS})
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # clang would give some templates other symbols than g++, which has built the system's Abseil.
  add_compile_options(-fclang-abi-compat=17)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # g++ would guess that a virtual call goes to a class from the precompiled headers, whose library may not be linked.
  add_compile_options(-fno-devirtualize-speculatively)
  # A false alarm for Asio's coroutines, when g++ inlines their operator new but not their operator delete.
  add_compile_options(-Wno-mismatched-new-delete)
endif()
if(WARREN_WERROR)
  add_compile_options(-Werror)
endif()
# __FILE__ is a path from the root, too, so the message of a failed check is the same on every machine.
# With the compiler cache, the compiler gets paths relative to build/PRESET; the second option is for these.
add_compile_options("-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=" "-fmacro-prefix-map=../../=")

# The hardening of Debian's own packages (dpkg-buildflags with hardening=+all). Sanitizers replace the checked
# functions of the C library, and those need optimisation.
add_compile_options(-fstack-protector-strong -Wformat -Werror=format-security)
add_link_options(-Wl,-z,relro -Wl,-z,now)
if(NOT WARREN_SANITIZE)
  add_compile_options(-D_FORTIFY_SOURCE=2)
endif()

# Replicas on different processors must compute the same results. By default, char has no sign on arm64, and the
# compiler fuses multiplications with additions, which rounds differently.
if(NOT CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  add_compile_options(-fsigned-char -ffp-contract=off)
endif()

# The compiler spends nine tenths of its time on headers. Sources that are compiled as a group read them
# only once (docs/decisions/0022). So names in anonymous namespaces must be unique within a target.
# Sources for which this is impractical are listed after APART (WarrenTargets.cmake).
set(CMAKE_UNITY_BUILD ${WARREN_TOGETHER})
set(CMAKE_UNITY_BUILD_BATCH_SIZE ${WARREN_GROUP_SIZE})
if(WARREN_TOGETHER AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # In a group, g++ treats each source like a header and reports types in anonymous namespaces. It also
  # inlines more functions, and then reports false errors about variants.
  add_compile_options(-Wno-subobject-linkage -Wno-maybe-uninitialized)
endif()

if(WARREN_FUZZ AND NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "Fuzzing needs clang: use the preset 'fuzz'.")
endif()
if(WARREN_SANITIZE)
  # The reports of sanitizers need only line numbers.
  add_compile_options(-g1)
  set(sanitize -fsanitize=${WARREN_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_compile_options(${sanitize})
  add_link_options(${sanitize})
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    add_compile_options(-Wno-tsan)  # Asio has fences, which ThreadSanitizer ignores.
    # The shared runtimes refuse other preloaded libraries, and that of UBSan ignores log_path.
    add_link_options("$<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-static-libasan;-static-libubsan;-static-libtsan>")
  else()
    add_compile_options(-Wno-pass-failed)  # The checks keep clang from unrolling loops as libstdc++ asks.
  endif()
endif()
if(WARREN_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

# Uses a faster linker and the compiler cache, if they are installed.
find_program(WARREN_MOLD mold)
find_program(WARREN_LLD NAMES ld.lld-22)
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND WARREN_LLD)
  set(CMAKE_LINKER_TYPE LLD)
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND WARREN_MOLD)
  # Debian 13's mold cannot read GCC 16's linker script for libatomic.
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=mold WARREN_MOLD_LINKS)
  if(WARREN_MOLD_LINKS)
    set(CMAKE_LINKER_TYPE MOLD)
  endif()
endif()
find_program(WARREN_CCACHE ccache)
if(WARREN_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Checkouts at different paths share few results: CMake's groups and precompiled headers include absolute paths.
  # With huge pages, the compiler is a tenth faster. CCACHE_DEPEND saves a run of the preprocessor for each unit.
  set(CMAKE_CXX_COMPILER_LAUNCHER
    env GLIBC_TUNABLES=glibc.malloc.hugetlb=1 "CCACHE_BASEDIR=${PROJECT_SOURCE_DIR}" CCACHE_NOHASHDIR=true
    CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_DEPEND=true "${WARREN_CCACHE}")
endif()
