// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package guard provides a software watchdog that prevents split brain in lease mode. A node that
// is frozen or killed cannot stop its server when its lease expires, so two servers could accept
// writes for a while. A guard is a small process that runs next to the server. As long as the node
// holds its lease, it feeds the guard, which resets the guard's timer. If the guard is not fed in
// time, it kills the server.
//
// The guard is a second instance of the program itself, so there is nothing else to install. It
// needs one line at the beginning of main:
//
//	func main() {
//		helper := guard.Helper() // in a guard it does not return
//		...
//		dog, err := guard.New(guard.Config{Helper: helper, DataDir: dataDir})
//		...
//		err = ha.Run(ctx, ha.Config{..., Watchdog: dog})
//	}
//
// A node in lease mode uses the guard automatically, and its status shows whether the guard is
// armed. Quorum mode does not depend on lease expiry, so the guard is armed only with
// ha.WatchdogRequired.
//
// # What it promises
//
// The server exits before the lease can expire, even if the manager is killed, frozen or swapped
// out. The guard uses a clock that advances while the machine is suspended. The guard survives the
// exit of its manager. If a new manager takes over the guard before the timer expires, the server
// keeps running. The guard exits when the server is no longer a primary.
//
// # What it does not
//
// If the whole machine hangs, so does the guard. /dev/watchdog covers that case (package
// ha/watchdog), and setting [Config].Device uses it together with the guard. Under systemd the unit
// needs KillMode=process, as it does for the server; otherwise the guard is killed with the
// manager.
//
// The guard can find all processes of a server only on Linux. On other systems [New] returns
// [ErrUnsupported].
package guard
