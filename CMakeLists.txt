cmake_minimum_required(VERSION 3.25)
project(cairn VERSION 0.8.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT PROJECT_IS_TOP_LEVEL)  # Another project builds only what it links, usually cairn::client.
  set_directory_properties(PROPERTIES EXCLUDE_FROM_ALL ON)
elseif(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()
find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

set(CAIRN_SANITIZE "" CACHE STRING "Sanitizers to build with, such as address,undefined or thread")
if(CAIRN_SANITIZE)
  add_compile_options(-fsanitize=${CAIRN_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${CAIRN_SANITIZE})
  add_compile_definitions(CAIRN_SANITIZED)
endif()
if(CAIRN_SANITIZE MATCHES "address")
  add_compile_definitions(CAIRN_ASAN)
endif()
add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_compile_options(-Wno-restrict)  # false alarms of g++ 12 in std::string (GCC bug 105651)
endif()
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
# Headers take most of the compile time, so the sources of a library are compiled as one unit. Such a
# unit takes up to 1.5 GB. With less than 2 GB for each core, a unit has at most 16 sources.
if(PROJECT_IS_TOP_LEVEL)
  option(CMAKE_UNITY_BUILD "Compile several sources as one" ON)
else()
  set(CMAKE_UNITY_BUILD ON)  # A cache entry would apply to the other project too.
endif()
cmake_host_system_information(RESULT megabytes QUERY TOTAL_PHYSICAL_MEMORY)
set(CAIRN_MEMORY_MB ${megabytes} CACHE STRING "Memory for the build; the scripts pass a cgroup's limit")
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR megabytes_per_core "${CAIRN_MEMORY_MB} / ${cores}")
set(unit_size 0)
if(megabytes_per_core LESS 2000)
  set(unit_size 16)
endif()
set(CMAKE_UNITY_BUILD_BATCH_SIZE ${unit_size} CACHE STRING "Sources in one unit; 0 for a whole library")

find_package(Threads REQUIRED)
set(crc32c _ZN7rocksdb6crc32c6ExtendEjPKcm)
if(CAIRN_STATIC)  # set by scripts/package.sh --static
  include(scripts/cmake/static_libraries.cmake)
else()
  include(scripts/cmake/libraries.cmake)
endif()
add_library(cairn_rocksdb INTERFACE)
target_include_directories(cairn_rocksdb SYSTEM INTERFACE ${ROCKSDB_INCLUDE_DIR})
if(CAIRN_WRAP_CRC32C)
  target_link_libraries(cairn_rocksdb INTERFACE ${rocksdb_static})
  target_link_options(cairn_rocksdb INTERFACE -Wl,--wrap=${crc32c} -Wl,--undefined=__wrap_${crc32c})
  target_compile_definitions(cairn_rocksdb INTERFACE CAIRN_WRAP_CRC32C)
else()
  target_link_libraries(cairn_rocksdb INTERFACE ${ROCKSDB_LIBRARY})
endif()

# cairn_library(NAME FOLDERS folder... [EXCEPT subfolder...] USES library... [COLD]): one library of
# these folders and their subfolders. COLD is for code that serves no request: at -Og, it compiles in
# less than half the time.
set(cold $<$<CONFIG:Release>:-Og>$<$<BOOL:${CAIRN_COVERAGE}>:-O0>)
function(cairn_library name)
  cmake_parse_arguments(PARSE_ARGV 1 library COLD "" "FOLDERS;EXCEPT;USES")
  list(TRANSFORM library_FOLDERS APPEND /*.cc)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${library_FOLDERS})
  foreach(folder ${library_EXCEPT})
    list(FILTER sources EXCLUDE REGEX "^${folder}/")
  endforeach()
  list(FILTER sources EXCLUDE REGEX "main\\.cc$")
  add_library(cairn_${name} STATIC ${sources})
  target_include_directories(cairn_${name} PUBLIC ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR})
  target_link_libraries(cairn_${name} PUBLIC ${library_USES})
  if(library_COLD)
    target_compile_options(cairn_${name} PRIVATE ${cold})
  endif()
  if(CAIRN_COVERAGE)  # %c keeps the counters in one of 8 files, so that they survive a kill.
    set(profile -fprofile-instr-generate=${PROJECT_BINARY_DIR}/profiles/%8m%c.profraw)
    target_compile_options(cairn_${name} PRIVATE ${profile} -fcoverage-mapping
                           "SHELL:-mllvm -runtime-counter-relocation")
    target_link_options(cairn_${name} INTERFACE ${profile})
  endif()
endfunction()

# One library for the messages of each folder of proto. The program has the whole Protobuf library,
# because the etcd port translates messages to JSON; two variants of it in one program would disturb
# each other.
function(cairn_messages name folder)
  file(GLOB protos CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${folder}/*.proto)
  add_library(cairn_${name} STATIC)
  target_include_directories(cairn_${name} SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/proto)
  target_link_libraries(cairn_${name} PUBLIC protobuf::libprotobuf)
  target_compile_options(cairn_${name} PRIVATE -w)
  set_target_properties(cairn_${name} PROPERTIES UNITY_BUILD OFF)
  foreach(proto ${protos})
    get_filename_component(stem ${proto} NAME_WE)
    set(stem ${PROJECT_BINARY_DIR}/proto/${folder}/${stem})
    add_custom_command(OUTPUT ${stem}.pb.cc ${stem}.pb.h
                       COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR}
                               --cpp_out=${PROJECT_BINARY_DIR}/proto ${proto}
                       DEPENDS ${protos} protobuf::protoc VERBATIM)
    target_sources(cairn_${name} PRIVATE ${stem}.pb.cc ${stem}.pb.h)
  endforeach()
endfunction()
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/proto)
cairn_messages(proto proto)
cairn_messages(etcd_proto proto/etcd)
cairn_messages(crashtest_proto proto/crashtest)

# The libraries, from the bottom up. scripts/tidy.py checks the order of the folders within them.
cairn_library(base FOLDERS src/base src/api src/core/chain EXCEPT src/base/password
              USES nlohmann_json::nlohmann_json PkgConfig::SODIUM OpenSSL::Crypto Threads::Threads)
cairn_library(password FOLDERS src/base/password USES cairn_base PkgConfig::XCRYPT COLD)
cairn_library(core FOLDERS src/core src/formats EXCEPT src/core/chain src/core/engine
              USES cairn_base PkgConfig::XXHASH)
cairn_library(engine FOLDERS src/core/engine USES cairn_core)
cairn_library(storage FOLDERS storage USES cairn_core cairn_rocksdb Threads::Threads)
cairn_library(config FOLDERS src/config USES cairn_base COLD)  # with the headers of toml++ alone
target_include_directories(cairn_config SYSTEM PRIVATE
                           $<TARGET_PROPERTY:tomlplusplus::tomlplusplus,INTERFACE_INCLUDE_DIRECTORIES>)
cairn_library(wire FOLDERS src/net/codec src/net/wire USES cairn_base cairn_proto PkgConfig::ZMQ)
cairn_library(net FOLDERS src/net/http src/net/grpc src/net/peers
              USES cairn_wire cairn_core Boost::headers PkgConfig::NGHTTP2 OpenSSL::SSL)
# Boost compiles slowly, so a change of another source must not compile it again.
set_source_files_properties(src/net/http/loop.cc src/net/http/http1.cc PROPERTIES
                            SKIP_UNITY_BUILD_INCLUSION ON)
cairn_library(ports FOLDERS src/node/ports src/net/zmtp USES cairn_net cairn_etcd_proto cairn_password)
# The page is part of the program.
file(GLOB page_files CONFIGURE_DEPENDS src/node/ports/http/page/* src/verifiers/verify.mjs)
add_custom_command(OUTPUT ${PROJECT_BINARY_DIR}/recording.template
                   COMMAND ${CMAKE_COMMAND} -DOUT=${PROJECT_BINARY_DIR}/recording.template
                           -P ${PROJECT_SOURCE_DIR}/src/node/ports/http/recording.cmake
                   DEPENDS ${page_files} src/node/ports/http/recording.cmake VERBATIM)
list(APPEND page_files ${PROJECT_BINARY_DIR}/recording.template)
string(REPLACE ";" "," page_list "${page_files}")
add_custom_command(OUTPUT ${PROJECT_BINARY_DIR}/page_files.cc
                   COMMAND ${CMAKE_COMMAND} -DOUT=${PROJECT_BINARY_DIR}/page_files.cc
                           -DFILES=${page_list} -P ${PROJECT_SOURCE_DIR}/src/node/ports/http/embed.cmake
                   DEPENDS ${page_files} src/node/ports/http/embed.cmake VERBATIM)
target_sources(cairn_ports PRIVATE ${PROJECT_BINARY_DIR}/page_files.cc)
set_source_files_properties(${PROJECT_BINARY_DIR}/page_files.cc PROPERTIES
                            SKIP_UNITY_BUILD_INCLUSION ON)
# build/verify.html verifies proofs from the disk, so it contains its script.
file(READ src/verifiers/verify.mjs verifier)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS src/verifiers/verify.mjs)
configure_file(src/verifiers/verify.html.in verify.html @ONLY)
cairn_library(client FOLDERS src/client USES cairn_wire cairn_config)
cairn_library(load FOLDERS src/cli/load USES cairn_client)
cairn_library(node FOLDERS src/node EXCEPT src/node/ports src/node/start
              USES cairn_engine cairn_ports cairn_storage cairn_config cairn_crashtest_proto
                   spdlog::spdlog fmt::fmt)
cairn_library(server FOLDERS src/node/start src/health src/cli/terminal src/cli/render src/cli/server
              USES cairn_node cairn_client PkgConfig::EDIT COLD)
cairn_library(offline FOLDERS src/offline
              USES cairn_storage cairn_client cairn_password spdlog::spdlog fmt::fmt COLD)
cairn_library(dev FOLDERS src/dev USES cairn_server cairn_offline COLD)
cairn_library(crashtest FOLDERS src/crashtest src/process USES cairn_dev COLD)
cairn_library(cli FOLDERS src/cli
              EXCEPT src/cli/load src/cli/render src/cli/server src/cli/terminal
              USES cairn_crashtest cairn_load CLI11::CLI11 COLD)

add_executable(cairn src/cli/main.cc)
# The linker keeps the first copy of each template, so the optimised objects come before the cold ones.
foreach(part node ports engine storage core net wire base load client)
  target_link_libraries(cairn PRIVATE $<TARGET_OBJECTS:cairn_${part}>)
endforeach()
target_link_libraries(cairn PRIVATE cairn_cli)
target_compile_options(cairn PRIVATE ${cold})
if(CAIRN_STATIC)
  target_compile_definitions(cairn PRIVATE CAIRN_STATIC)
else()
  target_link_libraries(cairn PRIVATE ${CMAKE_DL_LIBS})
endif()
set_target_properties(cairn PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}
                      INSTALL_RPATH_USE_LINK_PATH ON)
add_custom_target(cairn_release
                  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUT=${PROJECT_BINARY_DIR}
                          -DVERSION=${PROJECT_VERSION} -P ${PROJECT_SOURCE_DIR}/scripts/cmake/release.cmake
                  BYPRODUCTS release.cc package_version.cmake COMMENT "Reading the commit" VERBATIM)
add_dependencies(cairn cairn_release)
target_sources(cairn PRIVATE ${PROJECT_BINARY_DIR}/release.cc)
set_source_files_properties(${PROJECT_BINARY_DIR}/release.cc PROPERTIES
                            SKIP_UNITY_BUILD_INCLUSION ON)
# The optional allocator. Requests are allocated and freed by the hundred, which exceeds glibc's
# per-thread cache. RocksDB and ZeroMQ also free memory on other threads than the one that allocated it.
# mimalloc 3.0 (Debian 13) is left out: with it, a node that serves values of 1 MiB grows to 1 GiB
# instead of 50 MiB (process.GreedyMemory).
if(mimalloc_FOUND AND NOT CAIRN_SANITIZE AND mimalloc_VERSION VERSION_LESS 3)
  target_link_libraries(cairn PRIVATE mimalloc)
  target_compile_definitions(cairn PRIVATE CAIRN_MIMALLOC)
endif()

# The client library for other programs, in one archive.
set(library_objects)
foreach(part base config proto wire client)
  list(APPEND library_objects $<TARGET_OBJECTS:cairn_${part}>)
  # The archive may become part of a shared object. The option keeps calls direct and inlined.
  set_target_properties(cairn_${part} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_compile_options(cairn_${part} PRIVATE -fno-semantic-interposition)
endforeach()
add_library(cairn_library STATIC ${library_objects})
set_target_properties(cairn_library PROPERTIES OUTPUT_NAME cairn EXPORT_NAME client
                      LINKER_LANGUAGE CXX)
add_library(cairn::client ALIAS cairn_library)
configure_file(src/client/cairn/client.h include/cairn/client.h COPYONLY)
target_include_directories(cairn_library INTERFACE $<INSTALL_INTERFACE:include>
                           $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include>)
target_link_libraries(cairn_library INTERFACE OpenSSL::Crypto Threads::Threads
                      "$<BUILD_INTERFACE:PkgConfig::ZMQ;PkgConfig::SODIUM;protobuf::libprotobuf>")
target_compile_features(cairn_library INTERFACE cxx_std_20)

include(scripts/cmake/unity.cmake)
cairn_generate_unity_sources()
if(NOT PROJECT_IS_TOP_LEVEL)
  return()
endif()
include(scripts/cmake/install.cmake)
include(scripts/cmake/package.cmake)

enable_testing()
add_subdirectory(tests)
