#pragma once
// The three standard descriptors of every process: standard input, output and error.

namespace cairn::system {

/// Opens those of the three that are closed, so that no file that is opened later gets their
/// numbers: a log line in a data file would destroy it. They are opened to /dev/null in the wrong
/// direction, so that reading from the input and writing to the output fail as before. Must be
/// called before anything else is opened.
void HoldStandardDescriptors();

}  // namespace cairn::system
