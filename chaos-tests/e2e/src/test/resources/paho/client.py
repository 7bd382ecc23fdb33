"""What an ordinary program does with Paho, also while its node is killed: python3 client.py FILE HOST:PORT OTHER_HOST:PORT. Makes FILE when it is at
work, and prints "ok" when messages have gone through the other node, in order."""

import sys
import time
from pathlib import Path

import paho.mqtt.client as mqtt

file, *nodes = sys.argv[1:]
received = []
answers = []
disconnects = []


def address(node):
    host, port = node.split(":")
    return host, int(port)


def wait_until(condition, what):
    deadline = time.monotonic() + 40
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"failed: {what}; received {received[-5:]}")
        time.sleep(0.01)


def on_disconnect(client, userdata, code):
    if code != 0:  # the next attempt goes to the other node
        disconnects.append(code)
        client.connect_async(*address(nodes[1]), keepalive=5)


def publish(client, topic, payload, qos):
    """Returns when the message is answered; Paho publishes it again if the connection is lost before."""
    before = len(answers)
    client.publish(topic, payload, qos)
    wait_until(lambda: len(answers) > before, f"the answer to {payload}")


def main():
    client = mqtt.Client(client_id="paho", clean_session=False)
    client.username_pw_set("guest", "guest")
    client.on_message = lambda client, userdata, message: received.append(message.payload.decode())
    client.on_publish = client.on_subscribe = lambda client, userdata, *answer: answers.append(answer)
    client.on_disconnect = on_disconnect
    client.connect(*address(nodes[0]), keepalive=5)
    client.loop_start()
    client.subscribe("paho/#", 2)
    wait_until(lambda: answers, "the subscription")
    for qos in (0, 1, 2):
        publish(client, "paho/text", f"hello {qos}", qos)
    wait_until(lambda: received == ["hello 0", "hello 1", "hello 2"], "three messages")
    received.clear()

    Path(file).touch()
    number = 0
    left = 20
    while left > 0:
        publish(client, "paho/number", str(number), 2)
        number += 1
        left -= 1 if disconnects else 0
    # Paho publishes a message again if the connection is lost between PUBREC and PUBREL
    wait_until(lambda: list(dict.fromkeys(received)) == [str(one) for one in range(number)], f"{number} messages in order")
    client.unsubscribe("paho/#")
    client.disconnect()
    print(f"Paho: {number} messages, ok")


main()
