# The Debian packages cairn and cairn-dev, from the components of install.cmake. scripts/package.sh
# makes them.
set(CPACK_GENERATOR DEB)
set(CPACK_VERBATIM_VARIABLES ON)
set(CPACK_STRIP_FILES ON)
set(CPACK_PROJECT_CONFIG_FILE ${PROJECT_BINARY_DIR}/package_version.cmake)  # see release.cmake
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "replicated key-value store that can prove its history")
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_MAINTAINER "The cairn project")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)

set(CPACK_DEBIAN_PROGRAM_PACKAGE_NAME cairn)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SECTION database)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SUGGESTS "bash-completion, man-db")
set(CPACK_DEBIAN_PROGRAM_PACKAGE_CONTROL_EXTRA
    ${CMAKE_CURRENT_LIST_DIR}/debian/postinst ${CMAKE_CURRENT_LIST_DIR}/debian/prerm
    ${CMAKE_CURRENT_LIST_DIR}/debian/postrm)
set(CPACK_DEBIAN_PROGRAM_DESCRIPTION [[
cairn keeps its data in a chain of blocks on which a majority of nodes agrees.
This package has the server, the command-line client, and systemd units for
nodes and backups. It starts no service.]])

set(CPACK_DEBIAN_DEV_PACKAGE_NAME cairn-dev)
set(CPACK_DEBIAN_DEV_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEV_PACKAGE_DEPENDS
    "libprotobuf-dev, libsodium-dev, libssl-dev, libzmq3-dev, pkg-config")
set(CPACK_DEBIAN_DEV_PACKAGE_SUGGESTS cairn)
set(CPACK_DEBIAN_DEV_DESCRIPTION [[
This package has the C++ client library: a header, a static archive, and the
files by which CMake and pkg-config find them.]])
include(CPack)
