// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

//go:build long

// Package s3test runs SeaweedFS as the S3 server of a test.
package s3test
