"""Starts processes that end with this program, stops them by id, and reads their CPU and memory use from /proc."""
import ctypes
import os
import signal
import subprocess
import sys
import time
from dataclasses import dataclass

TICKS_PER_S = os.sysconf("SC_CLK_TCK")
PAGE_BYTES = os.sysconf("SC_PAGE_SIZE")
PR_SET_PDEATHSIG = 1
_libc = ctypes.CDLL(None, use_errno=True)


class Failure(Exception):
    """An error with a message of one line for the user."""


def run_program(name, action):
    """Returns the exit code of a program: the result of the action, 1 after a Failure, 130 after Ctrl-C or SIGTERM. Both also stop the
    brokers."""
    signal.signal(signal.SIGTERM, _interrupt)
    try:
        return action()
    except Failure as failure:
        print(f"{name}: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print(f"{name}: stopped", file=sys.stderr)
        return 130


def _interrupt(_signal, _frame):
    raise KeyboardInterrupt


def spawn(command, **options):
    """Starts a process in its own session. It is killed if this program is killed."""

    def die_with_parent():
        _libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)

    return subprocess.Popen(
        [str(word) for word in command], start_new_session=True, preexec_fn=die_with_parent, **options
    )


def stop(process, wait_s=20):
    """Sends SIGTERM, then SIGKILL. Resumes a frozen process, so that it can end cleanly."""
    if process is None or process.poll() is not None:
        return
    process.send_signal(signal.SIGTERM)
    process.send_signal(signal.SIGCONT)
    try:
        process.wait(wait_s)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


def _stat_fields(pid):
    """The fields of /proc/PID/stat after the name, which can contain blanks and brackets. Index 0 is the state."""
    with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as stat:
        return stat.read().rpartition(")")[2].split()


def is_alive(pid):
    try:
        return _stat_fields(pid)[0] not in "ZX"
    except (OSError, IndexError):
        return False


def _with_helpers(pids):
    """These processes, those in their sessions, and the descendants of both. The helpers of Erlang have their own sessions."""
    found, children = set(pids), {}
    for entry in os.listdir("/proc"):
        if entry.isdigit():
            try:
                parent, _group, session = (int(field) for field in _stat_fields(entry)[1:4])
            except (OSError, ValueError):
                continue
            children.setdefault(parent, []).append(int(entry))
            if session in pids:
                found.add(int(entry))
    waiting = list(found)
    while waiting:
        new = set(children.get(waiting.pop(), ())) - found
        found |= new
        waiting += new
    return found


def _cpu_s(pid):
    """Includes the children that have ended. Reads the clock of the process, because ticks are too coarse for an idle broker."""
    clock = ctypes.c_int()
    try:
        fields = _stat_fields(pid)
        if _libc.clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
            return 0.0
        return time.clock_gettime(clock.value) + (int(fields[13]) + int(fields[14])) / TICKS_PER_S
    except (OSError, IndexError):
        return 0.0


def rss_bytes(pid):
    """Resident memory, or 0 if the process has ended."""
    try:
        with open(f"/proc/{pid}/statm", encoding="ascii") as statm:
            return int(statm.read().split()[1]) * PAGE_BYTES
    except (OSError, IndexError):
        return 0


def peak_rss_bytes(pid):
    """Peak resident memory, or 0 if the process has ended."""
    try:
        with open(f"/proc/{pid}/status", encoding="ascii", errors="replace") as status:
            return next((int(line.split()[1]) * 1024 for line in status if line.startswith("VmHWM:")), 0)
    except OSError:
        return 0


def read_bytes(pid):
    """The bytes that a process has read, cached or not, and those that the kernel has fetched from a disk for it."""
    with open(f"/proc/{pid}/io", encoding="ascii") as io:
        counts = dict(line.split(": ") for line in io)
    return int(counts["rchar"]), int(counts["read_bytes"])


def rss_within(pid, start, end):
    """Resident bytes of the mappings in [start, end)."""
    total, counted = 0, False
    with open(f"/proc/{pid}/smaps", encoding="utf-8", errors="replace") as smaps:
        for line in smaps:
            head = line.split(" ", 1)[0]
            if "-" in head and not head.endswith(":"):
                low, high = (int(part, 16) for part in head.split("-"))
                counted = low >= start and high <= end
            elif counted and line.startswith("Rss:"):
                total += int(line.split()[1]) * 1024
    return total


@dataclass(frozen=True)
class CpuSample:
    """CPU time used until one moment, in seconds. That of the broker is user and system time of all its processes."""

    at_s: float
    broker_s: float
    client_s: float
    machine_s: float


def cpu_sampler(broker_pids, client_pid=None):
    """A function that takes a sample. The search for helpers is done once, because it would disturb a short measurement."""
    pids = _with_helpers(broker_pids)
    return lambda: CpuSample(time.monotonic(), sum(map(_cpu_s, pids)), _cpu_s(client_pid) if client_pid else 0.0, machine_busy_s())


def cpu_sample(broker_pids, client_pid=None):
    return cpu_sampler(broker_pids, client_pid)()


def machine_busy_s():
    """CPU time of the whole machine without idle time and disk waits."""
    with open("/proc/stat", encoding="ascii") as stat:
        ticks = [int(field) for field in stat.readline().split()[1:]]
    user, nice, system, _idle, _iowait, irq, softirq, steal = ticks[:8]
    return (user + nice + system + irq + softirq + steal) / TICKS_PER_S
