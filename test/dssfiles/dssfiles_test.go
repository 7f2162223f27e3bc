// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long && linux

package dssfiles_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"example.com/controlplane"
	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/dss/dssapi"
	"github.com/gausskit/gausskit/internal/testinfra/dssstub"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestMain(m *testing.M) {
	dssapi.Helper()
	if os.Getenv("GAUSSKIT_DSSSERVER") != "" {
		if err := dssstub.LeaveRoot(); err != nil {
			fmt.Fprintln(os.Stderr, "cannot switch to the server's user:", err)
			os.Exit(1)
		}
	}
	os.Exit(m.Run())
}

func TestControlPlaneFileAccess(t *testing.T) {
	program, library := os.Getenv("GAUSSKIT_DSSSERVER"), os.Getenv("GAUSSKIT_LIBDSSAPI")
	if program == "" || library == "" {
		t.Skip("needs GAUSSKIT_DSSSERVER and GAUSSKIT_LIBDSSAPI")
	}
	dir, err := os.MkdirTemp("", "dss") // the path of the socket must be short
	testkit.Must(t, err)
	defer os.RemoveAll(dir)
	programs := dssstub.Real{Program: program, Command: filepath.Join(filepath.Dir(program), "dsscmd"), Library: filepath.Dir(library)}
	server, err := programs.Start(dir, "data")
	testkit.Must(t, err)
	defer server.End()
	client, err := dss.Open(t.Context(), dss.ClientConfig{
		Server: server.URL(), Library: library, Helper: dssapi.Helper(), VolumeGroups: []string{"data"},
		Timeout: 3 * time.Minute, ConnectTimeout: time.Minute,
	})
	testkit.Must(t, err)
	defer func() { testkit.Must(t, client.Close()) }()
	controlplane.FileAccess(t, client, server.Kill, func() { testkit.Must(t, server.Restart()) })
}
