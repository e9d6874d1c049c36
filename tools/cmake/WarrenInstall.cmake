# Installs libraries for other projects. They link warren::NAME after find_package(warren), or use the
# module warren-NAME of pkg-config.
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

# The headers that other projects may include. The test examples.headers compares docs/embedding.md with them.
set(WARREN_PUBLIC_HEADERS
  base/logging/spdlog_sink.h
  queue/machine/machine.h
  raft/core/core.h
  replication/node.h
  replication/protocol/state_machine.h
  replication/simple/group_client.h
  replication/simple/simple_machine.h
  replication/transport/grpc/over_grpc.h
  replication/transport/grpc/peer_authenticator.h)

# warren_install(raft queue replication)
#
# Installs these libraries, all libraries of this project that they link, and the public headers. Other
# projects include headers by the same paths, such as "replication/node.h".
function(warren_install)
  _warren_closure(names ${ARGN})
  foreach(name IN LISTS names)
    set(target warren_${name})
    set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
    target_compile_features(${target} INTERFACE cxx_std_23)
    target_compile_options(${target} INTERFACE "$<INSTALL_INTERFACE:${WARREN_PUBLIC_OPTIONS}>")
    install(TARGETS ${target} EXPORT warren
      ARCHIVE DESTINATION "${CMAKE_INSTALL_LIBDIR}"
      INCLUDES DESTINATION "${CMAKE_INSTALL_INCLUDEDIR}/warren")
  endforeach()
  _warren_install_headers()
  _warren_install_package()
  _warren_install_pkgconfig(${names})
endfunction()

# Installs the public headers, and the headers of this project that they include. The includes are read during
# the installation, because CMake does not run again when a header changes.
function(_warren_install_headers)
  string(CONFIGURE [[
    set(waiting "@WARREN_PUBLIC_HEADERS@")
    set(found "${waiting}")
    while(waiting)
      list(POP_FRONT waiting header)
      cmake_path(GET header PARENT_PATH folder)
      cmake_path(APPEND CMAKE_INSTALL_PREFIX "@CMAKE_INSTALL_INCLUDEDIR@/warren/${folder}" OUTPUT_VARIABLE to)
      file(INSTALL "@PROJECT_SOURCE_DIR@/${header}" DESTINATION "${to}")
      file(STRINGS "@PROJECT_SOURCE_DIR@/${header}" includes REGEX "^#include \"")
      list(TRANSFORM includes REPLACE "^#include \"([^\"]+)\".*" "\\1")
      list(REMOVE_ITEM includes ${found})
      foreach(included IN LISTS includes)
        if(EXISTS "@PROJECT_SOURCE_DIR@/${included}")
          list(APPEND found "${included}")
          list(APPEND waiting "${included}")
        endif()
      endforeach()
    endwhile()
  ]] code @ONLY)
  install(CODE "${code}")
endfunction()

# Installs the files that find_package(warren) reads.
function(_warren_install_package)
  set(destination "${CMAKE_INSTALL_LIBDIR}/cmake/warren")
  configure_package_config_file("${PROJECT_SOURCE_DIR}/tools/cmake/warrenConfig.cmake.in"
    "${CMAKE_BINARY_DIR}/warrenConfig.cmake" INSTALL_DESTINATION "${destination}")
  # Before version 1.0, minor versions may be incompatible.
  write_basic_package_version_file("${CMAKE_BINARY_DIR}/warrenConfigVersion.cmake"
    COMPATIBILITY SameMinorVersion)
  install(FILES "${CMAKE_BINARY_DIR}/warrenConfig.cmake"
    "${CMAKE_BINARY_DIR}/warrenConfigVersion.cmake" DESTINATION "${destination}")
  install(EXPORT warren NAMESPACE warren:: FILE warrenTargets.cmake DESTINATION "${destination}")
endfunction()

# Installs a file warren-NAME.pc for each of these libraries. Its paths are relative, so the installed
# folder can be moved.
function(_warren_install_pkgconfig)
  set(destination "${CMAKE_INSTALL_LIBDIR}/pkgconfig")
  list(JOIN WARREN_PUBLIC_OPTIONS " " options)
  file(RELATIVE_PATH to_prefix "/${destination}" "/")
  string(REGEX REPLACE "/$" "" to_prefix "${to_prefix}")
  foreach(name IN LISTS ARGN)
    _warren_describe_links(${name} requires libs)
    configure_file("${PROJECT_SOURCE_DIR}/tools/cmake/warren.pc.in"
      "${CMAKE_BINARY_DIR}/pkgconfig/warren-${name}.pc" @ONLY)
    install(FILES "${CMAKE_BINARY_DIR}/pkgconfig/warren-${name}.pc" DESTINATION "${destination}")
  endforeach()
endfunction()

# Sets `requires` to the pkg-config modules that a library needs, and `libs` to its linker flags.
# Modules of this project do not require each other: pkgconf 1.8 follows every path through the modules, and
# needed minutes for that.
function(_warren_describe_links library requires libs)
  set(modules "")
  set(flags "-L\${libdir}")
  set(links "")
  _warren_closure(names ${library})
  foreach(name IN LISTS names)
    string(APPEND flags " -lwarren_${name}")
    get_target_property(own warren_${name} INTERFACE_LINK_LIBRARIES)
    list(APPEND links ${own})
  endforeach()
  list(FILTER links EXCLUDE REGEX "^warren::")
  list(REMOVE_DUPLICATES links)
  foreach(link IN LISTS links)
    if(link MATCHES "^absl::(.+)$")
      list(APPEND modules "absl_${CMAKE_MATCH_1}")
    elseif(link STREQUAL "Threads::Threads")
      string(APPEND flags " -pthread")
    elseif(link MATCHES "^(fmt::fmt|spdlog::spdlog|gRPC::grpc\\+\\+)$")
      string(REGEX REPLACE "^.+::" "" module "${link}")
      list(APPEND modules "${module}")
    elseif(link MATCHES "^RocksDB::")
      list(APPEND modules rocksdb)
    elseif(link MATCHES "^OpenSSL::")
      list(APPEND modules openssl)
    elseif(link STREQUAL "zstd")
      list(APPEND modules libzstd)
    else()
      message(FATAL_ERROR "${library} links ${link}, whose pkg-config module is unknown: add it to _warren_describe_links()")
    endif()
  endforeach()
  list(JOIN modules " " modules)
  set(${requires} "${modules}" PARENT_SCOPE)
  set(${libs} "${flags}" PARENT_SCOPE)
endfunction()
