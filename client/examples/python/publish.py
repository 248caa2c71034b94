"""python3 publish.py SERVER TOPIC KEY VALUE...   publishes each value under the key, once."""
import sys
import time

import grpc
from flotilla.v1.event_pb2 import Event
from flotilla.v1.producer_service_pb2 import OpenProducerRequest, PublishRequest
from flotilla.v1.producer_service_pb2_grpc import ProducerServiceStub

from connection import connect
from reasons import reason

server, topic, key, *values = sys.argv[1:]
events = [Event(key=key.encode(), value=value.encode()) for value in values]


def with_retries(call, request, attempts=60):
    """Repeats a request that may or may not have arrived."""
    for attempt in range(1, attempts + 1):
        try:
            return call(request, timeout=10)
        except grpc.RpcError as error:
            lost = error.code().name in ("UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED")
            if not lost or attempt == attempts:
                sys.exit(f"{reason(error)}: {error.details()}")
            print(f"trying again in a second: {error.details()}", file=sys.stderr)
            time.sleep(1)


with connect(server) as channel:
    stub = ProducerServiceStub(channel)
    producer = with_retries(stub.OpenProducer, OpenProducerRequest()).producer
    # With sequence numbers, a request can be retried: its events are stored once, and the response is the same.
    # The next request would begin at first_sequence=len(events).
    request = PublishRequest(topic=topic, events=events, producer=producer, first_sequence=0)
    response = with_retries(stub.Publish, request)
    for position in response.positions:
        print(f"{topic}-{position.partition}@{position.offset}")
