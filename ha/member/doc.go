// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package member runs a complete cluster member from a configuration file: the store, the
// database engine, the guard, the node and the HTTP server. The gausskit command uses it, and
// so can your own program:
//
//	func main() {
//		helper := guard.Helper() // call this first: in a guard process it does not return
//		cfg, err := member.Load("/etc/gausskit/member.yaml")
//		...
//		cfg.Guard = helper
//		err = member.Run(ctx, cfg)
//	}
//
// The parts can be used separately: [Load] and [Parse] read and validate a file, and a
// program can also fill in [Config] itself.
package member
