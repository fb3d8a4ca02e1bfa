"""What old disks do: bytes change by themselves, and files are gone."""

import re


def table_of(directory):
    """The largest table file of a RocksDB directory."""
    tables = sorted(directory.glob("*.sst"), key=lambda path: path.stat().st_size)
    assert tables, f"{directory} has no table file"
    return tables[-1]


def head_tables(ledger):
    """Returns the tables whose properties name the column family "head", oldest first."""
    return [path for path in sorted(ledger.glob("*.sst")) if b"namehead" in path.read_bytes()]


def flip(path, part):
    """Flips a bit at this part (0 to 1) of the file; returns where, and the byte before."""
    at = int(path.stat().st_size * part)
    with open(path, "r+b") as file:
        file.seek(at)
        before = file.read(1)[0]
        file.seek(at)
        file.write(bytes([before ^ 0x10]))
    return at, before


def flip_in_index(path):
    """Flips a bit in the index of a table. The footer has 53 bytes: the type of checksum, and then
    varints with the offset and size of the metaindex and of the index."""
    numbers = [0]
    shift = 0
    for byte in path.read_bytes()[-52:]:
        numbers[-1] |= (byte & 0x7F) << shift
        shift += 7
        if byte < 0x80:
            numbers.append(0)
            shift = 0
    offset, size = numbers[2:4]
    flip(path, (offset + size / 2) / path.stat().st_size)


def flip_in_value(directory, value):
    """Flips a bit in each copy of a random value in a RocksDB directory, and returns the changed
    files. A put that was sent again may be stored in two blocks."""
    # A log splits its records every 32 KiB, which may cut one of the two samples.
    middle = len(value) // 2
    samples = [value[at:at + 32] for at in (middle, middle + 32)]
    changed = []
    for path in sorted(directory.iterdir()):
        try:
            with open(path, "r+b") as file:
                found = list(re.finditer(b"|".join(map(re.escape, samples)), file.read()))
                for match in found:
                    file.seek(match.start())
                    file.write(bytes([match[0][0] ^ 0x10]))
        except FileNotFoundError:  # A running node has deleted it.
            continue
        changed += [path] if found else []
    assert changed, f"no file in {directory} has the value"
    return changed
