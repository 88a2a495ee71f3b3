"""A pika consumer, its set-up and its check. With BUG=1 it acknowledges before it has the lock."""

import os
import sys
import time

import pika
import redis

store = redis.Redis()
channel = pika.BlockingConnection(pika.ConnectionParameters("rabbitmq")).channel()


def enqueue():
    channel.exchange_declare("orders", "fanout")
    for queue in ("jobs", "audit"):
        channel.queue_declare(queue)
        channel.queue_bind(queue, "orders")
    channel.basic_publish("orders", "", b"7")
    channel.connection.close()


def work():
    early = bool(os.environ.get("BUG"))
    channel.basic_qos(prefetch_count=1)
    for method, _, _ in channel.consume("jobs"):
        if early:
            channel.basic_ack(method.delivery_tag)
        lock = store.lock("lock:orders", timeout=10)
        if lock.acquire(blocking=False):
            try:
                time.sleep(1)
                store.incr("done")
            finally:
                lock.release()
            if not early:
                channel.basic_ack(method.delivery_tag)
        elif not early:
            time.sleep(1)
            channel.basic_nack(method.delivery_tag)


def length(queue):
    return channel.queue_declare(queue, passive=True).method.message_count


def check():
    if int(store.get("done") or 0) + length("jobs") < length("audit"):
        sys.exit("a job is lost")


{"enqueue": enqueue, "work": work, "check": check}[sys.argv[1]]()
