"""python3 work.py SERVER TOPIC GROUP   processes events one at a time, as a worker of a work group."""
import queue
import sys
import time

import grpc
from flotilla.v1.work_service_pb2 import JoinWork, WorkRequest
from flotilla.v1.work_service_pb2_grpc import WorkServiceStub

from connection import connect


def handle(event, attempt):  # Your work goes here. If it raises, the event is retried.
    print(f"{event.key.decode()} {event.value.decode()} (attempt {attempt})", flush=True)


server, topic, group = sys.argv[1:]
stub = WorkServiceStub(connect(server))
while True:
    requests = queue.SimpleQueue()
    requests.put(WorkRequest(join=JoinWork(group=group, topics=[topic])))
    try:
        for response in stub.Work(iter(requests.get, None)):
            for leased in response.delivery.events:
                try:
                    handle(leased.received.event, leased.delivery_attempt)
                    requests.put(WorkRequest(ack={"ack_ids": [leased.ack_id]}))
                except Exception as error:
                    requests.put(WorkRequest(nack={"ack_ids": [leased.ack_id], "reason": repr(error)[:200]}))
    except grpc.RpcError as end:
        if end.code() not in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.ABORTED):
            sys.exit(f"{end.code().name}: {end.details()}")
        print(f"joining again in a second: {end.details()}", file=sys.stderr)
    finally:
        requests.put(None)  # Ends the thread that sends them.
    time.sleep(1)
