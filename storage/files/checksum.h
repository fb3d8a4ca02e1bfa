#pragma once
// Replaces RocksDB's CRC-32C, its checksum of log records and large values, with a version that
// uses the CPU's CRC instruction. Debian's RocksDB must run on every x86-64 CPU, so its software
// version is several times slower: it takes 40% of the time of a node that serves 1 MB values.
//
// The linker (--wrap) redirects RocksDB's calls here, which requires the static RocksDB library.
// CMakeLists.txt defines CAIRN_WRAP_CRC32C if it finds that library; otherwise nothing is replaced.

#include <cstddef>
#include <cstdint>

/// Extends `crc`, the checksum of the preceding bytes or 0. The linker dictates the name.
extern "C" std::uint32_t
__wrap__ZN7rocksdb6crc32c6ExtendEjPKcm(  // NOLINT(bugprone-reserved-identifier)
    std::uint32_t crc, const char* data, std::size_t size);
/// RocksDB's own implementation.
extern "C" std::uint32_t
__real__ZN7rocksdb6crc32c6ExtendEjPKcm(  // NOLINT(bugprone-reserved-identifier)
    std::uint32_t crc, const char* data, std::size_t size);
