"""Outlook's .msg files (MS-OXMSG), written with libgsf.

SPDX-License-Identifier: Apache-2.0
"""
import ctypes
import struct
from collections.abc import Sequence

Storage = dict[str, "bytes | Storage"]
# By tag: the property's number, and then its type.
Properties = dict[int, str | bytes | int | Storage]


def storage(properties: Properties, header_size: int = 8) -> Storage:
    numbers = b"".join(struct.pack("<IIQ", tag, 6, one) for tag, one in properties.items() if isinstance(one, int))
    return {"__properties_version1.0": bytes(header_size) + numbers,
            **{f"__substg1.0_{tag:08X}": one.encode("utf-16-le") if isinstance(one, str) else one
               for tag, one in properties.items() if not isinstance(one, int)}}


def message(properties: Properties, files: Sequence[Properties] = (), to: Sequence[Properties] = (),
            header_size: int = 32) -> Storage:
    return {**storage(properties, header_size),
            **{f"__attach_version1.0_#{i:08X}": storage(one) for i, one in enumerate(files)},
            **{f"__recip_version1.0_#{i:08X}": storage(one) for i, one in enumerate(to)}}


def attached(properties: Properties, files: Sequence[Properties] = ()) -> Properties:
    return {0x3701000D: message(properties, files, header_size=24)}


def packed(root: Storage) -> bytes:
    library = ctypes.CDLL("libgsf-1.so.114")

    def call(name: str, *arguments: object) -> ctypes.c_void_p:
        function = library[f"gsf_{name}"]
        function.restype = ctypes.c_void_p
        return ctypes.c_void_p(function(*arguments))

    def write(output: ctypes.c_void_p, content: bytes | Storage) -> None:
        if isinstance(content, bytes):
            call("output_write", output, ctypes.c_size_t(len(content)), content)
        else:
            for name, child in content.items():
                write(call("outfile_new_child", output, name.encode(), isinstance(child, dict)), child)
        call("output_close", output)

    memory = call("output_memory_new")
    write(call("outfile_msole_new", memory), root)
    return ctypes.string_at(call("output_memory_get_bytes", memory), call("output_size", memory).value or 0)
