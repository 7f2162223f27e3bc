// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build linux

package test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/dcs/etcd"
	"github.com/gausskit/gausskit/ha/member"
)

// TestIdleOperator checks that the operator writes nothing while a cluster only serves its clients. It also
// prints what 100 connections to a store cost, which the operator's test with 100 resources leaves out.
func TestIdleOperator(t *testing.T) {
	s := newSite(t)
	s.prepare()
	c := s.create("orders", "image: '%s', storage: {size: 1Gi}, backup: {claimName: backups}, parameters: {archive_timeout: 10}, %s", postgresImage, adminRole)
	c.settle()
	dsn := c.writes()
	s.write("rows", func() string { return dsn })
	address := s.run("", "kubectl", "-n", operatorNamespace, "get", "pods", "-o", "jsonpath={.items[0].status.podIP}")
	sum := func(pattern string) (total float64) {
		response, err := http.Get("http://" + address + ":8080/metrics")
		s.must(err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		s.must(err)
		for _, m := range regexp.MustCompile(`(?m)^`+pattern+` (\S+)$`).FindAllSubmatch(text, -1) {
			value, _ := strconv.ParseFloat(string(m[1]), 64) // Prometheus has formatted it
			total += value
		}
		return total
	}
	const writes, passes = `rest_client_requests_total\{.*method="(?:POST|PUT|PATCH|DELETE)".*`, `controller_runtime_reconcile_total\{.*`
	s.await(time.Minute, func() error {
		if c.resource().Status.LastBackup == nil {
			return errors.New("there is no backup")
		}
		return nil
	})
	<-time.After(10 * time.Second) // for the writes that describe the start
	writesBefore, passesBefore := sum(writes), sum(passes)
	<-time.After(65 * time.Second) // two idle passes, and several WAL segments
	if writesBefore == 0 || sum(writes) != writesBefore || sum(passes) < passesBefore+2 {
		t.Errorf("the operator's writes went from %v to %v in %v passes, want no more in at least two", writesBefore, sum(writes), sum(passes)-passesBefore)
	}
	t.Logf("RESULT 100 connections to a store take %d MiB", c.connectionCost(100)>>20)
}

// connectionCost connects as the operator does, and returns the bytes of heap and stack that this takes.
func (c cluster) connectionCost(connections int) uint64 {
	inUse := func() uint64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return stats.HeapInuse + stats.StackInuse
	}
	cfg := control.Config{Cluster: c.name, Secret: etcd.Secret(c.secret(c.name+"-store", "password"))}
	for i, address := range strings.Split(c.secret(c.name+"-app", "members"), ",") {
		cfg.Peers = append(cfg.Peers, control.Peer{Name: fmt.Sprint(c.name, "-", i+1), Host: strings.TrimSuffix(address, ":5432"), Port: control.DefaultPort})
	}
	before := inUse()
	for range connections {
		nodes, err := control.NewClient(cfg)
		c.must(err)
		defer nodes.Close()
		settings := nodes.StoreConfig()
		settings.Prefix = member.DefaultPrefix
		store, err := etcd.Dial(settings)
		c.must(err)
		defer store.Close()
		ctx, cancel := context.WithCancel(c.Context())
		defer cancel()
		if status := <-ha.NewAdmin(store, c.name, "test").Watch(ctx); status.Primary == "" || nodes.Inspect(ctx).Leader == "" {
			c.Fatalf("the store reports %+v, want a primary and a leader", status)
		}
	}
	return inUse() - before
}
