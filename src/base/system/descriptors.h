#pragma once
// Protects the descriptors of standard input, output and error from reuse.

namespace cairn::system {

/// Opens /dev/null on each standard descriptor that is closed. Otherwise a data file could get that
/// number and be corrupted by a log line. Each is opened in the wrong direction, so reads and
/// writes still fail. Must be called before anything else is opened.
void ReserveStandardDescriptors();

}  // namespace cairn::system
