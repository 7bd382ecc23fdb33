"""The program benchmarks/consoles: measures the rate of one queue while web consoles are open, and while none is."""
import argparse
import base64
import http.client
import shutil
import statistics
import tempfile
import threading
import time
from pathlib import Path

from . import machine, perftest
from .perftest import BENCHMARKS, PerfTest
from .processes import Failure, run_program
from .quorate import Quorate

LOAD = "-x 1 -y 1 -s 1024 -c 200 -q 200 -qq -u consoles -ad false -f persistent -i 1"
PAUSE_S = 2
HEADERS = {
    "Authorization": "Basic " + base64.b64encode(b"guest:guest").decode(),
    "X-Quorate-Console": "1",
    "Accept-Encoding": "gzip, deflate",
}

# What the pages ask for, and every how many seconds: the calls of "useRead", "useLoad" and "usePulse" in admin-api/console.
PULSE = ("auth", 2)
HISTORY = "lengths_age=600&lengths_incr=10&msg_rates_age=600&msg_rates_incr=10"
OVERVIEW = [
    PULSE,
    ("overview?" + HISTORY, 5),
    ("quorate/v1/cluster", 5),
    ("quorate/v1/queue-problems?busiest=false", 10),
]
QUEUES = [
    PULSE,
    ("vhosts?columns=name", 60),
    ("queues?filter=&columns=name,vhost,type,policy,operator_policy,problem,problem_severity,consumers,messages,messages_details,messages_ready,"
     "messages_ready_details,messages_unacknowledged,message_stats,state,oldest_message_seconds"
     "&lengths_age=300&lengths_incr=30&page=1&page_size=100", 5),
]
QUEUE = [
    PULSE,
    ("queues/%2F/consoles?" + HISTORY, 5),
    ("consumers/%2F?queue=consoles", 5),
    ("queues/%2F/consoles/bindings", 15),
    ("exchanges/%2F?columns=name,type,auto_delete", 15),
]
PAGES = [OVERVIEW, QUEUES, QUEUE]


def parse(arguments):
    parser = argparse.ArgumentParser(
        prog="benchmarks/consoles",
        description="Runs one queue as fast as possible on three nodes, in turn without and with open consoles. The consoles are requests as the "
        "pages make them, since a browser on the same machine would cost more than the nodes' replies.",
    )
    parser.add_argument("--consoles", type=int, default=10, metavar="N", help="open consoles; default 10")
    parser.add_argument("--queues", type=int, default=200, metavar="N", help="other queues, which are empty; default 200")
    parser.add_argument("--rounds", type=int, default=4, metavar="N", help="windows of each kind; default 4")
    parser.add_argument("--window", type=int, default=15, metavar="SECONDS", help="length of a window; default 15")
    parser.add_argument("--warm-up", type=int, default=60, metavar="SECONDS", help="load with consoles before the first window; default 60")
    machine.add_options(parser)
    return parser.parse_args(arguments)


def _request(connection, method, address, body=None):
    try:
        connection.request(method, "/api/" + address, body=body, headers=HEADERS)
        reply = connection.getresponse()
        reply.read()
    except (OSError, http.client.HTTPException) as failure:
        raise Failure(f"{method} {address}: no reply: {failure!r}") from failure
    if reply.status >= 300:
        raise Failure(f"{method} {address}: expected success, got status {reply.status}")


class Console(threading.Thread):
    """An open page. It keeps its connection, as a browser does. The first failed request ends it."""

    def __init__(self, port, page, delay_s, end):
        super().__init__(daemon=True)
        self.requests = 0
        self.seconds = 0.0
        self.failure = None
        self._port = port
        self._page = page
        self._delay_s = delay_s
        self._end = end

    def run(self):
        try:
            self._refresh()
        except Failure as failure:
            self.failure = failure

    def _refresh(self):
        connection = http.client.HTTPConnection("127.0.0.1", self._port, timeout=10)
        due = {address: time.monotonic() + self._delay_s for address, _ in self._page}
        while not self._end.wait(max(0, min(due.values()) - time.monotonic())):
            for address, every_s in self._page:
                if due[address] <= time.monotonic():
                    began = time.monotonic()
                    _request(connection, "GET", address)
                    self.requests += 1
                    self.seconds += time.monotonic() - began
                    due[address] = began + every_s
        connection.close()


class Windows(threading.Thread):
    """Opens and closes the consoles while the load runs, and notes when."""

    def __init__(self, cluster, options):
        super().__init__(daemon=True)
        self.spans = []  # (begin, end, consoles)
        self.failures = []
        self._cluster = cluster
        self._options = options

    def run(self):
        end = threading.Event()
        consoles = self._open(end)
        time.sleep(self._options.warm_up)
        self._close(end, consoles)
        for number in range(2 * self._options.rounds):
            end = threading.Event()
            consoles = self._open(end) if number % 2 else []
            time.sleep(PAUSE_S)
            began = time.monotonic()
            time.sleep(self._options.window)
            self.spans.append((began, time.monotonic(), consoles))
            self._close(end, consoles)

    def _close(self, end, consoles):
        end.set()
        for console in consoles:
            console.join()
        self.failures += [console.failure for console in consoles if console.failure]

    def _open(self, end):
        ports = [15671 + node + self._options.port_offset for node in self._cluster.numbers()]
        consoles = [
            Console(ports[i % len(ports)], PAGES[i % len(PAGES)], i * 5 / self._options.consoles, end) for i in range(self._options.consoles)
        ]
        for console in consoles:
            console.start()
        return consoles


def main(arguments):
    options = parse(arguments)
    return run_program("consoles", lambda: measure(options))


def measure(options):
    java_home, java_version = perftest.find_java()
    perftest.fetch()
    (BENCHMARKS / "target").mkdir(exist_ok=True)
    machine.check_quiet(options.busy_ok)
    data = Path(tempfile.mkdtemp(prefix="consoles-", dir=BENCHMARKS / "target"))
    cluster = Quorate(data / "cluster", 3, options.port_offset)
    try:
        cluster.start()
        _declare(cluster, options)
        windows = Windows(cluster, options)
        windows.start()
        seconds = options.warm_up + 2 * options.rounds * (options.window + PAUSE_S) + PAUSE_S
        words = ["-H", cluster.uri(1), *LOAD.split(), "-z", seconds]
        intervals = PerfTest(java_home).run(words, cluster.pids(), data / "load.log", seconds + 60)
        windows.join()
        if windows.failures:
            raise Failure(f"{len(windows.failures)} consoles had a failed request, the first: {windows.failures[0]}")
    finally:
        cluster.stop()
        shutil.rmtree(data, ignore_errors=True)
    _show(windows.spans, intervals, options, java_version)
    return 0


def _declare(cluster, options):
    connection = http.client.HTTPConnection("127.0.0.1", 15672 + options.port_offset, timeout=10)
    for name in ["consoles", *(f"other.{number}" for number in range(options.queues))]:
        _request(connection, "PUT", f"queues/%2F/{name}", '{"arguments": {"x-queue-type": "quorum"}}')
    connection.close()


def _show(spans, intervals, options, java_version):
    rates, cores = {False: [], True: []}, {False: [], True: []}
    requests, waited_s = 0, 0.0
    for began, ended, consoles in spans:
        inside = [one for one in intervals if began <= one.cpu.at_s <= ended]
        rates[bool(consoles)].append(statistics.median(one.rates.get("received", 0) for one in inside))
        cores[bool(consoles)].append((inside[-1].cpu.broker_s - inside[0].cpu.broker_s) / (inside[-1].cpu.at_s - inside[0].cpu.at_s))
        requests += sum(console.requests for console in consoles)
        waited_s += sum(console.seconds for console in consoles)
    without, with_them = statistics.median(rates[False]), statistics.median(rates[True])
    print(f"Java {java_version}, medians of {options.rounds} windows of {options.window} s, {options.queues} other queues")
    print(f"without a console: {without:,.0f} msg/s, {statistics.median(cores[False]):.2f} cores")
    print(f"with {options.consoles} consoles:   {with_them:,.0f} msg/s, {statistics.median(cores[True]):.2f} cores")
    print(f"difference:        {(with_them / without - 1) * 100:+.1f} %")
    seconds = options.rounds * (options.window + PAUSE_S)
    print(f"requests:          {requests / seconds:.1f} a second, {waited_s / max(1, requests) * 1000:.0f} ms each")
