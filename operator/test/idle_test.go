// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package test

import (
	"errors"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"testing"
	"time"
)

// TestIdleOperator checks that the operator writes nothing while a cluster only serves its clients. It also
// keeps no connection to that cluster's store.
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
	writesBefore, passesBefore, goroutines := sum(writes), sum(passes), sum("go_goroutines")
	<-time.After(95 * time.Second) // three idle passes, and several WAL segments
	if writesBefore == 0 || sum(writes) != writesBefore || sum(passes) < passesBefore+2 {
		t.Errorf("the operator's writes went from %v to %v in %v passes, want no more in at least two", writesBefore, sum(writes), sum(passes)-passesBefore)
	}
	if after := sum("go_goroutines"); after >= goroutines {
		t.Errorf("the operator has %v goroutines, want fewer than the %v with a connection to the store", after, goroutines)
	}
}
