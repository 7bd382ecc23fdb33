"""The access of a workload to one broker in one round."""
from . import amqp
from .processes import Failure


class Context:
    """Also counts the runs, so that every run has its own queues and log. `generator` is None if all load must come from Java."""

    def __init__(self, broker, generator, perf_test, options, logs, round_number):
        self.broker = broker
        self.generator = generator
        self.logs = logs
        self.round_number = round_number
        self.warm_up_s = options.warm_up
        self.window_s = options.window
        self.first_load_s = options.first_load
        self.rest_s = options.rest
        self.backlog = options.backlog
        self.stream_mib = options.stream_mib
        self.queues = options.queues
        self.connections = options.connections
        self._perf_test = perf_test
        self.commands = []

    def queue_prefix(self, name):
        return f"{name}-{self.round_number}"

    def uris(self, spread):
        """Connects clients to node 1, which declares the queue, or to all nodes."""
        return ",".join(self.broker.uri(node) for node in (self.broker.numbers() if spread else [1]))

    def perf_test(self, name, arguments, limit_s):
        log = self.logs / f"{name}-{self.broker.name}-{self.round_number}.log"
        self.commands.append(" ".join(["PerfTest", *(str(word) for word in arguments)]))
        return self._perf_test.run(arguments, self.broker.pids(), log, limit_s)

    def java_load(self, name, source, words, limit_s):
        """Runs a source file that prints lines as PerfTest does."""
        log = self.logs / f"{name}-{self.broker.name}-{self.round_number}.log"
        self.commands.append(" ".join(["java", source.name, *(str(word) for word in words)]))
        return self._perf_test.run(words, self.broker.pids(), log, limit_s, source)

    def delete(self, queues, exchanges):
        """Ignores missing queues and exchanges, because a failed run can have none."""
        try:
            self.broker.delete(queues, exchanges)
        except (OSError, amqp.AmqpError, Failure) as failure:
            print(f"    could not delete {', '.join((queues + exchanges)[:3])}: {failure}", flush=True)
