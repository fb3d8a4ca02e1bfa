#!/usr/bin/env python3
"""Refunds an order once. After an error it reads whether the refund is stored, and then retries.
The bug: the retry has no condition, although the first attempt can still be applied."""

import random
import string
import sys

import gateway

MARK = "refunded/17"
PAYMENTS = {"key": gateway.encode("payments/"), "range_end": gateway.encode("payments0")}


def refund():
    if not gateway.get(MARK)[1]:
        payment = "payments/" + "".join(random.choices(string.ascii_letters, k=12))
        gateway.txn({MARK: 0} if sys.argv[1] == "correct" else {},
                    gateway.put(payment, "40"), gateway.put(MARK, "yes"))


if sys.argv[1] == "check":
    count = int(gateway.call("kv/range", **PAYMENTS).get("count", 0))
    sys.exit(0 if count == 1 else f"the order was refunded {count} times")
elif sys.argv[1] != "setup":
    gateway.retry(refund)
