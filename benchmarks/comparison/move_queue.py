"""The program benchmarks/move-queue: how long clients wait while a long queue moves to another shard."""
import json
import time

from . import long_queue
from .long_queue import LIMIT_S, QUEUE
from .processes import Failure
from .quorate import Quorate

DESCRIPTION = (
    "Fills a queue on three nodes, and moves it to another shard while one client publishes and another consumes. "
    "Then it reads the rest. It fails if a message is lost, doubled or out of order, or if a client has waited for more than 1 s."
)


def _show(cluster: Quorate) -> dict[str, object]:
    told = cluster.cli("queue", "show", QUEUE, "--output", "json")
    try:
        return dict(json.JSONDecoder().raw_decode(told)[0]["queue"])  # a note on a silent shard may follow
    except (ValueError, KeyError):
        raise Failure(f"expected the queue, got {told.strip()[:400]}") from None


def _move(cluster: Quorate) -> None:
    target = 0 if _show(cluster).get("shard") else 1
    began = time.monotonic()
    told = cluster.cli("queue", "move", QUEUE, str(target), timeout_s=LIMIT_S)
    if "has moved" not in told:
        raise Failure(f"expected a move, got {told.strip()[:400]}")
    print(f"the move, with the start of the command: {time.monotonic() - began:.1f} s")


def main(arguments: list[str]) -> int:
    return long_queue.main("move-queue", DESCRIPTION, arguments, _move, long_queue.Goals(confirm_s=1, delivery_s=1))
