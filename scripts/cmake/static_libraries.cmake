# Defines the targets of libraries.cmake for a static binary. scripts/lib/static_lib.sh has put the
# archives into sysroot/ in the build directory. The paths are relative, so that the link command
# also works in the tarball for relinking.
set(triplet ${CMAKE_SYSTEM_PROCESSOR}-linux-gnu)
# With plain -static, `cairn --version` takes seven times as long.
string(APPEND CMAKE_EXE_LINKER_FLAGS
       " -static-pie -s -Wl,-z,now --sysroot=sysroot -Bsysroot/usr/lib/${triplet}")
if(CMAKE_CROSSCOMPILING)
  add_compile_options(-idirafter sysroot/usr/include/${triplet})  # for OpenSSL's configuration
endif()

# Through these links the sources have the same relative paths as from build/, so ccache shares most
# objects with the ordinary build.
cmake_path(GET PROJECT_BINARY_DIR PARENT_PATH parent)
foreach(folder src storage)
  file(CREATE_LINK ${PROJECT_SOURCE_DIR}/${folder} ${parent}/${folder} SYMBOLIC)
endforeach()
include_directories(${parent}/src ${parent})

function(cairn_import target)
  add_library(${target} INTERFACE IMPORTED)
  target_link_libraries(${target} INTERFACE ${ARGN})
endfunction()

cairn_import(GTest::gtest gtest)
cairn_import(GTest::gtest_main gtest_main gtest)
cairn_import(OpenSSL::Crypto crypto)
cairn_import(OpenSSL::SSL ssl crypto)
cairn_import(PkgConfig::EDIT edit tinfo bsd md)
cairn_import(PkgConfig::NGHTTP2 nghttp2)
cairn_import(PkgConfig::SODIUM sodium)
cairn_import(PkgConfig::XCRYPT crypt)
cairn_import(PkgConfig::XXHASH xxhash)
cairn_import(PkgConfig::ZMQ zmq sodium)
cairn_import(protobuf::libprotobuf protobuf z)

foreach(header_only Boost::headers CLI11::CLI11 fmt::fmt nlohmann_json::nlohmann_json spdlog::spdlog
                    tomlplusplus::tomlplusplus)
  cairn_import(${header_only})
endforeach()
target_compile_definitions(fmt::fmt INTERFACE FMT_HEADER_ONLY)
target_compile_definitions(spdlog::spdlog INTERFACE SPDLOG_FMT_EXTERNAL)

add_executable(protobuf::protoc IMPORTED)
set_target_properties(protobuf::protoc PROPERTIES IMPORTED_LOCATION /usr/bin/protoc)

set(rocksdb_static rocksdb snappy z bz2 lz4 zstd)
set(CAIRN_WRAP_CRC32C ON)

# mimalloc is linked first, so that its functions replace those in the archives of glibc and libbsd.
cairn_import(mimalloc)
target_link_options(mimalloc INTERFACE -l:mimalloc.o)
set(mimalloc_FOUND ON)
set(mimalloc_VERSION 2)
