"""Loads Flotilla, etcd or Kafka from one Python process, and prints the figures as JSON.

Flotilla and etcd are called through generated stubs, at one address. Kafka is called through confluent-kafka.
The events are real: each line of --file is a value, and its hash is the key. Each run has a topic of its own.
"""
import argparse
import itertools
import json
import os
import queue
import subprocess
import time
import zlib

import grpc

WAIT_SECONDS = 60
PARTITIONS, REPLICAS = 6, 3
EVENTS = 100_000
# A topic for reading has the events this many times, in requests of FILL_EVENTS.
COPIES, FILL_EVENTS = 3, 500


class Meter:
    """Counts what completes after the warm-up, and the CPU time of the servers and of this process."""

    def __init__(self, options):
        self.pids = options.pids
        self.warm_until = time.monotonic() + options.warm
        self.until = self.warm_until + options.duration
        self.warm = False
        self.restart()

    def restart(self):
        self.began, self.cpu = time.monotonic(), self.cpu_seconds()
        self.events, self.latencies = 0, []

    def cpu_seconds(self):
        ticks = 0
        for pid in self.pids:
            with open(f"/proc/{pid}/stat") as stat:
                ticks += sum(map(int, stat.read().rpartition(")")[2].split()[11:13]))
        return ticks / os.sysconf("SC_CLK_TCK"), time.process_time()

    def running(self):
        now = time.monotonic()
        if not self.warm and now >= self.warm_until:
            self.warm = True
            self.restart()
        return now < self.until

    def add(self, events, latency=0):
        self.events += events
        self.latencies.append(latency)

    def figures(self):
        seconds = time.monotonic() - self.began
        servers, client = (
            {"cpu_micros_per_event": 1e6 * (now - before) / max(1, self.events)}
            for now, before in zip(self.cpu_seconds(), self.cpu))
        ordered = sorted(self.latencies) or [0]
        return {
            "throughput": {"events_per_second": self.events / seconds},
            "latency": {f"p{p}_ms": 1e3 * ordered[len(ordered) * p // 100] for p in (50, 99)},
            "nodes": servers,
            "client": client,
        }


class System:
    """What the systems have in common. A subclass has publish, and may have subscribe and consume."""

    def __init__(self, options):
        self.options = options
        self.topic = f"python-{os.getpid()}"
        lines = subprocess.run(["zstd", "-dc", options.file], check=True, capture_output=True).stdout.splitlines()
        self.events = [(b"%08x" % zlib.crc32(line), line) for line in lines[:EVENTS]]

    def requests(self, size):
        return [self.events[i:i + size] for i in range(0, EVENTS, size)]

    def connect(self):
        channel = grpc.insecure_channel(self.options.servers.split(",")[0])
        grpc.channel_ready_future(channel).result(WAIT_SECONDS)
        return channel

    def call_in_a_loop(self, call, request_of):
        """Keeps --in-flight calls open. A request is built each time, as an application would build it."""
        requests = self.requests(self.options.events)
        meter = Meter(self.options)
        ended = queue.SimpleQueue()
        in_flight = 0
        for events in itertools.cycle(requests):
            if in_flight == self.options.in_flight:
                future, latency = ended.get(timeout=WAIT_SECONDS)
                future.result()
                in_flight -= 1
                meter.add(self.options.events, latency)
            if not meter.running():
                break
            began = time.monotonic()
            in_flight += 1
            call.future(request_of(events)).add_done_callback(
                lambda done, began=began: ended.put((done, time.monotonic() - began)))
        figures = meter.figures()
        for _ in range(in_flight):
            ended.get(timeout=WAIT_SECONDS)[0].result()
        return figures

    def read_in_a_loop(self, read_all):
        """Reads the topic from its beginning, again and again. read_all yields lists of values."""
        self.fill()
        meter = Meter(self.options)
        for number in itertools.count():
            for values in read_all(f"{self.topic}-{number}"):
                meter.add(len(values))
                if not meter.running():
                    return meter.figures()

    def close(self):
        pass


class Etcd(System):
    def publish(self):
        from etcd_pb2 import PutRequest
        from etcd_pb2_grpc import KVStub

        put = KVStub(self.connect()).Put
        return self.call_in_a_loop(put, lambda events: PutRequest(key=events[0][0], value=events[0][1]))


class Flotilla(System):
    def __init__(self, options):
        from flotilla.v1.admin_service_pb2 import CreateTopicRequest
        from flotilla.v1.admin_service_pb2_grpc import AdminServiceStub
        from flotilla.v1.event_pb2 import START_FROM_EARLIEST, Position
        from flotilla.v1.producer_service_pb2 import PublishRequest
        from flotilla.v1.producer_service_pb2_grpc import ProducerServiceStub

        super().__init__(options)
        self.channel = self.connect()
        self.admin = AdminServiceStub(self.channel)
        self.producer = ProducerServiceStub(self.channel)
        self.earliest = Position(kind=START_FROM_EARLIEST)
        self.new_request = PublishRequest
        self.create(CreateTopicRequest(
            topic=self.topic, partitions=PARTITIONS, replication_factor=REPLICAS, request_id=self.topic))

    def create(self, request):
        """A cluster that was suspended first elects its leaders."""
        until = time.monotonic() + WAIT_SECONDS
        while True:
            try:
                return self.admin.CreateTopic(request)
            except grpc.RpcError as error:
                if error.code() != grpc.StatusCode.UNAVAILABLE or time.monotonic() > until:
                    raise
                time.sleep(0.2)

    def request_of(self, events):
        request = self.new_request(topic=self.topic)
        for key, value in events:
            request.events.add(key=key, value=value)
        return request

    def publish(self):
        return self.call_in_a_loop(self.producer.Publish, self.request_of)

    def fill(self):
        for events in self.requests(FILL_EVENTS) * COPIES:
            self.producer.Publish(self.request_of(events))

    def subscribe(self):
        from flotilla.v1.consumer_service_pb2 import SubscribeRequest
        from flotilla.v1.consumer_service_pb2_grpc import ConsumerServiceStub

        def read_all(_):
            request = SubscribeRequest(topic=self.topic, start=self.earliest, until_end=True)
            for response in ConsumerServiceStub(self.channel).Subscribe(request):
                yield [received.event.value for received in response.events]

        return self.read_in_a_loop(read_all)

    def consume(self):
        """A member of a new consumer group, with the default settings. It acknowledges each delivery."""
        from flotilla.v1.group_service_pb2 import Acknowledge, ConsumeRequest, EventPosition, JoinGroup
        from flotilla.v1.group_service_pb2_grpc import GroupConsumerServiceStub

        def read_all(group):
            outgoing = queue.SimpleQueue()
            outgoing.put(ConsumeRequest(join=JoinGroup(group=group, topics=[self.topic], start=self.earliest)))
            left = EVENTS * COPIES
            try:
                stub = GroupConsumerServiceStub(self.channel)
                for response in stub.Consume(iter(outgoing.get, None), timeout=WAIT_SECONDS):
                    values, last = [], {}
                    for received in response.delivery.events:
                        values.append(received.event.value)
                        last[received.partition] = received.offset
                    yield values
                    if last:
                        processed = [EventPosition(topic=self.topic, partition=p, offset=last[p]) for p in last]
                        outgoing.put(ConsumeRequest(ack=Acknowledge(processed=processed)))
                    left -= len(values)
                    if left == 0:
                        return
            finally:
                outgoing.put(None)

        return self.read_in_a_loop(read_all)

    def close(self):
        from flotilla.v1.admin_service_pb2 import DeleteTopicRequest

        self.admin.DeleteTopic(DeleteTopicRequest(topic=self.topic))


class Kafka(System):
    def __init__(self, options):
        from confluent_kafka import Producer
        from confluent_kafka.admin import AdminClient, NewTopic

        super().__init__(options)
        self.config = {"bootstrap.servers": options.servers}
        self.admin = AdminClient(self.config)
        settings = {"flush.messages": "1"} if options.system == "kafka-fsync" else {}
        self.admin.create_topics([NewTopic(self.topic, PARTITIONS, REPLICAS, config=settings)])[self.topic].result()
        lone = options.load == "publish" and options.events == 1
        self.producer = Producer({**self.config, "acks": "all", "linger.ms": 0 if lone else 5})
        if options.load == "publish":  # Brokers that were suspended need some seconds.
            for key, value in self.events[:100]:
                self.producer.produce(self.topic, value, key)
            self.producer.flush(WAIT_SECONDS)

    def publish(self):
        """The client batches by itself. It has as many events in flight as a stub has."""
        meter = Meter(self.options)
        in_flight = 0

        def delivered(error, message):
            nonlocal in_flight
            if error:
                raise RuntimeError(error)
            in_flight -= 1
            meter.add(1, message.latency())

        # Events come in the same groups as a stub's. One at a time, they would make tiny batches.
        for events in itertools.cycle(self.requests(self.options.events)):
            while in_flight > (self.options.in_flight - 1) * self.options.events:
                self.producer.poll(0.001)
            if not meter.running():
                break
            in_flight += len(events)
            for key, value in events:
                self.producer.produce(self.topic, value, key, on_delivery=delivered)
        figures = meter.figures()
        self.producer.flush(WAIT_SECONDS)
        return figures

    def fill(self):
        for _ in range(COPIES):
            for key, value in self.events:
                self.producer.produce(self.topic, value, key)
            if self.producer.flush(WAIT_SECONDS):
                raise RuntimeError("the topic could not be filled in time")

    def read(self, start):
        from confluent_kafka import Consumer

        def read_all(group):
            # By default the client pauses for a second whenever its queue is full.
            consumer = Consumer({**self.config, "group.id": group, "auto.offset.reset": "earliest",
                                 "fetch.queue.backoff.ms": 10, "fetch.wait.max.ms": 10})
            start(consumer)
            left = EVENTS * COPIES
            try:
                while left > 0:
                    values = [message.value() for message in consumer.consume(min(left, 1000), 1)]
                    left -= len(values)
                    yield values
            finally:
                consumer.close()

        return self.read_in_a_loop(read_all)

    def subscribe(self):
        from confluent_kafka import OFFSET_BEGINNING, TopicPartition

        return self.read(lambda it: it.assign([TopicPartition(self.topic, p, OFFSET_BEGINNING) for p in range(PARTITIONS)]))

    def consume(self):
        return self.read(lambda it: it.subscribe([self.topic]))

    def close(self):
        self.admin.delete_topics([self.topic])[self.topic].result()


SYSTEMS = {"flotilla": Flotilla, "etcd": Etcd, "kafka": Kafka, "kafka-fsync": Kafka}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("system", choices=SYSTEMS)
    parser.add_argument("load", choices=["publish", "subscribe", "consume"])
    parser.add_argument("--servers", required=True, help="host:port, separated by commas")
    parser.add_argument("--pids", required=True, type=lambda text: text.split(","), help="the servers' processes")
    parser.add_argument("--file", required=True, help=f"at least {EVENTS} lines, compressed with zstd")
    parser.add_argument("--events", type=int, default=1, help="events in a request")
    parser.add_argument("--in-flight", type=int, default=64, help="requests in flight")
    parser.add_argument("--warm", type=float, default=10, help="seconds before the measurement")
    parser.add_argument("--duration", type=float, default=15, help="seconds of the measurement")
    chosen = parser.parse_args()
    system = SYSTEMS[chosen.system](chosen)
    print(json.dumps(getattr(system, chosen.load)()))
    system.close()
