# A library that contains the files of the web UI. If Node.js, npm or the npm registry is not available, the
# library is empty, and bundle.sh prints what is missing.
set(files "${CMAKE_CURRENT_BINARY_DIR}/ui_files.cc")
file(GLOB_RECURSE sources CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/src/*")
add_custom_command(
  OUTPUT "${files}"
  COMMAND sh "${CMAKE_CURRENT_SOURCE_DIR}/tools/bundle.sh" "${files}"
  DEPENDS ${sources} package-lock.json tools/bundle.sh tools/bundle.mjs
          "${PROJECT_SOURCE_DIR}/docs/troubleshooting.md"
  COMMENT "Bundling the web UI"
  VERBATIM)
warren_library(NAME ui COLD SOURCES "${files}" DEPS warren::management)
