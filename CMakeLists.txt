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
add_compile_options(-Wall -Wextra -Wpedantic -Werror -Wshadow -Wnon-virtual-dtor)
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
# RocksDB, ZeroMQ, Protobuf and what they use are linked statically, because loading them takes longer
# than a one-shot verb runs. OpenSSL is not, so that its security updates need no new build. Sanitizer
# builds use shared libraries, because the sanitizers tell library code from ours by its file.
if(CAIRN_SANITIZE)
  set(CAIRN_LINKAGE so)
else()
  set(CAIRN_LINKAGE a)
  set(Protobuf_USE_STATIC_LIBS ON)
endif()
find_package(Protobuf REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(GTest REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(ZMQ REQUIRED libzmq)
find_library(ROCKSDB_LIBRARY librocksdb.${CAIRN_LINKAGE} REQUIRED)
find_library(ZMQ_LIBRARY libzmq.${CAIRN_LINKAGE} REQUIRED)
add_library(cairn_rocksdb INTERFACE)
target_link_libraries(cairn_rocksdb INTERFACE ${ROCKSDB_LIBRARY})
set(crc32c _ZN7rocksdb6crc32c6ExtendEjPKcm)  # storage/files/checksum.cc
target_link_options(cairn_rocksdb INTERFACE -Wl,--wrap=${crc32c} -Wl,--undefined=__wrap_${crc32c})
add_library(cairn_zmq UNKNOWN IMPORTED)
set_target_properties(cairn_zmq PROPERTIES IMPORTED_LOCATION ${ZMQ_LIBRARY})
# For keys and signatures. ZeroMQ uses the same library.
add_library(cairn_sodium INTERFACE)
target_include_directories(cairn_zmq SYSTEM INTERFACE ${ZMQ_INCLUDE_DIRS})
add_library(cairn_edit INTERFACE)
add_library(cairn_nghttp2 INTERFACE)
add_library(cairn_spdlog INTERFACE)
if(CAIRN_SANITIZE)
  target_link_libraries(cairn_spdlog INTERFACE spdlog::spdlog fmt::fmt)
  target_link_libraries(cairn_nghttp2 INTERFACE nghttp2)
  target_link_libraries(cairn_sodium INTERFACE sodium)
  target_link_libraries(cairn_edit INTERFACE edit)
else()
  function(link_archives target)
    foreach(name ${ARGN})
      find_library(${name}_ARCHIVE lib${name}.a REQUIRED)
      target_link_libraries(${target} INTERFACE ${${name}_ARCHIVE})
    endforeach()
  endfunction()
  link_archives(cairn_sodium sodium)
  link_archives(cairn_nghttp2 nghttp2)
  link_archives(cairn_edit edit bsd md tinfo)
  link_archives(cairn_rocksdb snappy z bz2 lz4 zstd)
  link_archives(cairn_zmq pgm norm protokit bsd md)
  target_link_libraries(cairn_zmq INTERFACE cairn_sodium cairn_no_kerberos)
  # ZeroMQ knows Kerberos, which cairn never asks for. Its eight libraries would cost every start a
  # millisecond, so these functions take their place.
  set(no_kerberos "extern \"C\" {\nvoid *GSS_C_NT_HOSTBASED_SERVICE, *GSS_C_NT_USER_NAME;\n")
  foreach(name accept_sec_context acquire_cred delete_sec_context display_name import_name
               init_sec_context release_buffer release_cred release_name unwrap wrap)
    string(APPEND no_kerberos "void gss_${name}() { __builtin_trap(); }\n")
  endforeach()
  file(GENERATE OUTPUT ${PROJECT_BINARY_DIR}/no_kerberos.cc CONTENT "${no_kerberos}}\n")
  add_library(cairn_no_kerberos STATIC ${PROJECT_BINARY_DIR}/no_kerberos.cc)
  # Debian has no archives of spdlog and fmt, but their headers have all of the code, which one file
  # compiles here.
  foreach(header fmt/format spdlog/spdlog spdlog/common spdlog/logger spdlog/pattern_formatter
                 spdlog/details/backtracer spdlog/details/log_msg spdlog/details/log_msg_buffer
                 spdlog/details/os spdlog/details/periodic_worker spdlog/details/registry
                 spdlog/sinks/sink spdlog/sinks/ansicolor_sink)
    string(APPEND spdlog_code "#include <${header}-inl.h>\n")
  endforeach()
  string(APPEND spdlog_code
         "template char fmt::detail::decimal_point_impl(fmt::detail::locale_ref);\n"
         "template fmt::detail::thousands_sep_result<char>"
         " fmt::detail::thousands_sep_impl(fmt::detail::locale_ref);\n"
         "using Mutex = spdlog::details::console_mutex;\n"
         "template class spdlog::sinks::ansicolor_sink<Mutex>;\n"
         "template class spdlog::sinks::ansicolor_stderr_sink<Mutex>;\n")
  file(GENERATE OUTPUT ${PROJECT_BINARY_DIR}/spdlog_code.cc CONTENT "${spdlog_code}")
  add_library(cairn_spdlog_code STATIC ${PROJECT_BINARY_DIR}/spdlog_code.cc)
  target_compile_options(cairn_spdlog_code PRIVATE -w)
  target_compile_definitions(cairn_spdlog_code PUBLIC SPDLOG_COMPILED_LIB SPDLOG_FMT_EXTERNAL)
  target_link_libraries(cairn_spdlog INTERFACE cairn_spdlog_code)
  add_link_options(-Wl,--gc-sections -Wl,--as-needed)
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
cairn_library(text src/text cairn_common nlohmann_json::nlohmann_json)
cairn_library(system src/system cairn_common)
cairn_library(keys src/keys cairn_text cairn_system cairn_sodium)
cairn_library(json src/json cairn_api cairn_text)
cairn_library(paxos src/paxos cairn_common)
cairn_library(chain src/chain cairn_api cairn_text cairn_sodium OpenSSL::Crypto)
target_compile_definitions(cairn_chain PRIVATE OPENSSL_API_COMPAT=0x10100000L)  # src/chain/sha256.cc
cairn_library(kv src/kv cairn_api)
cairn_library(replica src/replica cairn_paxos cairn_chain cairn_kv)
find_library(XXHASH_LIBRARY libxxhash.${CAIRN_LINKAGE} REQUIRED)
cairn_library(storage storage cairn_replica cairn_rocksdb ${XXHASH_LIBRARY} Threads::Threads)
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
  protobuf_generate(TARGET cairn_${name} PROTOS ${protos} IMPORT_DIRS ${PROJECT_SOURCE_DIR}/proto
                    PROTOC_OUT_DIR ${PROJECT_BINARY_DIR}/proto)
endfunction()
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/proto)
cairn_messages(proto proto)
cairn_messages(etcd_proto proto/etcd)
cairn_library(net src/net cairn_replica cairn_keys cairn_proto cairn_zmq)
cairn_library(door src/door cairn_net cairn_json cairn_etcd_proto cairn_nghttp2 OpenSSL::SSL)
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
cairn_library(client src/client cairn_net cairn_config)
cairn_library(load src/load cairn_client)
cairn_library(terminal src/terminal cairn_text cairn_edit)
cairn_library(node src/node cairn_door cairn_storage cairn_config cairn_spdlog)
cairn_library(start src/start cairn_node)
cairn_library(offline src/offline cairn_storage cairn_system cairn_text cairn_spdlog)
cairn_library(cli src/cli cairn_start cairn_offline cairn_load cairn_terminal cairn_json
              CLI11::CLI11)

add_executable(cairn src/cli/main.cc)
target_link_libraries(cairn PRIVATE cairn_cli)
set_target_properties(cairn PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
# The allocator. Requests are allocated and freed by the hundred, which exceeds glibc's per-thread
# cache. RocksDB and ZeroMQ also free memory on other threads than the one that allocated it.
if(NOT CAIRN_SANITIZE)
  find_package(mimalloc REQUIRED)
  target_link_libraries(cairn PRIVATE mimalloc)
  # No shared library needs these two any more, and the symbols of the first take long to resolve.
  target_link_options(cairn PRIVATE -static-libstdc++ -static-libgcc)
  target_compile_definitions(cairn PRIVATE CAIRN_MIMALLOC)
endif()

# The client library for other programs, in one archive. `cmake --install build --prefix DIR`
# installs it with its header, a CMake package (find_package(cairn), cairn::client) and a pkg-config
# file.
include(GNUInstallDirs)
include(CMakePackageConfigHelpers)
set(library_objects)
foreach(part common api text system keys paxos chain kv replica config proto net client)
  list(APPEND library_objects $<TARGET_OBJECTS:cairn_${part}>)
endforeach()
add_library(cairn_library STATIC ${library_objects})
set_target_properties(cairn_library PROPERTIES OUTPUT_NAME cairn EXPORT_NAME client
                      LINKER_LANGUAGE CXX)
target_include_directories(cairn_library INTERFACE $<INSTALL_INTERFACE:include>)
target_link_libraries(cairn_library INTERFACE protobuf::libprotobuf-lite OpenSSL::Crypto
                      Threads::Threads sodium)
install(TARGETS cairn)
install(TARGETS cairn_library EXPORT cairnTargets)
install(FILES src/client/cairn/client.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/cairn)
install(EXPORT cairnTargets NAMESPACE cairn:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/cairn)
configure_package_config_file(src/client/cairn/cairnConfig.cmake.in
                              ${PROJECT_BINARY_DIR}/cairnConfig.cmake
                              INSTALL_DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/cairn)
write_basic_package_version_file(${PROJECT_BINARY_DIR}/cairnConfigVersion.cmake
                                 COMPATIBILITY SameMinorVersion)
# The paths are relative to the file's own place, so that any prefix works.
file(RELATIVE_PATH CAIRN_INCLUDE_FROM_PC /${CMAKE_INSTALL_LIBDIR}/pkgconfig
     /${CMAKE_INSTALL_INCLUDEDIR})
configure_file(src/client/cairn/cairn.pc.in ${PROJECT_BINARY_DIR}/cairn.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/cairnConfig.cmake ${PROJECT_BINARY_DIR}/cairnConfigVersion.cmake
        DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/cairn)
install(FILES ${PROJECT_BINARY_DIR}/cairn.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)

enable_testing()
add_subdirectory(tests)
