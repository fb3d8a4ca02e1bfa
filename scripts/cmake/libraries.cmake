# Finds the libraries. Add a new library to static_libraries.cmake too.
find_package(OpenSSL REQUIRED)
find_package(Protobuf REQUIRED)
find_package(fmt REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(Boost 1.74 CONFIG REQUIRED)  # headers only: Asio and Beast
if(PROJECT_IS_TOP_LEVEL)
  find_package(GTest REQUIRED)
endif()
find_package(mimalloc QUIET)
find_package(PkgConfig REQUIRED)
# Libraries are shared, so that the distribution's security updates arrive without a new build.
pkg_check_modules(ZMQ REQUIRED IMPORTED_TARGET libzmq)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(EDIT REQUIRED IMPORTED_TARGET libedit)
pkg_check_modules(XCRYPT REQUIRED IMPORTED_TARGET libxcrypt)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash)
if(Protobuf_VERSION VERSION_GREATER_EQUAL 4)  # It needs Abseil, which CMake's module leaves out.
  pkg_check_modules(PROTOBUF_ABSEIL REQUIRED IMPORTED_TARGET protobuf)
  target_link_libraries(protobuf::libprotobuf INTERFACE PkgConfig::PROTOBUF_ABSEIL)
endif()
find_path(CPPZMQ_INCLUDE_DIR zmq.hpp REQUIRED)
target_include_directories(PkgConfig::ZMQ INTERFACE ${CPPZMQ_INCLUDE_DIR})

# The exception is RocksDB: only in its archive can the linker replace its slow CRC-32C
# (storage/files/checksum.h). Where that does not link, the shared library serves. It also serves the
# sanitizers, which tell library code from ours by its file.
find_path(ROCKSDB_INCLUDE_DIR rocksdb/db.h REQUIRED)
find_library(ROCKSDB_LIBRARY rocksdb REQUIRED)
cmake_path(GET ROCKSDB_LIBRARY PARENT_PATH rocksdb_directory)
# An archive in another directory may be of another version than the headers.
find_library(ROCKSDB_ARCHIVE librocksdb.a PATHS ${rocksdb_directory} NO_DEFAULT_PATH)
set(rocksdb_static ${ROCKSDB_ARCHIVE} snappy z bz2 lz4 zstd Threads::Threads)
if(ROCKSDB_ARCHIVE AND NOT CAIRN_SANITIZE)
  include(CheckCXXSourceCompiles)
  set(CMAKE_REQUIRED_INCLUDES ${ROCKSDB_INCLUDE_DIR})
  set(CMAKE_REQUIRED_LIBRARIES ${rocksdb_static})
  set(CMAKE_REQUIRED_LINK_OPTIONS -Wl,--require-defined=${crc32c})
  check_cxx_source_compiles("#include <rocksdb/db.h>
                             int main() { return rocksdb::DestroyDB({}, {}).ok(); }"
                            CAIRN_WRAP_CRC32C)
  unset(CMAKE_REQUIRED_INCLUDES)
  unset(CMAKE_REQUIRED_LIBRARIES)
  unset(CMAKE_REQUIRED_LINK_OPTIONS)
endif()
