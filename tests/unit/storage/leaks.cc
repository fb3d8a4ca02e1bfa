// A database that has met an error is deliberately not closed (see Ledger::Impl::~Impl). The
// address sanitizer must not report it as a leak.

extern "C" const char* __lsan_default_suppressions();  // NOLINT(bugprone-reserved-identifier)

extern "C" const char* __lsan_default_suppressions() {  // NOLINT(bugprone-reserved-identifier)
  return "leak:rocksdb::DB::Open\n";
}
