// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package message groups the packages that produce text for people: the codes of problems, their conditions and advice,
// the spelling of values, and the removal of secrets.
//
// No code branches on such a text. Those that releases have stored as data are in package frozen.
package message
