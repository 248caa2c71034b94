"""python3 publish.py SERVER TOPIC KEY VALUE...   publishes each value under the key, once."""
import sys

import grpc
from flotilla.v1.event_pb2 import Event
from flotilla.v1.producer_service_pb2 import OpenProducerRequest, PublishRequest
from flotilla.v1.producer_service_pb2_grpc import ProducerServiceStub

from connection import call, connect
from reasons import reason

server, topic, key, *values = sys.argv[1:]
events = [Event(key=key.encode(), value=value.encode()) for value in values]

try:
    stub = ProducerServiceStub(connect(server))
    producer = call(stub.OpenProducer, OpenProducerRequest()).producer
    # With sequence numbers, a request can be retried: its events are stored once, and the response is the same.
    # The next request would begin at first_sequence=len(events).
    request = PublishRequest(topic=topic, events=events, producer=producer, first_sequence=0)
    response = call(stub.Publish, request)
    for position in response.positions:
        print(f"{topic}-{position.partition}@{position.offset}")
except grpc.RpcError as error:
    sys.exit(f"{reason(error)}: {error.details()}")
