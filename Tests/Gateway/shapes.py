"""How an answer may differ from a recorded one, and still be the same to a client."""

import re
import struct

# Texts that clients parse: where the recording has one of these forms, the answer needs the same.
FORMS = {
    "time": r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)",
    "address with a prefix": r"\d+(\.\d+){3}/\d+",
    "address": r"\d+(\.\d+){3}",
}
# Words that clients compare.
WORDS = re.compile(r".*\.(LocalNodeState|ControlAvailable|ExitCode|Running|Scope|Role|Availability|Tty|Spec\.Name)")


def kind_of(value):
    return "number" if type(value) in (int, float) else type(value).__name__


def differences(recorded, answered, path=""):
    """Each recorded member must be answered, with the same type. More members are allowed, and null says nothing."""
    if recorded is None:
        return
    if kind_of(recorded) != kind_of(answered):
        yield f"{path} is {kind_of(answered)}, not {kind_of(recorded)}"
    elif isinstance(recorded, dict):
        for key, value in recorded.items():
            if key in answered:
                yield from differences(value, answered[key], f"{path}.{key}")
            elif re.fullmatch("[0-9a-f]{64}", key):
                yield from nearest(value, answered.values(), path + ".ID")
            elif value is not None:
                yield f"{path}.{key} is missing"
    elif isinstance(recorded, list):
        for item in recorded:
            yield from nearest(item, answered, path + "[]")
    elif WORDS.fullmatch(path) and recorded != answered:
        yield f"{path} is {answered}, not {recorded}"
    elif isinstance(recorded, str):
        for name, form in FORMS.items():
            if re.fullmatch(form, recorded) and not re.fullmatch(form, answered):
                yield f"{path} is no {name}"


def nearest(recorded, candidates, path):
    found = (list(differences(recorded, candidate, path)) for candidate in candidates)
    return min(found, key=len, default=[f"{path} is missing"])


def split_frames(data):
    """The bytes of each stream in Docker's multiplexed format."""
    streams = {}
    while data:
        stream, size = struct.unpack(">B3xI", data[:8])
        assert stream in (1, 2) and len(data) >= 8 + size, f"no frame: {data[:80]}"
        streams[stream] = streams.get(stream, b"") + data[8 : 8 + size]
        data = data[8 + size :]
    return streams
