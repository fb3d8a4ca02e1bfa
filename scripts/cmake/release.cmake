# Runs at every build, and records which release and commit it is of: in release.cc for the program,
# and in package_version.cmake for CPack. A file changes only if its text does.
#
#   cmake -DSOURCE=DIR -DOUT=DIR -DVERSION=0.1.0 -P release.cmake

function(ask_git answer)
  execute_process(COMMAND ${CMAKE_COMMAND} -E env TZ=UTC git --no-optional-locks ${ARGN}
                  WORKING_DIRECTORY ${SOURCE} OUTPUT_VARIABLE said ERROR_QUIET
                  OUTPUT_STRIP_TRAILING_WHITESPACE)
  set(${answer} "${said}" PARENT_SCOPE)
endfunction()

set(commit unknown)
set(package_version ${VERSION})
# Without .git, git would name the commit of a repository in which this tree was unpacked.
if(EXISTS ${SOURCE}/.git)
  ask_git(head log -1 --no-show-signature --abbrev=12 --date=format-local:%Y%m%d%H%M%S
          "--format=%h %cd")
  if(head MATCHES "^([0-9a-f]+) ([0-9]+)$")
    set(commit ${CMAKE_MATCH_1})
    # The time comes first, so that apt takes a later commit for an upgrade.
    set(package_version ${VERSION}+git${CMAKE_MATCH_2}.${commit})
    ask_git(changes status --porcelain --untracked-files=no)
    if(NOT changes STREQUAL "")
      string(APPEND commit -modified)
      string(APPEND package_version +modified)
    endif()
  endif()
endif()

file(CONFIGURE OUTPUT ${OUT}/release.cc @ONLY CONTENT [[
#include "cli/release.h"

const char* cairn::cli::ReleaseDescription() { return "release @VERSION@, commit @commit@"; }
]])
file(CONFIGURE OUTPUT ${OUT}/package_version.cmake @ONLY CONTENT [[
set(CPACK_DEBIAN_PACKAGE_VERSION @package_version@)
]])
