// go run consumer.go connection.go SERVER TOPIC GROUP   processes events one at a time, as a member of a group.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"
	"unicode/utf8"

	pb "flotilla.example/stubs/flotillav1"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const firstDelay, lastDelay = 200 * time.Millisecond, 10 * time.Second

// Your work goes here. It may get an event again after a crash or a lost connection.
func handle(topic string, received *pb.ReceivedEvent) error {
	key, value := received.Event.Key, received.Event.Value
	if !utf8.Valid(key) || !utf8.Valid(value) {
		return errors.New("the event is not text")
	}
	_, err := fmt.Printf("%s-%d@%d: %s %s\n", topic, received.Partition, received.Offset, key, value)
	return err
}

type worker struct {
	server   string
	join     *pb.JoinGroup
	stopping context.Context
	stop     context.CancelFunc
	busy     sync.Mutex // Held from the start of an event until its acknowledgement.
	delay    time.Duration
	exitCode int
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: worker SERVER TOPIC GROUP")
	}
	w := &worker{server: os.Args[1], delay: firstDelay}
	start := &pb.Position{Kind: pb.StartFrom_START_FROM_EARLIEST}
	w.join = &pb.JoinGroup{Group: os.Args[3], Topics: os.Args[2:3], Start: start, MaxUnackedEvents: 50}
	w.stopping, w.stop = signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	connection, err := connect(w.server)
	if err != nil {
		log.Fatal(err)
	}
	jitter := rand.New(rand.NewSource(time.Now().UnixNano()))
	for w.stopping.Err() == nil {
		if err := w.consume(pb.NewGroupConsumerServiceClient(connection)); err != io.EOF {
			log.Printf("WARNING cannot consume from %s: %v", w.server, err)
			if code := status.Code(err); code == codes.InvalidArgument || code == codes.FailedPrecondition {
				os.Exit(1)
			}
			w.backOff(0.5 + jitter.Float64()/2)
		}
	}
	log.Print("INFO stopped")
	os.Exit(w.exitCode)
}

// consume reads one stream. An event is acknowledged only on the stream that delivered it.
func (w *worker) consume(client pb.GroupConsumerServiceClient) error {
	open, cancel := context.WithCancel(context.Background())
	defer cancel()
	stream, err := client.Consume(open)
	if err != nil {
		return err
	}
	// If a send fails, Recv returns the cause.
	_ = stream.Send(&pb.ConsumeRequest{Request: &pb.ConsumeRequest_Join{Join: w.join}})
	go w.leaveOnStop(stream)
	for {
		response, err := stream.Recv()
		if err != nil {
			return err
		}
		w.log(response)
		for _, received := range response.GetDelivery().GetEvents() {
			w.process(stream, response.GetDelivery().Topic, received)
		}
	}
}

func (w *worker) process(stream pb.GroupConsumerService_ConsumeClient, topic string, received *pb.ReceivedEvent) {
	w.busy.Lock()
	defer w.busy.Unlock()
	if w.stopping.Err() != nil {
		return
	}
	if err := handle(topic, received); err != nil {
		log.Printf("ERROR cannot handle %s-%d@%d: %v", topic, received.Partition, received.Offset, err)
		w.exitCode = 1
		w.stop() // A later acknowledgement would cover this event.
		return
	}
	done := []*pb.EventPosition{{Topic: topic, Partition: received.Partition, Offset: received.Offset}}
	_ = stream.Send(&pb.ConsumeRequest{Request: &pb.ConsumeRequest_Ack{Ack: &pb.Acknowledge{Processed: done}}})
}

func (w *worker) leaveOnStop(stream pb.GroupConsumerService_ConsumeClient) {
	select {
	case <-w.stopping.Done():
		log.Print("INFO stopping")
		w.busy.Lock()
		defer w.busy.Unlock()
		_ = stream.CloseSend() // The node commits, removes the member, and ends the stream.
	case <-stream.Context().Done():
	}
}

func (w *worker) backOff(share float64) {
	select {
	case <-time.After(time.Duration(share * float64(w.delay))):
	case <-w.stopping.Done():
	}
	if w.delay *= 2; w.delay > lastDelay {
		w.delay = lastDelay
	}
}

func (w *worker) log(response *pb.ConsumeResponse) {
	if response.GetJoined() != nil {
		log.Printf("INFO joined group %s on %s", w.join.Group, w.server)
		w.delay = firstDelay
	}
	for _, missing := range response.GetMissing().GetTopics() {
		log.Printf("WARNING waiting for topic %s", missing.Topic)
	}
	warn(response.GetLost().GetFailure())
	for _, result := range response.GetAcked().GetResults() {
		warn(result.Failure)
	}
	for _, skipped := range response.GetDelivery().GetSkipped() {
		warn(skipped.Failure)
	}
}

func warn(failure *pb.Failure) {
	if failure != nil {
		log.Print("WARNING ", failure.Message)
	}
}
