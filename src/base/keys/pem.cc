#include "base/keys/pem.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/system/file.h"
#include "base/text/text.h"

namespace cairn::keys {
namespace {

constexpr std::size_t kMostPemBytes = std::size_t{1} << 20;
constexpr std::string_view kPemBegin = "-----BEGIN ";
constexpr std::string_view kPemEnd = "-----END ";
constexpr std::string_view kPemDashes = "-----";

/// Calls `take` with the number and the trimmed text of each line. A BEGIN that directly follows an END,
/// as `cat` leaves it after a file without a last newline, counts as a line of its own.
template <typename Take>
void ForEachPemLine(std::string_view bytes, const Take& take) {
  for (std::size_t number = 1; !bytes.empty(); ++number) {
    const std::size_t end = std::min(bytes.find('\n'), bytes.size());
    std::string_view line = bytes.substr(0, end);
    bytes.remove_prefix(std::min(end + 1, bytes.size()));
    line.remove_prefix(line.starts_with("\xEF\xBB\xBF") ? 3 : 0);
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    line = line.substr(0, line.find_last_not_of(" \t\r") + 1);
    if (const std::size_t next = line.find(kPemBegin);
        line.starts_with(kPemEnd) && next != std::string_view::npos) {
      take(number, line.substr(0, next));
      line.remove_prefix(next);
    }
    take(number, line);
  }
}

std::string DescribePem(std::string_view bytes, std::string_view first_label) {
  if (!first_label.empty()) {
    return "it begins with a block of the type " + text::Quote(first_label);
  }
  if (bytes.find_first_not_of(" \t\r\n") == std::string_view::npos) {
    return "it is empty";
  }
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) {
    return "it is in UTF-16; save it as ASCII";
  }
  // Certificates and keys in DER begin with the tag of a SEQUENCE, and contain that of an INTEGER.
  if (bytes.starts_with('\x30') && bytes.find('\x02') != std::string_view::npos) {
    return "it is DER, not PEM; convert it with `openssl x509`, `openssl pkey` or `openssl pkcs12`";
  }
  if (bytes.find("-----\r") != std::string_view::npos) {
    return "its lines end in CR alone; change that to LF";
  }
  return "it has no line that begins with " + std::string(kPemBegin) + "and a type";
}

}  // namespace

PemFile SplitPem(std::string_view bytes) {
  PemFile file;
  std::string_view first_label;
  std::vector<PemBlock>* open = nullptr;  // Its last block has not ended yet.
  ForEachPemLine(bytes, [&](std::size_t number, std::string_view line) {
    if (line.starts_with(kPemBegin) && line.ends_with(kPemDashes) &&
        line.find('\r') == std::string_view::npos) {
      std::string_view label = line.substr(kPemBegin.size());
      label.remove_suffix(kPemDashes.size());
      first_label = first_label.empty() ? label : first_label;
      open = label.ends_with("CERTIFICATE")   ? &file.certificates
             : label.ends_with("PRIVATE KEY") ? &file.private_keys
                                              : nullptr;
      if (open != nullptr) {
        open->push_back({number, ""});
      }
    }
    if (open != nullptr) {
      open->back().text.append(line).push_back('\n');
      open = line.starts_with(kPemEnd) ? nullptr : open;
    } else if (file.skipped_line == 0 && !line.starts_with('#') &&
               (line.find("CERTIFICATE--") != std::string_view::npos ||
                line.ends_with("PKCS7-----"))) {
      file.skipped_line = number;
    }
  });
  file.description = DescribePem(bytes, first_label);
  return file;
}

Result<PemFile> ReadPem(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) {
    return Status::Usage(std::strerror(errno));
  }
  const Result<std::string> bytes = system::ReadAll(fd, kMostPemBytes + 1);
  ::close(fd);
  if (!bytes.ok()) {
    return bytes.status();
  }
  if (bytes->size() > kMostPemBytes) {
    return Status::Usage("it is larger than " + text::SizeText(kMostPemBytes));
  }
  return SplitPem(bytes.value());
}

}  // namespace cairn::keys
