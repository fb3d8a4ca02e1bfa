#pragma once
// The files of the page for people (page/), which are part of the program.

#include <string>
#include <string_view>
#include <vector>

#include "net/http/message.h"
#include "node/door/http/page_files.h"

namespace cairn::door {

/// Null if there is no such file.
[[nodiscard]] const PageFile* FindPageFile(std::string_view path);
/// The file, with a policy by which a browser runs nothing but these files, and lets them ask the
/// nodes at `origins` only.
[[nodiscard]] net::http::Reply PageReply(const PageFile& file,
                                         const std::vector<std::string>& origins);

}  // namespace cairn::door
