// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package posix wraps the system calls that Windows lacks, so that packages with both parsers and
// code for a database host compile everywhere.
//
// On Windows, each call returns an error that matches [errors.ErrUnsupported]. None is replaced by a
// weaker call. Code that depends on file owners or signals must be behind a constructor that calls [Require].
package posix
