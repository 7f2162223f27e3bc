// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dssapi_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log"
	"os"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/dss/dssapi"
)

// This example opens a file on shared storage through a helper process, so that the program
// survives a failure of the server.
func Example() {
	helper := dssapi.Helper() // call first in main; never returns in the helper process

	ctx := context.Background()
	client, err := dss.Open(ctx, dss.ClientConfig{Home: "/opt/omm/dss", Helper: helper})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	f, err := client.OpenFile(ctx, "+data/marker", os.O_RDWR|os.O_CREATE)
	if err != nil {
		log.Fatal(err)
	}
	defer f.Close()
	_, err = f.WriteAt([]byte("primary is m1"), 0)
	switch {
	case errors.Is(err, dss.ErrUncertain):
		// The server failed during the write. Read the file to learn the outcome.
	case errors.Is(err, dss.ErrUnreachable):
		// The server is unreachable. Retry later.
	}
}

// This example loads the library in process. Do this only in a tool that can afford to exit when
// the server fails.
func ExampleLoad() {
	_, err := dss.OpenInProcess(context.Background(), dssapi.Load, dss.ClientConfig{
		Server:  "UDS:/opt/omm/dss/.dss_unix_d_socket",
		Library: "/opt/omm/app/lib/libdssapi-of-another-version.so",
	})
	fmt.Println(err != nil)
	// Output: true
}

// In the main process, Helper returns the program to run as the helper.
func ExampleHelper() {
	fmt.Println(dssapi.Helper().Path)
	// Output: /proc/self/exe
}

// The client exposes files and directories as an fs.FS.
func ExampleLoad_fileSystem() {
	var client *dss.Client // returned by dss.Open
	err := fs.WalkDir(client.FS(), "data", func(path string, e fs.DirEntry, err error) error {
		if err == nil {
			fmt.Println(e, path)
		}
		return err
	})
	if err != nil {
		log.Fatal(err)
	}
}
