// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package install tests the ways to install the command, and runs it outside the source tree.
//
//	go test -C test -tags long -timeout 1h ./install
package install
