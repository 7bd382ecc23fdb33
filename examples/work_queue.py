"""A work queue: one publisher with confirms, two workers on different nodes.

usage: work_queue.py [URL of a node] [URL of another]
"""
import sys
import threading

import pika

TASKS = 100
urls = sys.argv[1:] or ["amqp://guest:guest@127.0.0.1:5672/%2f", "amqp://guest:guest@127.0.0.1:5673/%2f"]
done = {}
done_lock = threading.Lock()
all_done = threading.Event()


def subscribe(name, url):
    def on_task(channel, method, properties, body):
        with done_lock:
            done[int(body)] = name
            if len(done) == TASKS:
                all_done.set()
        channel.basic_ack(method.delivery_tag)  # the broker deletes the task

    connection = pika.BlockingConnection(pika.URLParameters(url))
    channel = connection.channel()
    channel.queue_declare("tasks", durable=True)
    channel.basic_qos(prefetch_count=10)  # so that both workers get tasks
    channel.basic_consume("tasks", on_task)
    return connection


def work(connection):
    while not all_done.is_set():
        connection.process_data_events(time_limit=0.2)
    connection.close()


def publish(url):
    connection = pika.BlockingConnection(pika.URLParameters(url))
    channel = connection.channel()
    channel.queue_declare("tasks", durable=True)
    channel.queue_purge("tasks")
    channel.confirm_delivery()  # basic_publish returns when a majority has the task on disk
    for task in range(TASKS):
        channel.basic_publish("", "tasks", str(task).encode(), pika.BasicProperties(delivery_mode=2))
    connection.close()


publish(urls[0])
# Both subscribe before either works, or the first could do all tasks alone.
connections = [subscribe(f"worker {i}", urls[i % len(urls)]) for i in range(2)]
workers = [threading.Thread(target=work, args=(connection,)) for connection in connections]
for thread in workers:
    thread.start()
for thread in workers:
    thread.join()
for name in sorted(set(done.values())):
    print(f"{name} did {list(done.values()).count(name)} tasks")
print(f"{len(done)} tasks done")
