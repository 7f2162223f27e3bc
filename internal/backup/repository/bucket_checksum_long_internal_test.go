// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && unix

package repository

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/gausskit/gausskit/internal/testinfra/s3test"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// encryptingProxy returns a server that forwards to s3. Its ETags are not the sums of the objects, as in an encrypted
// bucket. While damages is set, it flips a bit of each upload.
func encryptingProxy(t *testing.T, s3 *s3test.Server, damages *atomic.Bool) *s3test.Server {
	target, uerr := url.Parse(s3.Endpoint)
	ca, rerr := os.ReadFile(s3.CA)
	testkit.Must(t, uerr, rerr)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	forward.ModifyResponse = func(r *http.Response) error {
		r.Header.Set("ETag", `"`+strings.Repeat("e", 32)+`"`)
		return nil
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && r.Header.Get("Content-MD5") == "" {
			t.Errorf("the upload of %s has no Content-MD5", r.URL.Path)
		}
		if r.Method == http.MethodPut && damages.Load() {
			if body, err := io.ReadAll(r.Body); err == nil && len(body) > 0 {
				body[len(body)-1] ^= 1
				r.Body = io.NopCloser(bytes.NewReader(body))
			}
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	file := filepath.Join(t.TempDir(), "proxy.pem")
	testkit.Must(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o644))
	return &s3test.Server{Endpoint: server.URL, CA: file}
}

func bucketChecksEachUpload(t *testing.T, s3 *s3test.Server) {
	var damages atomic.Bool
	h := newBucketHost(t, encryptingProxy(t, s3, &damages), 1)
	testkit.Must(t, h.push("pg_xlog", 1, "intact"), h.objects().put(t.Context(), "note", "intact"))
	before := h.contents("")

	damages.Store(true)
	if err := h.push("pg_xlog", 2, "damaged"); err == nil {
		t.Error("a segment that was damaged on its way counts as archived")
	}
	if err := h.objects().put(t.Context(), "other", "damaged"); err == nil {
		t.Error("an object that was damaged on its way counts as stored")
	}
	if got := h.contents(""); got != before || h.fetch(1) != "intact" {
		t.Errorf("the bucket has\n%s\nwant only the intact objects\n%s", got, before)
	}
	if left, _ := filepath.Glob(filepath.Dir(filepath.Dir(h.RunDir)) + "/*/run/upload.*"); left != nil { // the pattern is valid
		t.Errorf("the uploads have left %q", left)
	}

	damages.Store(false)
	testkit.Must(t, h.push("pg_xlog", 2, "repeated"))
	if got := h.fetch(2); got != "repeated" {
		t.Errorf("after another attempt, the segment is %q, want the intact one", got)
	}
}
