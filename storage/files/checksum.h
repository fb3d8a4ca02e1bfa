#pragma once
// RocksDB's checksum of log records and large values, CRC-32C, by the processor's own instruction.
// Debian builds RocksDB for every x86-64 processor, so that its own function does without and takes
// several times as long: two fifths of the time of a node that serves values of 1 MB.
//
// The linker (--wrap) redirects RocksDB's calls to this function. That needs RocksDB's archive:
// CMakeLists.txt defines CAIRN_WRAP_CRC32C where it has one, and elsewhere the function is left out.

#include <cstddef>
#include <cstdint>

/// `crc`: that of the bytes before these, or 0. The linker prescribes the name.
extern "C" std::uint32_t
__wrap__ZN7rocksdb6crc32c6ExtendEjPKcm(  // NOLINT(bugprone-reserved-identifier)
    std::uint32_t crc, const char* data, std::size_t size);
/// RocksDB's own function.
extern "C" std::uint32_t
__real__ZN7rocksdb6crc32c6ExtendEjPKcm(  // NOLINT(bugprone-reserved-identifier)
    std::uint32_t crc, const char* data, std::size_t size);
