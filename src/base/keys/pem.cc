#include "base/keys/pem.h"

#include <fcntl.h>

#include <cerrno>
#include <cstring>

#include "base/system/file.h"
#include "base/text/lines.h"
#include "base/text/text.h"

namespace cairn::keys {

Result<std::string> ReadPem(const std::string& path) {
  constexpr std::size_t kMaxPemBytes = std::size_t{1} << 20;
  const system::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.valid()) {
    return Status::Usage(std::strerror(errno));
  }
  const Result<std::string> bytes = system::ReadAll(file.get(), kMaxPemBytes + 1);
  if (!bytes.ok() || bytes->size() > kMaxPemBytes) {
    return bytes.ok() ? Status::Usage("it is larger than " + text::SizeText(kMaxPemBytes))
                      : bytes.status();
  }
  std::string pem;
  text::LineReader reader(bytes.value());
  while (const std::optional<text::Line> line = reader.Next()) {
    std::string trimmed(text::IsComment(line->text) ? "" : text::Trim(line->text));
    // `cat` joins two lines if a file lacks its last newline.
    if (const std::size_t begin = trimmed.find("-----BEGIN");
        trimmed.starts_with("-----END") && begin != std::string::npos) {
      const std::size_t end = trimmed.rfind('-', begin - 1) + 1;
      trimmed.replace(end, begin - end, "\n");  // Drops a space or byte order mark between them.
    }
    pem.append(trimmed).push_back('\n');
  }
  if (!reader.error().ok()) {
    return Status::Usage(reader.error().message() + "; if it is DER, convert it with `openssl`");
  }
  return pem;
}

}  // namespace cairn::keys
