#include "tests/source_tree.h"

namespace cairn {

std::string SourcePath(const std::string& name) { return CAIRN_SOURCE_DIR "/" + name; }

}  // namespace cairn
