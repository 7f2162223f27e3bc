// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dmsapi_test

import (
	"fmt"
	"log"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/dms/dmsapi"
)

// This example asks the installed libdms how much memory a server needs in addition to its buffers.
func Example() {
	lib, err := dmsapi.Open("") // libdms.so in $GAUSSHOME/lib
	if err != nil {
		log.Fatal(err)
	}
	bytes, err := lib.Memory(dmsapi.Sizing{Buffers: 8 << 30, Channels: 16, Workers: 32, MessagePool: 16 << 20})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("libdms %d needs %d MiB\n", lib.Version(), bytes>>20)
}

func ExampleSizingOf() {
	s, err := dmsapi.SizingOf(dms.Settings{"ss_work_thread_count": "64", "ss_recv_msg_pool_size": "32MB"}, dms.V600, 8<<30)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%d workers, %d MiB for messages\n", s.Workers, s.MessagePool>>20)
	// Output: 64 workers, 32 MiB for messages
}
