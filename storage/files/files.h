#pragma once
// The few POSIX calls that storage needs besides RocksDB. Every return value is checked. Each error
// is a sentence that names the absolute path and the system's reason.
//
// Damage is data that was read and found wrong: a checksum, a format, or a file that is missing
// from a readable directory. Every other error comes from the environment (permissions, limits,
// memory, quota, a missing mount, a disk that answers EIO). Such an error stops the node but moves
// and deletes nothing, and the same start succeeds when the cause is gone. So no function here
// treats an error as "the file does not exist".
//
// EIO counts as an environment error too, even when it comes from reading a file's content: the
// cause may be a cable, a controller or a path to the disk, and then all files are intact. If the
// disk's surface is at fault, the error message says how to keep the rest of the file: replace the
// unreadable part with zeros, which the next start reads and finds wrong.

#include <string>
#include <string_view>
#include <vector>

#include "base/common/status.h"
#include "base/system/file.h"

namespace cairn::storage {

using system::FileDescriptor;

/// "Permission denied".
[[nodiscard]] std::string ErrnoText(int error);
/// What a person can do about the error, for example "Give this user permission …" for EACCES and
/// EPERM. Empty for errors that have no specific advice.
[[nodiscard]] std::string_view AdviceFor(int error);
/// Other: "could not <what> <path>: <reason of errno>. <advice for it, else next>".
[[nodiscard]] Status SystemError(std::string_view what, const std::string& path, int error,
                                 std::string_view next = {});

/// The absolute path without ".", ".." and a trailing slash. Symbolic links are not resolved.
[[nodiscard]] std::string AbsolutePath(const std::string& path);
/// False only if the name is missing from a readable directory, or if that directory itself is
/// missing. Other if this can't be determined.
Result<bool> Exists(const std::string& path);

/// Makes the directory and its missing parents with mode 0700, each durably.
Status MakeDirectories(const std::string& path);
/// NotFound if there is no such file.
Result<std::uint64_t> FileBytes(const std::string& path);
/// The sizes of the files in the directory, as far as they can be told, together.
[[nodiscard]] std::uintmax_t BytesOfFiles(const std::string& directory);
/// The space that the directory and all below it take on the disk, as du counts it. What can't be read
/// counts as 0.
[[nodiscard]] std::uint64_t SpaceOf(const std::string& directory);
/// The names of the directory's entries, ascending. NotFound if there is no such directory.
Result<std::vector<std::string>> ListNames(const std::string& path);
/// The names of the files that end with `ending`. Empty if there is no such directory.
Result<std::vector<std::string>> ListFiles(const std::string& path, std::string_view ending);
/// Calls system::SyncDirectory. RocksDB opens no database on a file system that can't sync a directory, so
/// succeeding there never weakens a ledger.
Status SyncDirectory(const std::string& path);
/// Makes the files of a directory and their names durable.
Status SyncFiles(const std::string& path);
/// Truncates the file to `bytes`, durably.
Status CutFile(const std::string& path, std::size_t bytes);
/// Renames durably: syncs the directories of both names. Nothing may exist at `to`.
Status MoveDurably(const std::string& from, const std::string& to);
/// Deletes the file durably if it exists.
Status DeleteDurably(const std::string& path);
/// Deletes the directory and everything in it, if it exists.
Status DeleteTree(const std::string& path);
/// The whole file. NotFound if there is none; Other if it can't be read or exceeds `max_bytes`.
Result<std::string> ReadSmallFile(const std::string& path, std::size_t max_bytes);
/// Whether files in the directory can be written past the page cache (O_DIRECT). Tries it with an
/// unnamed file.
[[nodiscard]] bool WritesDirectly(const std::string& directory);
/// Writes all of the bytes at the offset and continues after short writes. Does not sync.
Status WriteAt(const FileDescriptor& file, const std::string& path, std::string_view bytes,
               std::size_t offset);
/// Calls system::ReplaceFile, with mode 0600. A leftover temporary file is replaced.
Status ReplaceFile(const std::string& path, std::string_view content);

/// The name that ReplaceFile gives the file until it is complete.
[[nodiscard]] std::string TemporaryName(const std::string& path);

}  // namespace cairn::storage
