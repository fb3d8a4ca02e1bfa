// A mock of the name service for the reserved domain .test. No name server is asked for these names:
//
//   gone.test    fails after ten seconds, as when its name server does not answer
//   slow.test    is 127.0.0.1, after one second
//   any other    is 127.0.0.1

#include <dlfcn.h>
#include <netdb.h>
#include <unistd.h>

#include <string_view>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int getaddrinfo(const char* host, const char* service, const addrinfo* hints,
                           addrinfo** found) {
  const std::string_view name = host == nullptr ? "" : host;
  if (name == "gone.test") {
    ::sleep(10);
    return EAI_AGAIN;
  }
  if (name == "slow.test") {
    ::sleep(1);
  }
  const auto real = reinterpret_cast<decltype(&getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  return real(name.ends_with(".test") ? "127.0.0.1" : host, service, hints, found);
}
