#pragma once
// Keeps users' text, such as a path or a value, from controlling the terminal that shows it.

#include <string_view>

namespace cairn::cli {

/// Makes std::cout and std::cerr apply text::EscapeControls if they are terminals. Progress lines
/// use std::clog, which stays unfiltered.
void ProtectTerminal();
/// Undoes that for std::cout, for a user who asks for raw bytes.
void AllowRawOutput();
/// Prints `text` to std::cout in `style`, which is one of cairn's own control sequences.
void PrintStyled(std::string_view style, std::string_view text);

}  // namespace cairn::cli
