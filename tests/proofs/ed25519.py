"""Ed25519 as RFC 8032 describes it, with nothing but integers: slow, and independent of cairn's."""

import functools
import hashlib

P = 2**255 - 19
ORDER = 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, -1, P) % P
ROOT_OF_MINUS_ONE = pow(2, (P - 1) // 4, P)


def x_of(y, odd):
    """None if no point of the curve has this y, or none such an x."""
    square = (y * y - 1) * pow(D * y * y + 1, -1, P) % P
    x = pow(square, (P + 3) // 8, P)
    if x * x % P != square:
        x = x * ROOT_OF_MINUS_ONE % P
    if x * x % P != square or (x == 0 and odd):
        return None
    return x if x & 1 == odd else P - x


def point(x, y):
    return x, y, 1, x * y % P


NOTHING = point(0, 1)
BASE = point(x_of(4 * pow(5, -1, P) % P, 0), 4 * pow(5, -1, P) % P)


def add(p, q):
    a, b = (p[1] - p[0]) * (q[1] - q[0]) % P, (p[1] + p[0]) * (q[1] + q[0]) % P
    c, d = 2 * p[3] * q[3] * D % P, 2 * p[2] * q[2] % P
    e, f, g, h = b - a, d - c, d + c, b + a
    return e * f % P, g * h % P, f * g % P, e * h % P


def times(number, p):
    total = NOTHING
    while number:
        if number & 1:
            total = add(total, p)
        p, number = add(p, p), number >> 1
    return total


@functools.cache
def _multiple(place: int, byte: int) -> tuple[int, int, int, int]:
    return times(byte, _multiple(place, 1)) if byte != 1 else times(256**place, BASE)


def times_base(number: int) -> tuple[int, int, int, int]:
    """The same as times(number, BASE), but fast enough for thousands of signatures."""
    return functools.reduce(add, map(_multiple, range(32), number.to_bytes(32, "little")))


def encode(p):
    inverse = pow(p[2], -1, P)
    x, y = p[0] * inverse % P, p[1] * inverse % P
    return (y | (x & 1) << 255).to_bytes(32, "little")


def decode(data):
    number = int.from_bytes(data, "little")
    y = (number & (1 << 255) - 1) % P
    x = x_of(y, number >> 255)
    return None if x is None else point(x, y)


def number_of(*parts):
    return int.from_bytes(hashlib.sha512(b"".join(parts)).digest(), "little")


def halves(seed):
    digest = hashlib.sha512(seed).digest()
    return int.from_bytes(digest[:32], "little") & (1 << 254) - 8 | 1 << 254, digest[32:]


@functools.lru_cache(None)
def public(seed):
    return encode(times(halves(seed)[0], BASE))


@functools.lru_cache(None)
def sign(seed, message):
    secret, prefix = halves(seed)
    r = number_of(prefix, message) % ORDER
    start = encode(times_base(r))
    return start + ((r + number_of(start, public(seed), message) * secret) % ORDER).to_bytes(
        32, "little"
    )


@functools.lru_cache(None)
def verify(key, message, signature):
    p, s = decode(key), int.from_bytes(signature[32:], "little")
    if len(signature) != 64 or p is None or s >= ORDER:
        return False
    k = number_of(signature[:32], key, message) % ORDER
    return encode(add(times(s, BASE), times(ORDER - k, p))) == signature[:32]
