"""Random messages that Proton encodes, and their comparison by Proton's decoder."""

import uuid

import proton
from proton import Data, Described, symbol, ulong

_INTEGERS = {proton.ubyte: (0, 8), proton.ushort: (0, 16), proton.uint: (0, 32), ulong: (0, 64), proton.byte: (1, 7),
             proton.short: (1, 15), proton.int32: (1, 31), int: (1, 63), proton.timestamp: (1, 63),
             proton.decimal32: (0, 32), proton.decimal64: (0, 64)}  # Whether it has a sign, and its bits.


def _text(chance):
    return "".join(chance.choices("a:\n\\ä€😀", k=chance.choice((0, 1, 5, 300))))


def simple(chance):
    kind, (has_sign, bits) = chance.choice(list(_INTEGERS.items()))
    number = chance.getrandbits(chance.choice((1, 7, bits))) * (chance.choice((1, -1)) if has_sign else 1)
    return chance.choice((kind(number), kind(number), None, True, False, proton.float32(1.5), float("nan"), -1e300,
                          proton.char("€"), uuid.UUID(int=chance.getrandbits(128)), proton.decimal128(chance.randbytes(16)),
                          chance.randbytes(chance.choice((0, 3, 300))), _text(chance), symbol("s" * chance.randrange(300))))


def _value(chance, depth=3):
    if depth == 0 or chance.randrange(2):
        return simple(chance)
    elements = [_value(chance, depth - 1) for _ in range(chance.randrange(4))]
    return chance.choice((elements, {f"k{at}": each for at, each in enumerate(elements)},
                          Described(chance.choice((ulong(7), symbol("d"))), elements),
                          proton.Array(proton.UNDESCRIBED, Data.STRING, *(_text(chance) for _ in elements)),
                          proton.Array(symbol("d"), Data.LONG, *range(len(elements) + 1))))


def message(chance):
    data = Data()
    for code, value in ((0x72, {symbol(f"x-{at}"): _value(chance) for at in range(2)}),
                        (0x74, {f"p{at}": simple(chance) for at in range(3)}), (0x77, _value(chance)),
                        (0x78, {symbol("x-f"): _value(chance)})):
        data.put_object(Described(ulong(code), value))
    return data.encode()


def damaged(encoded, chance):
    at = chance.randrange(len(encoded))
    byte = chance.choice((0, 0x40, 0xc0, 0xe0, 0xff, (encoded[at] + 1) % 256, chance.randrange(256)))
    return encoded[:at] + bytes([byte]) * chance.choice((0, 1, 1, 1, 2)) + encoded[at + 1:]


def _sections(encoded):
    """Returns the bytes of each section, as Proton divides them. Raises an exception if it cannot."""
    sections = []
    while encoded:
        size = Data().decode(encoded)
        sections.append(encoded[:size])
        encoded = encoded[size:]
    return sections


def agree(sent, received):
    """Returns whether Proton decodes what has arrived, and finds the bare message unchanged."""
    try:
        return sent.endswith(b"".join(_sections(received)[2:]))  # After the header and the annotations.
    except proton.DataException:
        return False
