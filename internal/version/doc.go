// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package version reports which version of gausskit a program contains. A package build sets it with
//
//	go build -ldflags "-X github.com/gausskit/gausskit/internal/version.linked=1.2.3"
//
// Otherwise it is the module version that the go command recorded in the program. An untagged build
// is named after the next version in releases.txt, which lists all releases.
package version
