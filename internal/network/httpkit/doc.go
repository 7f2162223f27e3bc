// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package httpkit contains code shared by the HTTP APIs of members and of the monitor:
// authentication, request limits, strict reading of requests, the error format and the server.
package httpkit
