// go run work.go connection.go SERVER TOPIC GROUP   processes events one at a time, as a worker of a work group.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"
	"unicode/utf8"

	pb "flotilla.example/stubs/flotillav1"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Your work goes here. If it returns an error, the event is retried.
func handle(event *pb.Event, attempt int32) error {
	if !utf8.Valid(event.Value) {
		return errors.New("the value is not UTF-8")
	}
	_, err := fmt.Printf("%s %s (attempt %d)\n", event.Key, event.Value, attempt)
	return err
}

// work serves one stream. If Send fails, the next Recv returns the reason.
func work(client pb.WorkServiceClient, join *pb.JoinWork) error {
	stream, err := client.Work(context.Background())
	if err == nil {
		stream.Send(&pb.WorkRequest{Request: &pb.WorkRequest_Join{Join: join}})
	}
	for err == nil {
		var response *pb.WorkResponse
		response, err = stream.Recv()
		for _, leased := range response.GetDelivery().GetEvents() {
			ids := []string{leased.AckId}
			if failure := handle(leased.Received.Event, leased.DeliveryAttempt); failure != nil {
				stream.Send(&pb.WorkRequest{Request: &pb.WorkRequest_Nack{Nack: &pb.Nack{AckIds: ids, Reason: fmt.Sprintf("%q", failure)}}})
			} else {
				stream.Send(&pb.WorkRequest{Request: &pb.WorkRequest_Ack{Ack: &pb.AckIdList{AckIds: ids}}})
			}
		}
	}
	return err
}

func main() {
	connection, err := connect(os.Args[1])
	for ; err == nil; time.Sleep(time.Second) {
		end := work(pb.NewWorkServiceClient(connection), &pb.JoinWork{Topics: os.Args[2:3], Group: os.Args[3]})
		if code := status.Code(end); end != io.EOF && code != codes.Unavailable && code != codes.Aborted {
			log.Fatal(end)
		}
		log.Print("joining again in a second: ", end)
	}
	log.Fatal(err)
}
