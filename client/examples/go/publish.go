// go run publish.go connection.go SERVER TOPIC KEY VALUE...   publishes each value under the key, once.
package main

import (
	"fmt"
	"log"
	"os"

	pb "flotilla.example/stubs/flotillav1"
	_ "google.golang.org/genproto/googleapis/rpc/errdetails" // to decode the error's reason
)

func main() {
	server, topic, key := os.Args[1], os.Args[2], []byte(os.Args[3])
	connection, err := connect(server)
	if err != nil {
		log.Fatal(err)
	}
	client := pb.NewProducerServiceClient(connection)
	producer := call(client.OpenProducer, &pb.OpenProducerRequest{}).Producer
	// With sequence numbers, a request can be retried: its events are stored once, and the response is the same.
	// The next request would begin at len(request.Events).
	sequence := int32(0)
	request := &pb.PublishRequest{Topic: topic, Producer: producer, FirstSequence: &sequence}
	for _, value := range os.Args[4:] {
		request.Events = append(request.Events, &pb.Event{Key: key, Value: []byte(value)})
	}
	// Returns the events' positions, in order, once a majority has them on disk.
	for _, position := range call(client.Publish, request).Positions {
		fmt.Printf("%s-%d@%d\n", topic, position.Partition, position.Offset)
	}
}
