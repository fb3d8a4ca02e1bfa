# What `cmake --install build --prefix DIR` installs. Each component is one Debian package
# (package.cmake). docs/operate/deploy.md lists the files.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)

# Installs the copyright notice of each library whose code is part of the component, as Debian ships
# it. The arguments are LIBRARY=PACKAGE. Shared libraries bring their own notices.
function(cairn_install_notices component package)
  foreach(pair ${ARGN})
    string(REGEX MATCH "(.*)=(.*)" pair ${pair})
    set(notice /usr/share/doc/${CMAKE_MATCH_2}/copyright)
    if(EXISTS ${notice})
      file(REAL_PATH ${notice} notice)
      install(FILES ${notice} DESTINATION ${CMAKE_INSTALL_DATAROOTDIR}/doc/${package}/notices
              RENAME ${CMAKE_MATCH_1} COMPONENT ${component})
    else()
      # Who builds for their own use may do without it. A package is given to others.
      install(CODE "set(weight STATUS)
                    if(CMAKE_INSTALL_PREFIX MATCHES /_CPack_Packages/)
                      set(weight FATAL_ERROR)
                    endif()
                    message(\${weight} \"The notice of ${CMAKE_MATCH_1} is missing: ${notice}\")"
              COMPONENT ${component})
    endif()
  endforeach()
endfunction()
# Headers alone, or shared libraries whose headers hold much of their code.
set(library_notices cppzmq=cppzmq-dev nlohmann-json=nlohmann-json3-dev protobuf=libprotobuf-dev
                    tomlplusplus=libtomlplusplus-dev)
set(program_notices ${library_notices} CLI11=libcli11-dev fmt=libfmt-dev spdlog=libspdlog-dev
                    boost=libboost${Boost_VERSION_MAJOR}.${Boost_VERSION_MINOR}-dev
                    rocksdb=librocksdb-dev xxhash=libxxhash-dev)

# The program.
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME program)
install(TARGETS cairn)
install(CODE "set(cairn_program \"$<TARGET_FILE:cairn>\")
              set(cairn_file_page \"${PROJECT_SOURCE_DIR}/data/cairn-cluster.5\")
              set(cairn_mandir \"${CMAKE_INSTALL_MANDIR}\")
              set(cairn_datadir \"${CMAKE_INSTALL_DATADIR}\")")
install(SCRIPT scripts/cmake/install_help.cmake)
install(PROGRAMS scripts/cairn-backup.sh TYPE BIN RENAME cairn-backup)
install(DIRECTORY data/systemd/ DESTINATION lib/systemd/system)
install(FILES data/cluster.toml DESTINATION ${CMAKE_INSTALL_DATADIR}/cairn/examples)
install(DIRECTORY data/monitoring proto DESTINATION ${CMAKE_INSTALL_DATADIR}/cairn)
install(PROGRAMS src/verifiers/cairn_verify.py DESTINATION ${CMAKE_INSTALL_DATADIR}/cairn/verifiers)
install(FILES src/verifiers/verify.mjs ${PROJECT_BINARY_DIR}/verify.html
        DESTINATION ${CMAKE_INSTALL_DATADIR}/cairn/verifiers)
install(FILES README.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES data/page.png data/disk.svg DESTINATION ${CMAKE_INSTALL_DOCDIR}/data)
cairn_install_notices(program cairn ${program_notices})

# The client library, with its header, a CMake package (find_package(cairn), cairn::client) and a
# pkg-config file.
set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME dev)
install(TARGETS cairn_library EXPORT cairnTargets)
install(FILES src/client/cairn/client.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/cairn)
install(EXPORT cairnTargets NAMESPACE cairn:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/cairn)
configure_package_config_file(src/client/cairn/cairnConfig.cmake.in
                              ${PROJECT_BINARY_DIR}/cairnConfig.cmake
                              INSTALL_DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/cairn)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/cairnConfigVersion.cmake
                                 COMPATIBILITY AnyNewerVersion)
# The paths are relative to the file's own place, so that any prefix works.
file(RELATIVE_PATH CAIRN_INCLUDE_FROM_PC /${CMAKE_INSTALL_LIBDIR}/pkgconfig
     /${CMAKE_INSTALL_INCLUDEDIR})
configure_file(src/client/cairn/cairn.pc.in ${PROJECT_BINARY_DIR}/cairn.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/cairnConfig.cmake ${PROJECT_BINARY_DIR}/cairnConfigVersion.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/cairn)
install(FILES ${PROJECT_BINARY_DIR}/cairn.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
cairn_install_notices(dev cairn-dev ${library_notices})
