"""python3 consumer.py SERVER TOPIC GROUP   processes events one at a time, as a member of a group."""
import asyncio
import logging
import random
import signal
import sys

import grpc
from flotilla.v1.event_pb2 import START_FROM_EARLIEST, Position
from flotilla.v1.group_service_pb2 import Acknowledge, ConsumeRequest, EventPosition, JoinGroup
from flotilla.v1.group_service_pb2_grpc import GroupConsumerServiceStub

from connection import connect

PERMANENT = (grpc.StatusCode.INVALID_ARGUMENT, grpc.StatusCode.FAILED_PRECONDITION)
FIRST_DELAY, LAST_DELAY = 0.2, 10  # seconds


async def handle(topic, received):
    """Your work goes here. It may get an event again after a crash or a lost connection."""
    key, value = received.event.key.decode(), received.event.value.decode()
    print(f"{topic}-{received.partition}@{received.offset}: {key} {value}", flush=True)


class Worker:
    def __init__(self, server, topic, group):
        self.server = server
        start = Position(kind=START_FROM_EARLIEST)
        self.join = JoinGroup(group=group, topics=[topic], start=start, max_unacked_events=50)
        self.stopping = asyncio.Event()
        self.busy = asyncio.Lock()  # Held from the start of an event until its acknowledgement.
        self.delay = FIRST_DELAY
        self.exit_code = 0

    async def run(self):
        async with connect(self.server, grpc.aio) as channel:
            while not self.stopping.is_set():
                call = GroupConsumerServiceStub(channel).Consume()
                try:
                    await self.consume(call)
                except (grpc.RpcError, asyncio.InvalidStateError):  # The latter: a write after the call ended.
                    logging.warning("cannot consume from %s: %s", self.server, await call.details())
                    if await call.code() in PERMANENT:
                        return 1
                    await self.back_off()
        logging.info("stopped")
        return self.exit_code

    async def consume(self, call):
        """One stream. An event is acknowledged only on the stream that delivered it."""
        await call.write(ConsumeRequest(join=self.join))
        leaving = asyncio.create_task(self.leave_on_stop(call))
        try:
            async for response in call:
                self.log(response)
                for received in response.delivery.events:
                    async with self.busy:
                        if not self.stopping.is_set():
                            await self.process(call, response.delivery.topic, received)
        finally:
            leaving.cancel()

    async def process(self, call, topic, received):
        try:
            await handle(topic, received)
        except Exception:  # A later acknowledgement would cover this event, so the consumer must stop.
            logging.exception("cannot handle %s-%d@%d", topic, received.partition, received.offset)
            self.exit_code = 1
            self.stop()
            return
        done = EventPosition(topic=topic, partition=received.partition, offset=received.offset)
        await call.write(ConsumeRequest(ack=Acknowledge(processed=[done])))

    async def leave_on_stop(self, call):
        await self.stopping.wait()
        async with self.busy:
            await call.done_writing()  # The node commits, removes the member, and ends the stream.

    async def back_off(self):
        stopped = asyncio.create_task(self.stopping.wait())
        await asyncio.wait([stopped], timeout=self.delay * random.uniform(0.5, 1))
        stopped.cancel()
        self.delay = min(self.delay * 2, LAST_DELAY)

    def log(self, response):
        if response.HasField("joined"):
            logging.info("joined group %s on %s", self.join.group, self.server)
            self.delay = FIRST_DELAY
        for missing in response.missing.topics:
            logging.warning("waiting for topic %s", missing.topic)
        for outcome in (response.lost, *response.acked.results, *response.delivery.skipped):
            if outcome.HasField("failure"):
                logging.warning("%s", outcome.failure.message)

    def stop(self):
        logging.info("stopping")
        self.stopping.set()


async def main():
    if len(sys.argv) != 4:
        return __doc__
    logging.basicConfig(format="%(asctime)s %(levelname)s %(message)s", level=logging.INFO)
    worker = Worker(*sys.argv[1:])
    for each in (signal.SIGTERM, signal.SIGINT):
        asyncio.get_running_loop().add_signal_handler(each, worker.stop)
    return await worker.run()


if __name__ == "__main__":
    sys.exit(asyncio.run(main()))
