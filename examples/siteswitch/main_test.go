// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

func Example() {
	main()
	// Output:
	// start disaster recovery from north to south
	//   1. ready
	//   2. consent
	//   3. north: know the partner
	//   4. south: join
	// north is the primary site, with the rows ["written at north"]
	// switchover from north to south
	//   1. ready
	//   2. north: yield
	//   3. south: take over
	//   4. north: follow
	// south is the primary site, with the rows ["written at north" "written at south"]
}
