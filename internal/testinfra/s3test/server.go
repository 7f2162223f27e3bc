// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

package s3test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gausskit/gausskit/internal/host/command"
	"github.com/gausskit/gausskit/internal/host/freeport"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

// The bucket of every server, and the keys that can use it.
const (
	Bucket    = "backups"
	AccessKey = "test-access-key"
	ReaderKey = "test-reader-key" // has the same secret, and cannot write
	SecretKey = "test/secret+key'with$signs"
)

// Server is a running S3 server.
type Server struct {
	Endpoint string // https://ADDRESS:PORT
	CA       string // the file with its self-signed certificate

	address, filer string
	shell          command.Cmd // administers the server
}

// Program returns the path of SeaweedFS, or skips the test.
func Program(t testing.TB) string {
	t.Helper()
	for _, name := range []string{"/opt/gausskit-seaweedfs/bin/weed", "weed"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skip("SeaweedFS (weed) is not installed")
	return ""
}

// Rclone returns the path of rclone, or skips the test.
func Rclone(t testing.TB) string {
	t.Helper()
	for _, name := range []string{"rclone", "/opt/gausskit-rclone/bin/rclone"} {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	t.Skip("rclone is not installed")
	return ""
}

// Start runs a server on a local IP address until the test ends, with its files in a new directory. The server
// needs several seconds before it stores objects; see [Server.Await].
func Start(t testing.TB, dir, ip string) *Server {
	t.Helper()
	program := Program(t)
	identities := fmt.Sprintf(`{"identities": [
		{"name": "test", "credentials": [{"accessKey": %q, "secretKey": %[3]q}], "actions": ["Read", "List", "Write"]},
		{"name": "reader", "credentials": [{"accessKey": %[2]q, "secretKey": %[3]q}], "actions": ["Read", "List"]}]}`, AccessKey, ReaderKey, SecretKey)
	ports, err := freeport.Take(8)
	if err := errors.Join(err, os.Mkdir(dir, 0o755), writeCertificate(dir, ip),
		os.WriteFile(filepath.Join(dir, "s3.json"), []byte(identities), 0o600)); err != nil {
		t.Fatal(err)
	}
	args := strings.Fields(`server -dir=. -ip=127.0.0.1 -master.telemetry=false -master.electionTimeout=100ms -master.volumeSizeLimitMB=256 -volume.max=60 -volume.minFreeSpace=0
		-filer.localSocket=filer.sock -s3 -s3.config=s3.json -s3.cert.file=cert.pem -s3.key.file=key.pem -s3.port.iceberg=0 -s3.localSocket=s3.sock -s3.ip.bind=` + ip)
	for i, part := range []string{"s3", "filer", "master", "volume"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", part, ports[i]), fmt.Sprintf("-%s.port.grpc=%d", part, ports[4+i]))
		t.Cleanup(func() { os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", part, ports[4+i])) })
	}
	ctx, cancel := context.WithCancel(context.Background())
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		if out, err := (command.Cmd{Path: program, Args: args, Dir: dir, Env: []string{"HOME=" + dir}}).Run(ctx); ctx.Err() == nil {
			t.Errorf("SeaweedFS has exited: %v\n%s", err, out.Stderr)
		}
	}()
	t.Cleanup(func() {
		cancel()
		<-exited
	})
	address := net.JoinHostPort(ip, strconv.Itoa(ports[0]))
	shell := command.Cmd{Path: program, Dir: dir, Env: []string{"HOME=" + dir},
		Args: []string{"shell", fmt.Sprintf("-filer=127.0.0.1:%d.%d", ports[1], ports[5]), fmt.Sprintf("-master=127.0.0.1:%d.%d", ports[2], ports[6])}}
	return &Server{
		shell:    shell,
		Endpoint: "https://" + address,
		CA:       filepath.Join(dir, "cert.pem"),
		address:  address,
		filer:    fmt.Sprint("http://127.0.0.1:", ports[1]),
	}
}

// Await waits until the server has its bucket, and stores objects.
func (s *Server) Await(t testing.TB) {
	t.Helper()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: time.Minute} // without a proxy
	err := testkit.Retry(2*time.Minute, 100*time.Millisecond, func() error {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", s.address)
		if err != nil {
			return err
		}
		conn.Close()
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPut, s.filer+"/buckets/"+Bucket+"/ready", strings.NewReader("yes"))
		if err != nil {
			return err
		}
		answer, err := client.Do(req)
		if err != nil {
			return err
		}
		answer.Body.Close()
		if answer.StatusCode != http.StatusCreated {
			return errors.New(answer.Status)
		}
		return nil
	})
	if err != nil {
		t.Fatalf("SeaweedFS stores no object: %v", err)
	}
}

// SetQuota changes the size of the bucket. It waits until the server has either begun or ceased to reject writes.
func (s *Server) SetQuota(t testing.TB, megabytes int) {
	t.Helper()
	cmd := s.shell
	cmd.Stdin = fmt.Appendf(nil, "s3.bucket.quota -name=%s -op=set -sizeMB=%d\ns3.bucket.quota.enforce -apply\n", Bucket, megabytes)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := testkit.Retry(30*time.Second, time.Second, func() error { // the usage is updated every few seconds
		out, err := cmd.Run(ctx)
		if err == nil && !strings.Contains(string(out.Stdout), "changing bucket") {
			return fmt.Errorf("%s%s", out.Stdout, out.Stderr)
		}
		return err
	})
	if err != nil {
		t.Fatalf("the quota has no effect: %v", err)
	}
}

func writeCertificate(dir, ip string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	// pgBackRest 2.45 compares the endpoint only with the DNS names.
	template := &x509.Certificate{Subject: pkix.Name{CommonName: ip}, DNSNames: []string{ip}, IPAddresses: []net.IP{net.ParseIP(ip)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0), IsCA: true, BasicConstraintsValid: true}
	cert, cerr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, kerr := x509.MarshalPKCS8PrivateKey(key)
	return errors.Join(cerr, kerr, os.WriteFile(filepath.Join(dir, "cert.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}), 0o644),
		os.WriteFile(filepath.Join(dir, "key.pem"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600))
}
