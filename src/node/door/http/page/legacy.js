// The page asks each node directly, and nodes up to release 0.5 report injected faults only in their notes.
// This is the page's counterpart of net/codec/legacy_texts.cc.

const PATTERNS = {
  delay: /\(delay 0 ends it\)$/,
  hold_accepted: /^holds back each Accepted/,
  hold_promise: /^holds back each Promise/,
  hold_decided: /^holds back what/,
  pause: /\(resume ends it\)$/,
  crash_before: /^dies before/,
  crash_after: /^dies after/,
  slow_disk: /\(slowDisk 0 ends it\)$/,
  full_disk: /\(fullDisk off ends it\)$/,
};

/** Returns the field `faults` for a status that lacks it. */
export const legacyFaultsOf = (notes) => Object.fromEntries(Object.entries(PATTERNS).flatMap(([name, pattern]) =>
  notes.filter((note) => pattern.test(note)).map((note) => [name, note])));
