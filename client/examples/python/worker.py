"""python3 worker.py SERVER TOPIC GROUP   processes events one at a time as a member of a group.
SERVER may name several nodes: ipv4:10.0.0.1:9095,10.0.0.2:9095 or, if one name resolves to all, dns:///flotilla:9095."""
import asyncio
import sys

import grpc
from flotilla.v1.group_service_pb2 import Acknowledge, ConsumeRequest, EventPosition, JoinGroup
from flotilla.v1.group_service_pb2_grpc import GroupConsumerServiceStub

server, topic, group = sys.argv[1:]
start = {"from": {"from": "START_FROM_EARLIEST"}}
join = JoinGroup(group=group, topics=[topic], max_unacked_events=50, **start)  # a low limit, for slow work
pings = [("grpc.keepalive_time_ms", 10_000), ("grpc.keepalive_timeout_ms", 5_000)]  # detects a hung node


async def handle(event):
    print(f"{topic}: {event.key.decode()} {event.value.decode()}", flush=True)


async def work(call):
    await call.write(ConsumeRequest(join=join))
    async for answer in call:
        for received in answer.delivery.events:
            await handle(received.event)
            done = EventPosition(topic=topic, partition=received.partition, offset=received.offset)
            await call.write(ConsumeRequest(ack=Acknowledge(processed=[done])))


async def main():
    async with grpc.aio.insecure_channel(server, options=pings) as channel:
        while True:
            call = GroupConsumerServiceStub(channel).Consume()
            try:
                await work(call)
            except (grpc.RpcError, asyncio.InvalidStateError):  # the latter: a write after the call ended
                if await call.code() not in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.ABORTED):
                    raise
                await asyncio.sleep(1)

asyncio.run(main())
