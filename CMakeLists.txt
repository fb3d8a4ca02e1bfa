cmake_minimum_required(VERSION 3.25)
project(cairn VERSION 0.1.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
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
# Headers take most of the compile time, so up to sixteen sources of a library or test program are
# compiled as one.
option(CMAKE_UNITY_BUILD "Compile several sources as one" ON)
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16)

find_package(Threads REQUIRED)
find_package(OpenSSL REQUIRED)
find_package(Protobuf REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(Boost 1.74 CONFIG REQUIRED)  # headers only: Asio and Beast
find_package(GTest REQUIRED)
find_package(PkgConfig REQUIRED)
# Libraries are shared, so that the distribution's security updates arrive without a new build.
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET libzmq)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(EDIT REQUIRED IMPORTED_TARGET libedit)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)

# The exception is RocksDB: only in its archive can the linker replace its slow CRC-32C
# (storage/files/checksum.h). Where that does not link, the shared library serves. It also serves the
# sanitizers, which tell library code from ours by its file.
find_library(ROCKSDB_ARCHIVE librocksdb.a)
set(rocksdb_static ${ROCKSDB_ARCHIVE} snappy z bz2 lz4 zstd Threads::Threads)
set(crc32c _ZN7rocksdb6crc32c6ExtendEjPKcm)
if(ROCKSDB_ARCHIVE AND NOT CAIRN_SANITIZE)
  include(CheckCXXSourceCompiles)
  set(CMAKE_REQUIRED_LIBRARIES ${rocksdb_static})
  set(CMAKE_REQUIRED_LINK_OPTIONS -Wl,--require-defined=${crc32c})
  check_cxx_source_compiles("#include <rocksdb/db.h>
                             int main() { return rocksdb::DestroyDB({}, {}).ok(); }"
                            CAIRN_WRAP_CRC32C)
  unset(CMAKE_REQUIRED_LIBRARIES)
  unset(CMAKE_REQUIRED_LINK_OPTIONS)
endif()
add_library(cairn_rocksdb INTERFACE)
if(CAIRN_WRAP_CRC32C)
  target_link_libraries(cairn_rocksdb INTERFACE ${rocksdb_static})
  target_link_options(cairn_rocksdb INTERFACE -Wl,--wrap=${crc32c} -Wl,--undefined=__wrap_${crc32c})
  target_compile_definitions(cairn_rocksdb INTERFACE CAIRN_WRAP_CRC32C)
else()
  find_library(ROCKSDB_SHARED rocksdb REQUIRED)
  target_link_libraries(cairn_rocksdb INTERFACE ${ROCKSDB_SHARED})
endif()

# One library for each folder of src, with its subfolders, and one for storage.
function(cairn_library name folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*.cc)
  list(FILTER sources EXCLUDE REGEX "main\\.cc$")
  add_library(cairn_${name} STATIC ${sources})
  target_include_directories(cairn_${name} PUBLIC ${PROJECT_SOURCE_DIR}/src ${PROJECT_SOURCE_DIR})
  target_link_libraries(cairn_${name} PUBLIC ${ARGN})
endfunction()

# Each library names the libraries directly below it; scripts/tidy.py has the same order.
cairn_library(common src/common)
cairn_library(api src/api cairn_common)
cairn_library(ops src/ops cairn_api)
cairn_library(text src/text cairn_common nlohmann_json::nlohmann_json)
cairn_library(system src/system cairn_common)
cairn_library(keys src/keys cairn_text cairn_system PkgConfig::SODIUM OpenSSL::Crypto)
cairn_library(json src/json cairn_api cairn_text)
cairn_library(paxos src/paxos cairn_common)
cairn_library(chain src/chain cairn_api cairn_text PkgConfig::SODIUM OpenSSL::Crypto)
cairn_library(kv src/kv cairn_api)
cairn_library(bolt src/bolt cairn_api)
cairn_library(checkpoint src/checkpoint cairn_chain cairn_kv)
cairn_library(backup src/backup cairn_checkpoint PkgConfig::XXHASH)
cairn_library(replica src/replica cairn_paxos cairn_checkpoint)
cairn_library(storage storage cairn_replica cairn_rocksdb PkgConfig::XXHASH Threads::Threads)
cairn_library(config src/config cairn_chain cairn_keys)  # with the headers of toml++ alone
# One library for the messages of each folder of proto. The program has the whole Protobuf library,
# because the etcd door translates messages to JSON; two variants of it in one program would disturb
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
cairn_library(codec src/codec cairn_chain cairn_proto)
cairn_library(wire src/net/wire cairn_codec cairn_keys PkgConfig::ZMQ)
cairn_library(http src/net/http cairn_wire Boost::headers PkgConfig::NGHTTP2 OpenSSL::SSL)
# Boost compiles slowly, so a change of another source must not compile it again.
set_source_files_properties(src/net/http/loop.cc src/net/http/http1.cc PROPERTIES
                            SKIP_UNITY_BUILD_INCLUSION ON)
cairn_library(peers src/net/peers cairn_wire cairn_replica)
cairn_library(grpc src/net/grpc cairn_http)
cairn_library(door src/door cairn_bolt cairn_ops cairn_grpc cairn_json cairn_etcd_proto)
# The page is part of the program.
file(GLOB page_files CONFIGURE_DEPENDS src/door/http/page/*)
string(REPLACE ";" "," page_list "${page_files}")
add_custom_command(OUTPUT ${PROJECT_BINARY_DIR}/page_files.cc
                   COMMAND ${CMAKE_COMMAND} -DOUT=${PROJECT_BINARY_DIR}/page_files.cc
                           -DFILES=${page_list} -P ${PROJECT_SOURCE_DIR}/src/door/http/embed.cmake
                   DEPENDS ${page_files} src/door/http/embed.cmake VERBATIM)
target_sources(cairn_door PRIVATE ${PROJECT_BINARY_DIR}/page_files.cc)
set_source_files_properties(${PROJECT_BINARY_DIR}/page_files.cc PROPERTIES
                            SKIP_UNITY_BUILD_INCLUSION ON)
cairn_library(client src/client cairn_ops cairn_wire cairn_config)
cairn_library(load src/load cairn_client)
cairn_library(terminal src/terminal cairn_text PkgConfig::EDIT)
cairn_library(node src/node cairn_backup cairn_door cairn_peers cairn_storage cairn_config spdlog::spdlog fmt::fmt)
cairn_library(start src/start cairn_node cairn_client)
cairn_library(offline src/offline cairn_backup cairn_bolt cairn_config cairn_storage cairn_system cairn_json spdlog::spdlog fmt::fmt)
cairn_library(render src/render cairn_client cairn_terminal cairn_json fmt::fmt)
cairn_library(server src/server cairn_start cairn_render)
cairn_library(cli src/cli cairn_server cairn_offline cairn_load CLI11::CLI11)

add_executable(cairn src/cli/main.cc)
target_link_libraries(cairn PRIVATE cairn_cli)
set_target_properties(cairn PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
add_custom_target(cairn_release
                  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUT=${PROJECT_BINARY_DIR}
                          -DVERSION=${PROJECT_VERSION} -P ${PROJECT_SOURCE_DIR}/cmake/release.cmake
                  BYPRODUCTS release.cc package_version.cmake COMMENT "Reading the commit" VERBATIM)
add_dependencies(cairn cairn_release)
target_sources(cairn PRIVATE ${PROJECT_BINARY_DIR}/release.cc)
set_source_files_properties(${PROJECT_BINARY_DIR}/release.cc PROPERTIES
                            SKIP_UNITY_BUILD_INCLUSION ON)
# The allocator. Requests are allocated and freed by the hundred, which exceeds glibc's per-thread
# cache. RocksDB and ZeroMQ also free memory on other threads than the one that allocated it.
# mimalloc 3.0 (Debian 13) is left out: with it, a node that serves values of 1 MiB grows to 1 GiB
# instead of 50 MiB (process.Greedy).
find_package(mimalloc REQUIRED)
if(NOT CAIRN_SANITIZE AND mimalloc_VERSION VERSION_LESS 3)
  target_link_libraries(cairn PRIVATE mimalloc)
  target_compile_definitions(cairn PRIVATE CAIRN_MIMALLOC)
endif()

# The client library for other programs, in one archive.
set(library_objects)
foreach(part common api ops text system keys chain config proto codec wire client)
  list(APPEND library_objects $<TARGET_OBJECTS:cairn_${part}>)
  # The archive may become part of a shared object. The option keeps calls direct and inlined.
  set_target_properties(cairn_${part} PROPERTIES POSITION_INDEPENDENT_CODE ON)
  target_compile_options(cairn_${part} PRIVATE -fno-semantic-interposition)
endforeach()
add_library(cairn_library STATIC ${library_objects})
set_target_properties(cairn_library PROPERTIES OUTPUT_NAME cairn EXPORT_NAME client
                      LINKER_LANGUAGE CXX)
target_include_directories(cairn_library INTERFACE $<INSTALL_INTERFACE:include>)
target_link_libraries(cairn_library INTERFACE protobuf::libprotobuf-lite OpenSSL::Crypto
                      Threads::Threads)
target_compile_features(cairn_library INTERFACE cxx_std_20)

include(cmake/install.cmake)
include(cmake/package.cmake)

enable_testing()
add_subdirectory(tests)
