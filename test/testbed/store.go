// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package testbed

import (
	"errors"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"

	"github.com/gausskit/gausskit/ha/dcs/etcd"
)

// Store wraps a store so that closing it also closes its etcd client.
type Store struct {
	*etcd.Store
	client *clientv3.Client // nil if the store owns its connection
}

// Close closes the store and its connection.
func (s *Store) Close() error {
	if s.client == nil {
		return s.Store.Close()
	}
	return errors.Join(s.Store.Close(), s.client.Close())
}

// openStore, unlike etcd.Open, does not wait for etcd. A manager that restarts while etcd is
// unreachable must be able to deal with its database server right away.
func openStore(endpoint string) (*Store, error) {
	pauses := backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{endpoint}, Logger: zap.NewNop(),
		DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 2 * time.Second,
		DialOptions: []grpc.DialOption{ // as etcd.Dial sets them
			grpc.WithConnectParams(grpc.ConnectParams{Backoff: pauses, MinConnectTimeout: 2 * time.Second}),
			grpc.WithStaticStreamWindowSize(4 << 20), grpc.WithStaticConnWindowSize(4 << 20),
		},
	})
	if err != nil {
		return nil, err
	}
	return &Store{etcd.New(client, ""), client}, nil
}
