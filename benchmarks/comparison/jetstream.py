"""As much of the API of NATS JetStream as gives a stream the role of a queue."""
from __future__ import annotations

import json
import socket
import time
import uuid
from collections.abc import Mapping
from typing import Any

from .processes import Failure

Answer = dict[str, Any]

ANSWER_S, PATIENCE_S = 2, 60
NOT_FOUND, UNAVAILABLE = 404, 503


class JetStream:
    """Asks one server. Each request has its own connection, so that a late answer is not taken for that of the next request."""

    def __init__(self, port: int) -> None:
        self.port = port

    def await_leader(self) -> None:
        self._call("INFO")

    def create_stream(self, name: str, replicas: int, retention: str) -> None:
        self._call(f"STREAM.CREATE.{name}", {"name": name, "subjects": [name], "retention": retention, "storage": "file", "num_replicas": replicas})

    def create_consumer(self, stream: str, name: str, prefetch: int) -> None:
        """The consumer gets its messages pushed and acks each, as in AMQP."""
        config = {"durable_name": name, "deliver_subject": f"deliver.{name}", "ack_policy": "explicit", "max_ack_pending": prefetch}
        self._call(f"CONSUMER.CREATE.{stream}.{name}", {"stream_name": stream, "config": config})

    def delete_stream(self, name: str) -> None:
        self._call(f"STREAM.DELETE.{name}", ignored=NOT_FOUND)

    def leader(self, kind: str, name: str) -> str:
        """The kind is STREAM, or CONSUMER with a name of the form STREAM.CONSUMER. The result is empty during an election."""
        return self._call(f"{kind}.INFO.{name}").get("cluster", {}).get("leader", "")

    def move_leader(self, kind: str, name: str, server: str) -> None:
        deadline = time.monotonic() + PATIENCE_S
        while (leader := self.leader(kind, name)) != server:
            if time.monotonic() > deadline:
                raise Failure(f"NATS does not move the leader of {name}: expected {server}, got '{leader}'")
            if leader:
                self._ask(f"{kind}.LEADER.STEPDOWN.{name}", {"placement": {"preferred": server}})
            time.sleep(0.3)

    def _call(self, subject: str, request: Mapping[str, Any] | None = None, ignored: int | None = None) -> Answer:
        """Repeats the request, because a group without a leader gives no answer, or says that it is unavailable."""
        deadline = time.monotonic() + PATIENCE_S
        while True:
            answer = self._ask(subject, request)
            error = answer.get("error")
            if error is None or error["code"] == ignored:
                return answer
            if error["code"] != UNAVAILABLE or time.monotonic() > deadline:
                raise Failure(f"NATS refused {subject}: {error['description']}")
            time.sleep(0.1)

    def _ask(self, subject: str, request: Mapping[str, Any] | None) -> Answer:
        body, inbox = json.dumps(request) if request else "", f"answer.{uuid.uuid4().hex}"
        with socket.create_connection(("127.0.0.1", self.port), timeout=ANSWER_S) as connection, connection.makefile("rb") as stream:
            connection.sendall(f'CONNECT {{"verbose":false}}\r\nSUB {inbox} 1\r\nPUB $JS.API.{subject} {inbox} {len(body)}\r\n{body}\r\n'.encode())
            try:
                for line in stream:
                    if line.startswith(b"MSG"):
                        return json.loads(stream.read(int(line.split()[-1])))
            except OSError as failure:
                return {"error": {"code": UNAVAILABLE, "description": str(failure)}}
        raise Failure(f"NATS closed the connection before it answered {subject}")
