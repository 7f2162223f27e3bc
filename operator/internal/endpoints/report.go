// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package endpoints

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gausskit/gausskit/operator/internal/podfs"
)

// Reporter serves a [podfs.Report] to the operator.
type Reporter struct {
	Slices         Slices
	Write          string // the name of an EndpointSlice
	LibrariesFile  string
	WALProblemFile string

	problem atomic.Value // a string
}

// Run checks the access to the API server and answers requests until ctx is done.
func (r *Reporter) Run(ctx context.Context, listener net.Listener) {
	server := &http.Server{Handler: r, ReadHeaderTimeout: requestTimeout, IdleTimeout: requestTimeout}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // it ends with Close
	defer serving.Wait()
	defer server.Close()
	const interval, tolerated = 20 * time.Second, 2
	for failures := 0; ctx.Err() == nil; {
		pause := time.Second
		if err := r.Slices.request("GET", r.Write).Timeout(requestTimeout).Do(ctx).Error(); err == nil {
			failures, pause = 0, interval
			r.problem.Store("")
		} else {
			failures++
			if failures == tolerated+1 {
				r.problem.Store(err.Error())
			}
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

// ServeHTTP answers every request with the report.
func (r *Reporter) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	var report podfs.Report
	report.APIProblem, _ = r.problem.Load().(string)
	if text, err := os.ReadFile(r.LibrariesFile); err == nil && json.Unmarshal(text, &report.Libraries) != nil {
		report.Libraries = nil
	}
	cause, _ := os.ReadFile(r.WALProblemFile) // usually absent
	report.WALProblem = string(cause)
	_ = json.NewEncoder(w).Encode(report) // the operator asks again
}

// Ask returns the report of the Pod with the given address, or the zero value if it does not answer in time.
func Ask(ctx context.Context, podIP string) (report podfs.Report) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address(podIP, podfs.ReportPort), nil)
	if err != nil {
		return report
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request) // no proxy, and no redirects
	if err != nil {
		return report
	}
	defer response.Body.Close()
	if json.NewDecoder(io.LimitReader(response.Body, 1<<16)).Decode(&report) != nil {
		return podfs.Report{}
	}
	return report
}
