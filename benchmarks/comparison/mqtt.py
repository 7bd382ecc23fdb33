"""Ends the persistent sessions of MQTT that the load generator leaves behind."""
from __future__ import annotations

import socket
import struct

from .processes import Failure

CONNECT, CONNACK, DISCONNECT = b"\x10", b"\x20\x02", b"\xe0\x00"
LEVEL, LOGIN_AND_CLEAN_SESSION, NO_KEEP_ALIVE = b"\x04", b"\xc2", b"\x00\x00"


def _string(text: str) -> bytes:
    return struct.pack(">H", len(text)) + text.encode("ascii")


def end_session(port: int, client_id: str) -> None:
    """A clean session replaces the persistent one, and ends with its connection. The id must be short, since the packet's length has one octet here."""
    rest = _string("MQTT") + LEVEL + LOGIN_AND_CLEAN_SESSION + NO_KEEP_ALIVE + _string(client_id) + _string("guest") * 2
    with socket.create_connection(("127.0.0.1", port), timeout=60) as connection, connection.makefile("rb") as stream:
        connection.sendall(CONNECT + bytes([len(rest)]) + rest)
        answer = stream.read(4)
        if answer != CONNACK + bytes(2):
            raise Failure(f"cannot end the session {client_id}: expected a CONNACK without a session, got '{answer.hex()}'")
        connection.sendall(DISCONNECT)
