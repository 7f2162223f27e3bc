// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package httpkit has what the HTTP APIs of a member and of the monitor share: authentication,
// request limits, strict reading of requests, the error format and the server.
package httpkit
