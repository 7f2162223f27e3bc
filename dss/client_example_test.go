// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss_test

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/gausskit/gausskit/dss"
)

// Open reports all invalid fields of a configuration in one error.
func ExampleOpen() {
	_, err := dss.Open(context.Background(), dss.ClientConfig{Server: "/opt/omm/dss/.dss_unix_d_socket", Threads: 1000})
	fmt.Println(err)
	// Output:
	// dss: ClientConfig.Server: want UDS: and an absolute path, not "/opt/omm/dss/.dss_unix_d_socket"
	// dss: ClientConfig.Helper: missing: call dssapi.Helper at the start of main, or specify a program that calls it
	// dss: ClientConfig.Threads: 1000 is not between 1 and 256
}

// The error of an interrupted request reports whether the request may have taken effect.
func ExampleUnfinishedError() {
	var err error = &dss.UnfinishedError{Op: "mkdir", Path: "+data/base", Uncertain: true, Err: os.ErrDeadlineExceeded}
	fmt.Println(err)
	fmt.Println(errors.Is(err, dss.ErrUncertain), errors.Is(err, dss.ErrConnectionLost))
	// Output:
	// dss: mkdir +data/base: cut off: i/o timeout; the outcome is not known
	// true false
}
