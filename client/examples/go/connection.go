package main

import (
	"context"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
)

// connect uses TLS if FLOTILLA_CA_FILE or FLOTILLA_TOKEN is set, and otherwise no TLS.
func connect(server string) (*grpc.ClientConn, error) {
	options := []grpc.DialOption{
		// Pings detect a node that hangs.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithBackoffMaxDelay(5 * time.Second),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(20 << 20)),
	}
	ca, token := os.Getenv("FLOTILLA_CA_FILE"), os.Getenv("FLOTILLA_TOKEN")
	if ca == "" && token == "" {
		return grpc.Dial(server, append(options, grpc.WithInsecure())...)
	}
	tls := credentials.NewTLS(nil)
	if ca != "" {
		var err error
		if tls, err = credentials.NewClientTLSFromFile(ca, ""); err != nil {
			return nil, err
		}
	}
	if token != "" {
		options = append(options, grpc.WithPerRPCCredentials(bearer(token)))
	}
	return grpc.Dial(server, append(options, grpc.WithTransportCredentials(tls))...)
}

// call repeats a request that may or may not have arrived.
func call[Q, A any](method func(context.Context, Q, ...grpc.CallOption) (A, error), request Q) A {
	for ; ; time.Sleep(time.Second) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		response, err := method(ctx, request)
		cancel()
		switch status.Code(err) {
		case codes.OK:
			return response
		case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled:
			log.Print("trying again in a second: ", err)
		default:
			log.Fatal(err, status.Convert(err).Details())
		}
	}
}

type bearer string

func (token bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{"authorization": "Bearer " + string(token)}, nil
}

func (bearer) RequireTransportSecurity() bool { return true }
