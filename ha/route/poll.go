// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package route

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

const (
	// responseTimeout is how long a manager may take to respond, in addition to MaxWait.
	responseTimeout = 2 * time.Second
	// retryInterval is the minimum interval before the next request, if the previous one returned no
	// new report.
	retryInterval = 200 * time.Millisecond
	maxReport     = 16 << 10
)

// newTransport returns a transport that ignores proxies and follows no redirects.
func newTransport(secure *tls.Config) *http.Transport {
	return &http.Transport{
		TLSClientConfig: secure, TLSHandshakeTimeout: responseTimeout,
		DialContext: (&net.Dialer{Timeout: responseTimeout}).DialContext,
	}
}

// poll follows the reports of one manager until the router is closed.
func (r *Router) poll(member int, manager string) {
	url := manager + Path
	if r.cfg.MaxLag != 0 {
		url += fmt.Sprintf("?replication_state=streaming&lag=%d", r.cfg.MaxLag)
	}
	var last Report
	for version := ""; ; {
		pause := time.After(retryInterval)
		report, next, err := r.fetch(url, last, version)
		if r.life.Err() != nil {
			return
		}
		r.update(member, report, err)
		if err != nil || report == last {
			select {
			case <-pause:
			case <-r.life.Done():
			}
		}
		last, version = report, next
	}
}

// fetch returns a manager's report and its version. This is a long poll: if the caller already has
// the current version, the manager waits for a change before it responds.
func (r *Router) fetch(url string, known Report, version string) (Report, string, error) {
	ctx, cancel := context.WithTimeout(r.life, MaxWait+responseTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return Report{}, "", err
	}
	if version != "" {
		req.Header.Set("If-None-Match", version)
	}
	r.identify(req.Header)
	resp, err := r.http.RoundTrip(req)
	if err != nil {
		return Report{}, "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxReport))
	var report Report
	switch {
	case err != nil:
	case resp.StatusCode == http.StatusNotModified:
		return known, version, nil
	case resp.StatusCode == http.StatusNotFound:
		err = errors.New("the manager does not serve " + Path + "; check the port, or upgrade gausskit on that member")
	case resp.StatusCode != http.StatusOK:
		err = fmt.Errorf("status %d: %.100q", resp.StatusCode, body)
	case json.Unmarshal(body, &report) != nil || report.Member == "":
		err = errors.New("the response is not from a gausskit manager; check the port")
	default:
		return report, resp.Header.Get("ETag"), nil
	}
	return Report{}, "", err
}
