"""The program benchmarks/change-queue: how long clients wait while a long queue gets other arguments."""
import time

from . import amqp, long_queue
from .long_queue import ARGUMENTS, QUEUE
from .processes import Failure
from .quorate import Quorate

DESCRIPTION = (
    "Fills a queue on three nodes, and changes its arguments five times while one client publishes and another consumes. "
    "Then it reads the rest. It fails if a channel closes, if a message is lost, doubled or out of order, "
    "or if a client has waited for more than 100 ms for a confirm or 1 s for a delivery."
)
DAY_MS = 86_400_000
# None removes a message. A new or lower limit makes the leader count what it would remove.
CHANGES = (
    {"x-dead-letter-exchange": "amq.fanout"},
    {"x-max-length": 1_000_000_000},
    {"x-message-ttl": 2 * DAY_MS},
    {"x-message-ttl": DAY_MS},
    {"x-delivery-limit": 5},
)


def _change(cluster: Quorate) -> None:
    """Uses the HTTP API, because the start of the command line would take the clients' CPU time on a small machine."""
    previous: dict[str, object] = dict(ARGUMENTS)
    with cluster.api(3) as api, amqp.Connection(cluster.port(3)) as declaring:
        for arguments in CHANGES:
            began = time.monotonic()
            reply = api.ask(f"quorate/v1/queues/%2F/{QUEUE}/change", {"arguments": arguments})
            if len(reply["changes"]) != 1 or reply["impact"]["removals"]:
                raise Failure(f"expected one change that removes nothing, got {reply}")
            print(f"{arguments}: {(time.monotonic() - began) * 1000:.0f} ms", flush=True)
            declaring.declare_queue(QUEUE, previous)
            previous.update(arguments)
            time.sleep(1)


def main(arguments: list[str]) -> int:
    return long_queue.main("change-queue", DESCRIPTION, arguments, _change, long_queue.Goals(confirm_s=0.1, delivery_s=1))
