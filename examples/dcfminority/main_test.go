// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

func Example() {
	main()
	// Output:
	// three members run; commits succeed: true
	// two machines are lost; commits succeed: false
	// minority mode is refused until they are declared stopped: true
	// the survivor is in state minority; commits succeed: true
	// one machine is back, and was rebuilt from the survivor
	// two members are a majority, in normal mode; commits succeed: true
	// three members run; commits succeed: true
	// acknowledged commits lost: 0
}
