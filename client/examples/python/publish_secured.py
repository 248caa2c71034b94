"""python3 publish_secured.py SERVER TOPIC KEY VALUE...   publishes to a secured cluster."""
import os
import sys
import time

import grpc
from flotilla.v1.event_pb2 import Event
from flotilla.v1.producer_service_pb2 import OpenProducerRequest, PublishRequest
from flotilla.v1.producer_service_pb2_grpc import ProducerServiceStub

server, topic, key, *values = sys.argv[1:]
events = [Event(key=key.encode(), value=value.encode()) for value in values]


def until_answered(call, request, attempts=6):
    """Repeats a request that may or may not have arrived."""
    for attempt in range(1, attempts + 1):
        try:
            return call(request, timeout=10)
        except grpc.RpcError as error:
            lost = error.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED)
            if not lost or attempt == attempts:
                sys.exit(f"{error.code().name}: {error.details()}")
            time.sleep(0.2 * attempt)


tls = grpc.ssl_channel_credentials()  # trusts the CA in GRPC_DEFAULT_SSL_ROOTS_FILE_PATH
user = grpc.access_token_call_credentials(os.environ["FLOTILLA_TOKEN"])
with grpc.secure_channel(server, grpc.composite_channel_credentials(tls, user)) as channel:
    stub = ProducerServiceStub(channel)
    producer = until_answered(stub.OpenProducer, OpenProducerRequest()).producer
    # With sequence numbers, a request can be retried: its events are stored once, and the answer is the same.
    # The next request would begin at first_sequence=len(events).
    request = PublishRequest(topic=topic, events=events, producer=producer, first_sequence=0)
    answer = until_answered(stub.Publish, request)
    for position in answer.positions:
        print(f"{topic}-{position.partition}@{position.offset}")
