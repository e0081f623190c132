"""A client of RabbitMQ for raftcheck. One JSON object a line in, one out: see docs/reference/store-clients.md of raftcheck.

pika can wait for minutes after a node has died. raftcheck keeps the time, and then starts a new client.
"""
import json
import sys

import pika

START = json.loads(sys.stdin.readline())
TIMEOUT = START["timeout_ms"] / 1000


class NoEffect(Exception):
    """Nothing was done, and never will be."""


class Broker:
    def __init__(self):
        address = START["nodes"][START["home"]]
        parameters = pika.ConnectionParameters(address, START["port"], socket_timeout=TIMEOUT, stack_timeout=TIMEOUT, heartbeat=0)
        self.channel = pika.BlockingConnection(parameters).channel()
        self.channel.confirm_delivery()
        self.declared = set()

    def declare(self, queue):
        if queue not in self.declared:
            self.channel.queue_declare(queue, durable=True, arguments={"x-queue-type": START["settings"]["queues"]})
            self.declared.add(queue)

    def enqueue(self, call):
        self.channel.basic_publish("", call["key"], json.dumps(call["value"]), mandatory=True)

    def dequeue(self, call):
        try:
            delivery, _, body = self.channel.basic_get(call["key"])
        except pika.exceptions.AMQPError as error:
            # The channel is closed, and the broker puts back each message that was not acknowledged on it.
            raise NoEffect(repr(error)) from error
        if delivery is None:
            return None
        # If this acknowledgement is lost, the message is delivered again.
        self.channel.basic_ack(delivery.delivery_tag)
        return json.loads(body)


broker = None
for call in map(json.loads, sys.stdin):
    # Nothing of the call is sent before its queue is declared. A publish that is refused may still be in the queue.
    after_error = "failed"
    try:
        broker = broker or Broker()
        broker.declare(call["key"])
        after_error = "unknown"
        answer = {"ok": getattr(broker, call["op"])(call)}
    except NoEffect as error:
        broker, answer = None, {"failed": str(error)}
    except Exception as error:  # pika's errors have no common base class.
        broker, answer = None, {after_error: repr(error)}
    print(json.dumps(answer), flush=True)
