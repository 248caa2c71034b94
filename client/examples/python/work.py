"""python3 work.py SERVER TOPIC GROUP   runs jobs one at a time, as a worker of a work group."""
import sys

from flotilla.v1.work_service_pb2 import ReceiveRequest, SettleRequest
from flotilla.v1.work_service_pb2_grpc import WorkServiceStub

from connection import call, connect


def handle(event, attempt):  # Your work goes here. If it raises, the job is retried.
    print(f"{event.key.decode()} {event.value.decode()} (attempt {attempt})", flush=True)


server, topic, group = sys.argv[1:]
stub = WorkServiceStub(connect(server))
while True:  # The lease must cover the call's timeout plus the job.
    for job in call(stub.Receive, ReceiveRequest(group=group, topics=[topic], lease_ms=60_000)).jobs:
        answer = SettleRequest(group=group)
        try:
            handle(job.received.event, job.delivery_attempt)
            answer.ack.append(job.receipt)
        except Exception as error:
            answer.nack.add(receipt=job.receipt, reason=repr(error)[:4000])
        call(stub.Settle, answer)
