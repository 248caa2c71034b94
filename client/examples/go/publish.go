// go run publish.go connection.go SERVER TOPIC KEY VALUE...   publishes each value under the key, once.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	pb "flotilla.example/stubs/flotillav1"
	_ "google.golang.org/genproto/googleapis/rpc/errdetails" // to decode the error's reason
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// withRetries repeats a request that may or may not have arrived.
func withRetries[Q, A any](method func(context.Context, Q, ...grpc.CallOption) (A, error), request Q) A {
	for attempt := 1; ; attempt++ {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		response, err := method(ctx, request)
		cancel()
		if code := status.Code(err); code == codes.OK {
			return response
		} else if attempt == 60 || (code != codes.Unavailable && code != codes.DeadlineExceeded && code != codes.Canceled) {
			log.Fatal(err, status.Convert(err).Details())
		}
		log.Print("trying again in a second: ", err)
		time.Sleep(time.Second)
	}
}

func main() {
	server, topic, key := os.Args[1], os.Args[2], []byte(os.Args[3])
	connection, err := connect(server)
	if err != nil {
		log.Fatal(err)
	}
	client := pb.NewProducerServiceClient(connection)
	producer := withRetries(client.OpenProducer, &pb.OpenProducerRequest{}).Producer
	// With sequence numbers, a request can be retried: its events are stored once, and the response is the same.
	// The next request would begin at len(request.Events).
	sequence := int32(0)
	request := &pb.PublishRequest{Topic: topic, Producer: producer, FirstSequence: &sequence}
	for _, value := range os.Args[4:] {
		request.Events = append(request.Events, &pb.Event{Key: key, Value: []byte(value)})
	}
	// Returns the events' positions, in order, once a majority has them on disk.
	for _, position := range withRetries(client.Publish, request).Positions {
		fmt.Printf("%s-%d@%d\n", topic, position.Partition, position.Offset)
	}
}
