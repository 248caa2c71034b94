// go run work.go connection.go SERVER TOPIC GROUP   runs jobs one at a time, as a worker of a work group.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"unicode/utf8"

	pb "flotilla.example/stubs/flotillav1"
)

// Your work goes here. If it returns an error, the job is retried.
func handle(event *pb.Event, attempt int32) error {
	if !utf8.Valid(event.Value) {
		return errors.New("the value is not UTF-8")
	}
	_, err := fmt.Printf("%s %s (attempt %d)\n", event.Key, event.Value, attempt)
	return err
}

func main() {
	connection, err := connect(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	client, group := pb.NewWorkServiceClient(connection), os.Args[3]
	for { // The lease must cover the call's timeout plus the job.
		for _, job := range call(client.Receive, &pb.ReceiveRequest{Group: group, Topics: os.Args[2:3], LeaseMs: 60_000}).Jobs {
			answer := &pb.SettleRequest{Group: group}
			if failure := handle(job.Received.Event, job.DeliveryAttempt); failure != nil {
				answer.Nack = []*pb.Nack{{Receipt: job.Receipt, Reason: fmt.Sprintf("%.4000q", failure)}}
			} else {
				answer.Ack = []string{job.Receipt}
			}
			call(client.Settle, answer)
		}
	}
}
