// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package etcd_test

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
	"google.golang.org/grpc"

	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// debianServer reports the etcd version that Debian 12 ships.
type debianServer struct {
	pb.UnimplementedMaintenanceServer
}

func (*debianServer) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	return &pb.StatusResponse{Version: "3.4.23"}, nil
}

// TestDialWarnsOfAnOldServer checks that Dial logs a warning about an old etcd version, even though
// it connects in the background.
func TestDialWarnsOfAnOldServer(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	core, logs := observer.New(zapcore.WarnLevel)
	written := make(chan struct{}, 1)
	log := zap.New(core, zap.Hooks(func(zapcore.Entry) error {
		select {
		case written <- struct{}{}:
		default:
		}
		return nil
	}))
	store, err := etcd.Dial(etcd.Config{Endpoints: []string{"http://" + l.Addr().String()}, Logger: log})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	server := grpc.NewServer()
	pb.RegisterMaintenanceServer(server, &debianServer{})
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) })
	defer serving.Wait()
	defer server.Stop()
	for limit := time.After(time.Minute); logs.FilterField(zap.String("version", "3.4.23")).Len() == 0; {
		select {
		case <-written:
		case <-limit:
			t.Fatalf("no warning: %v", logs.All())
		}
	}
}
